package dev.sluice.director.port;

/**
 * Controls whether the data plane silently drops TCP segments of unknown connections instead of
 * resetting them. While a VIP moves, the entry of such a connection may still be on its way from a
 * peer, and the client's retransmission will then find it. A period without resets is called a
 * <em>hold</em>.
 *
 * <p>Normally the director starts and ends a hold with {@code held}. But when this host wins a VIP
 * from a live master (a <em>dual master</em> event), clients arrive before the director's thread
 * has learned of it. The VRRP thread therefore starts the hold, by reporting a count of these
 * events that is higher than the count in this record. The director ends the hold later, with a
 * record that has the new count and is not {@code held}.
 *
 * @param held whether the director itself requests the hold
 * @param armed whether a dual master event starts a hold; false without {@code connection_sync}
 * @param dualMasterCount the value of {@link VrrpStatus#dualMasterCount} that the director has
 *     processed
 */
public record TcpResetSuppression(boolean held, boolean armed, long dualMasterCount) {
  /** The state before the director's first effect. */
  public static final TcpResetSuppression NONE = new TcpResetSuppression(false, false, 0);

  /** Returns whether resets are held back, given VRRP's current count of dual master events. */
  public boolean isOn(long currentDualMasterCount) {
    return held || (armed && currentDualMasterCount > dualMasterCount);
  }
}

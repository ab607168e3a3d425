package dev.sluice.sync;

import java.util.Set;

/**
 * The reason why a director is moving VRRP instances in a handover, a planned move of VIPs such as
 * a switchover or a drain. It is part of the {@link DirectorSummary}, so that the director at the
 * other end of the handover can log the reason.
 *
 * @param reason a message for operators, such as "switchover by alice"
 * @param returning true if the VIPs move to the director that sends this notice, false if they move
 *     away from it
 * @param routerIds the virtual_router_id of each instance that moves
 */
public record HandoverNotice(String reason, boolean returning, Set<Integer> routerIds) {
  /** The maximum length of the reason that peers receive. */
  public static final int MAX_REASON_CHARS = 200;

  private static final String DRAIN_MARKER = " (drain ";

  public HandoverNotice {
    reason = reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS));
    routerIds = Set.copyOf(routerIds);
  }

  /** Returns the suffix that marks a reason as a drain or undrain of {@code target}. */
  public static String drainSuffix(String target, boolean undrain) {
    return (undrain ? " (undrain " : DRAIN_MARKER) + target + ")";
  }

  /**
   * Returns whether {@code drain director} or {@code drain site} caused the handover. The protocol
   * has no flag for that, so the reason's suffix is examined.
   */
  public boolean isDrain() {
    return reason.contains(DRAIN_MARKER);
  }
}

package dev.sluice.bfd;

import java.util.List;
import java.util.Set;

/**
 * The complete desired state of the BFD driver. The daemon passes it to {@code BfdDriver.apply},
 * which starts, changes and ends sessions to match.
 *
 * @param sessions the configured sessions
 * @param callers the policy for peers that start a session without being configured here
 */
public record BfdDesiredState(List<BfdSettings> sessions, UnsolicitedPolicy callers) {
  public BfdDesiredState {
    sessions = List.copyOf(sessions);
  }

  /**
   * The policy for unsolicited sessions. An unsolicited peer (a <em>caller</em> in events) is not
   * configured here and sends the first packet. It gets a passive session if it is in a subnet of
   * the receiving interface and its TTL is 255, up to {@link #MAX_UNSOLICITED_PEERS} peers.
   *
   * @param devices the interfaces on which unsolicited peers are accepted; an empty set accepts
   *     none
   * @param timing the intervals and the multiplier in our packets
   */
  public record UnsolicitedPolicy(Set<String> devices, BfdSettings.Timing timing) {
    /** The maximum number of unsolicited peers at a time. Packets of further peers are dropped. */
    public static final int MAX_UNSOLICITED_PEERS = 16;

    private static final UnsolicitedPolicy NONE =
        new UnsolicitedPolicy(
            Set.of(), BfdSettings.Timing.every(BfdSettings.MIN_IDLE_TX_INTERVAL, 3));

    public UnsolicitedPolicy {
      devices = Set.copyOf(devices);
    }

    /** Returns the policy that accepts no unsolicited peer. */
    public static UnsolicitedPolicy none() {
      return NONE;
    }
  }

  /** Returns a state with these sessions that accepts no unsolicited peer. */
  public static BfdDesiredState of(List<BfdSettings> sessions) {
    return new BfdDesiredState(sessions, UnsolicitedPolicy.none());
  }
}

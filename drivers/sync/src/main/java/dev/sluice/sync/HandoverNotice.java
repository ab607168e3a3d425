package dev.sluice.sync;

import java.util.Set;

/**
 * Why a director moves VRRP instances, so that the one at the other end can log it.
 *
 * @param reason for people: "switchover by alice"
 * @param returning whether the addresses come to the director that says so; else they leave it
 * @param routerIds their virtual_router_id
 */
public record HandoverNotice(String reason, boolean returning, Set<Integer> routerIds) {
  /** The most characters of a reason that peers get. */
  public static final int MAX_REASON = 200;

  private static final String DRAIN = " (drain ";

  public HandoverNotice {
    reason = reason.substring(0, Math.min(reason.length(), MAX_REASON));
    routerIds = Set.copyOf(routerIds);
  }

  /** The end of the reason for draining {@code what}, or, if {@code back}, for undraining it. */
  public static String drainSuffix(String what, boolean back) {
    return (back ? " (undrain " : DRAIN) + what + ")";
  }

  /** Whether it is about {@code drain director} or {@code drain site}. Only the reason says so. */
  public boolean isDrain() {
    return reason.contains(DRAIN);
  }
}

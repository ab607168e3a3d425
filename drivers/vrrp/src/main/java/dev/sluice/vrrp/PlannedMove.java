package dev.sluice.vrrp;

import java.util.Set;

/**
 * A handover that is under way. It changes no decision of VRRP, only the recorded cause: priority 0
 * looks the same on the wire whether the master stops or an operator moves its addresses.
 *
 * @param reason for people: "switchover by alice on lb1"
 * @param arrives whether the addresses come to this router; else they leave it
 * @param routerIds the virtual routers that move
 */
public record PlannedMove(String reason, boolean arrives, Set<Integer> routerIds) {
  /** The first word of the cause of every change of state that an operator has asked for. */
  public static final String SWITCHOVER = "switchover";

  public PlannedMove {
    routerIds = Set.copyOf(routerIds);
  }
}

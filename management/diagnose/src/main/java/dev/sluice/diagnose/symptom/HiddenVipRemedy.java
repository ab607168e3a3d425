package dev.sluice.diagnose.symptom;

/**
 * Builds the commands that add a hidden VIP to a real server, which direct routing and tunnels
 * require. Problems and explanations suggest these commands to the operator. Most servers do not
 * have sluice installed, so for direct routing a script over ssh is offered first.
 */
public final class HiddenVipRemedy {
  private HiddenVipRemedy() {}

  /** Returns the commands that add the VIP to one server with direct routing. */
  public static String addVip(String server, String vip) {
    return addVip(server, false, vip, false);
  }

  /**
   * Returns the commands that add the VIP to a server with direct routing or a tunnel. A tunnel
   * needs sluice on the server, because {@code realserver script} does not set one up.
   *
   * @param others whether further servers need the same commands
   */
  public static String addVip(String server, boolean others, String vip, boolean tunnel) {
    String there =
        "on %s%s: sluice realserver add %s%s --persist"
            .formatted(server, others ? " and the others" : "", vip, tunnel ? " --tunnel" : "");
    return tunnel
        ? "after installing sluice, " + there
        : "sluice realserver script %s | ssh %s sh; or, with sluice %s"
            .formatted(vip, server, there);
  }
}

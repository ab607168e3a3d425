package dev.sluice.diagnose.symptom;

/** The commands that give a real server its hidden VIP. Most servers have no sluice. */
public final class ServerRemedy {
  private ServerRemedy() {}

  /** For direct routing. */
  public static String addVip(String server, String vip) {
    return addVip(server, false, vip, false);
  }

  /**
   * For direct routing or a tunnel, which {@code realserver script} does not set up.
   *
   * @param others whether further servers need the same
   */
  public static String addVip(String server, boolean others, String vip, boolean tunnel) {
    String there =
        "on %s%s: sluice realserver add %s%s --persist"
            .formatted(server, others ? " and the others" : "", vip, tunnel ? " --tunnel" : "");
    return tunnel
        ? "after installing sluice, " + there
        : "sluice realserver script %s | ssh root@%s sh; or, with sluice %s"
            .formatted(vip, server, there);
  }
}

package dev.sluice.bench.scale;

import java.util.List;

/**
 * A row of the benchmark {@code commands}: the arguments of {@code sluice}, or a route of the HTTP
 * API.
 *
 * @param undo the command that restores the state, which is not timed; empty if there is none
 * @param namesOne whether it names one object, so that its time should not grow with the services
 */
record TimedCommand(String words, String undo, boolean namesOne) {
  private static final String SERVICE = VariedServices.VIP + ":80";
  private static final String SERVER = VariedServices.SERVER;
  private static final String IN_SERVICE = " --service " + SERVICE;

  /** All rows. {@code b.conf} is {@code a.conf} with one other weight. */
  static final List<TimedCommand> ALL =
      List.of(
          one("why service " + SERVICE),
          one("why server " + SERVER),
          one("why vip 10.99.0.100"),
          one("which 100.64.0.7 " + SERVICE),
          one("get instances"),
          one("get peers"),
          one("get blocks"),
          one("events --no-wait"),
          one("log-level"),
          one("token list"),
          one("ipvsadm -Ln -t " + SERVICE),
          one("drain server " + SERVER, "undrain server " + SERVER),
          one("maintenance server " + SERVER, "undrain server " + SERVER),
          one("undrain server " + SERVER),
          one("drain service " + SERVICE, "undrain service " + SERVICE),
          one("set server " + SERVER + " weight 7", "reset server " + SERVER),
          one("add server 10.96.0.203" + IN_SERVICE, "reset server 10.96.0.203"),
          one("remove server " + SERVER + IN_SERVICE, "reset server " + SERVER),
          one("block 198.51.100.0/24", "unblock 198.51.100.0/24"),
          one("drain director --dry-run"),
          one("/healthz"),
          one("/api/v1/services/" + SERVICE),
          one("/api/v1/why/real/" + SERVER),
          all("status"),
          all("status --json"),
          all("get services"),
          all("get servers"),
          all("get checks"),
          all("get vips"),
          all("metrics"),
          all("ipvsadm -Ln"),
          all("ipvsadm -Ln --stats"),
          all("ipvsadm -Sn"),
          all("ipvsadm -Lnc"),
          all("check a.conf"),
          all("check --expand a.conf"),
          all("fmt --check a.conf"),
          all("diff b.conf"),
          all("doctor -f a.conf"),
          all("doctor"),
          all("reload"),
          new TimedCommand("apply b.conf", "apply a.conf", false),
          all("rollback"),
          all("/api/v1/status"),
          all("/api/v1/overview"),
          all("/api/v1/services"),
          all("/api/v1/history"),
          all("/api/v1/diff"),
          all("/metrics"));

  private static TimedCommand one(String words) {
    return one(words, "");
  }

  private static TimedCommand one(String words, String undo) {
    return new TimedCommand(words, undo, true);
  }

  private static TimedCommand all(String words) {
    return new TimedCommand(words, "", false);
  }

  /** Returns the name by which {@code --only} selects the row: its verb, or {@code http}. */
  String verb() {
    return words.startsWith("/") ? "http" : words.split(" ", -1)[0];
  }
}

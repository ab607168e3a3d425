package dev.sluice.lab;

import dev.sluice.scenarios.ConfigBlocks;
import dev.sluice.scenarios.DirectorPair;
import java.util.List;
import java.util.function.IntFunction;

/** A pair of daemons that share their connections, with two echo servers. */
final class SyncedPair extends DirectorPair {
  static final String[] SERVERS = {FIRST_SERVER, SECOND_SERVER};

  final List<LabHost> servers;

  /** Starts the servers, not the directors; {@code file} gives a configuration by its priority. */
  SyncedPair(Lab lab, IntFunction<String> file) {
    super(lab, Requirements.sluice());
    servers = List.of(server("web01", FIRST_SERVER), server("web02", SECOND_SERVER));
    servers.forEach(host -> HeldConnections.serve(host.hideVip(SECOND_VIP), 80, 1));
    // A busy machine must not let a wait for the other's connections run out.
    String sync = ConfigBlocks.connectionSync(key, A, B).replace("}", "  sync_wait 60\n}");
    configure(priority -> sync + file.apply(priority));
    SyncKey.writeTo(key);
  }

  /** A service on port 80 with both servers, whose checks soon notice a failure. */
  static String service(String vip) {
    return ConfigBlocks.service(vip, "DR", "TCP_CHECK {\nconnect_timeout 3\nretry 0\n}", SERVERS);
  }

  @Override
  public SyncedPair start() {
    super.start();
    return this;
  }

  /** Whether a new connection to an address is served. */
  boolean serves(String vip) {
    return HeldConnections.hold(client, vip, 80, 1, 1).kept().containsValue(1);
  }
}

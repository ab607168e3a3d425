package dev.sluice.lab;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;

/** A client, two directors that share their connections, and two echo servers on one segment. */
final class SyncedPair {
  static final String VIP = "10.98.0.100";
  static final String SECOND_VIP = "10.98.0.101";
  static final String A = "10.98.0.1";
  static final String B = "10.98.0.2";
  static final String[] SERVERS = {"10.98.0.11", "10.98.0.12"};

  final Lab lab;
  final Segment lan;
  final Host client;

  /** The one with the higher priority. */
  final Director a;

  final Director b;
  final List<Host> servers;

  /** Starts the servers, not the directors; {@code file} gives a configuration by its priority. */
  SyncedPair(Lab lab, IntFunction<String> file) {
    this.lab = lab;
    lan = lab.segment("lan");
    client = lan.join(lab.host("client"), "10.98.0.9/24");
    servers = List.of(server(0), server(1));
    Path key = lab.folder("key").resolve("sync.key");
    // A busy machine must not let a wait for the other's connections run out.
    String sync = ConfigBlocks.connectionSync(key, A, B).replace("}", "  sync_wait 60\n}");
    a = director("a", A, sync + file.apply(150));
    b = director("b", B, sync + file.apply(100));
    SyncKey.writeTo(key);
  }

  private Host server(int index) {
    Host host = lan.join(lab.host("web0" + (index + 1)), SERVERS[index] + "/24");
    HeldConnections.serve(host.hideVip(VIP).hideVip(SECOND_VIP), 80, 1);
    return host;
  }

  private Director director(String name, String address, String file) {
    return Director.of(lan.join(lab.host(name), address + "/24"), Requirements.sluice(), file);
  }

  /** A service on port 80 with both servers, whose checks soon notice a failure. */
  static String service(String vip) {
    return ConfigBlocks.service(vip, "DR", "TCP_CHECK {\nconnect_timeout 3\nretry 0\n}", SERVERS);
  }

  /** Starts both directors, and waits until a is master and b could take over. */
  SyncedPair start() {
    a.start();
    b.start();
    awaitReady();
    return this;
  }

  /** Waits until a alone has the address, and both know all servers and connections. */
  void awaitReady() {
    a.awaitMaster("web", VIP);
    lab.await("b to release the address", () -> !b.holds(VIP));
    for (Director director : List.of(a, b)) {
      director.awaitInStep();
      for (String server : SERVERS) {
        director.awaitRealEverywhere(server, "up");
      }
    }
  }

  /** Whether a new connection to an address is served. */
  boolean serves(String vip) {
    return HeldConnections.hold(client, vip, 80, 1, 1).kept().containsValue(1);
  }
}

package dev.sluice.bench.traffic;

import dev.sluice.bench.rig.DaemonPair;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import java.nio.file.Path;
import java.util.List;

/**
 * A lab network for direct routing: a client, a director and a server, each connected to the other
 * two by a veth pair with default offloads. Requests to {@link #VIP} pass the director, and replies
 * go straight to the client. {@link #STRAIGHT} is a second address of the server, which the client
 * reaches without the director.
 */
final class TriangleTopology {
  static final String VIP = "192.0.2.80";
  static final String STRAIGHT = "192.0.2.81";
  static final String SERVER = "10.99.2.2";

  final LabHost client;
  final LabHost director;
  final LabHost server;

  TriangleTopology(Lab lab, String name) {
    client = lab.host(name + "-client");
    director = lab.host(name + "-director");
    server = lab.host(name + "-server");
    cable(client, "eth0", "10.99.1.2/24", director, "eth0", "10.99.1.1/24");
    cable(director, "eth1", "10.99.2.1/24", server, "eth0", SERVER + "/24");
    cable(client, "eth1", "10.99.3.2/24", server, "eth1", "10.99.3.1/24");
    for (String address : List.of(VIP, STRAIGHT)) {
      server.ip("addr", "add", address + "/32", "dev", "lo");
    }
    client.ip("route", "add", VIP, "via", "10.99.1.1");
    client.ip("route", "add", STRAIGHT, "via", "10.99.3.1");
    server.ip("route", "add", "10.99.1.0/24", "via", "10.99.3.2");
    for (LabHost host : List.of(client, director, server)) {
      // Thousands of short connections a second from one address.
      host.sysctl("net.ipv4.ip_local_port_range", "1024 65000");
      host.sysctl("net.ipv4.tcp_tw_reuse", "1");
      host.sysctl("net.core.somaxconn", "4096");
    }
  }

  private static void cable(
      LabHost a, String device, String address, LabHost b, String peer, String peerAddress) {
    a.ip("link", "add", device, "type", "veth", "peer", "name", peer, "netns", b.namespace());
    a.address(device, address);
    b.address(peer, peerAddress);
    a.ip("link", "set", device, "up");
    b.ip("link", "set", peer, "up");
  }

  /**
   * Makes the director the master of a pair with the README's file. The backup has a cable to it,
   * and one to the server.
   */
  List<LabDirector> startPair(Path launcher) {
    Lab lab = director.lab();
    LabHost backup = lab.host(director.name() + "2");
    cable(director, "eth2", "10.99.4.1/24", backup, "eth0", "10.99.4.2/24");
    cable(backup, "eth1", "10.99.5.1/24", server, "eth2", "10.99.5.2/24");
    backup.ip("route", "add", SERVER, "dev", "eth1");
    Path key = lab.folder("key").resolve("sync.key");
    director.exec(launcher.toString(), "sync-key", key.toString());
    String file = DaemonPair.readmeFile(key, "10.99.4.1", "10.99.4.2", VIP, List.of(SERVER));
    LabDirector master = LabDirector.sluice(director, launcher, file).start();
    LabDirector second = LabDirector.sluice(backup, launcher, file).start();
    second.awaitInSync();
    master.awaitMaster("web", VIP);
    master.awaitInSync();
    return List.of(master, second);
  }

  /** The director routes to the virtual address like any router. */
  void route() {
    director.sysctl("net.ipv4.ip_forward", "1");
    director.ip("route", "add", VIP, "via", SERVER);
  }
}

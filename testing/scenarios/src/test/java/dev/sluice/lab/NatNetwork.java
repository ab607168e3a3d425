package dev.sluice.lab;

/**
 * A client on one segment, servers on another one, and a director that routes between them, with a
 * device on each.
 */
final class NatNetwork {
  final LabHost client;
  final LabHost director;
  private final Lab lab;
  private final VirtualSwitch far;
  private final String farNetwork;

  /**
   * Builds the segments, the client and the director.
   *
   * @param nearNetwork the first three bytes of the addresses near the client, as 10.90.1
   * @param farNetwork those near the servers
   */
  NatNetwork(Lab lab, String nearNetwork, String farNetwork) {
    this.lab = lab;
    this.farNetwork = farNetwork;
    VirtualSwitch near = lab.segment("near");
    far = lab.segment("far");
    client = near.join(lab.host("client"), nearNetwork + ".9/24");
    director = near.join(lab.host("director"), nearNetwork + ".1/24");
    far.join(director, "eth1", farNetwork + ".1/24");
    director.sysctl("net.ipv4.ip_forward", "1");
  }

  /** Adds server web01 to web09 with address .11 to .19, which answers by the director. */
  LabHost web(int number) {
    LabHost web = far.join(lab.host("web0" + number), farNetwork + ".1" + number + "/24");
    web.ip("route", "add", "default", "via", farNetwork + ".1");
    return web;
  }
}

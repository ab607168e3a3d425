package dev.sluice.diagnose.host;

import java.net.InetAddress;

/**
 * Where this host sends the packets for a destination address. {@link MasterRoutePredictor}
 * computes it from the routing table and the configuration.
 */
public sealed interface NextHop {
  /** The destination is on the link, and is resolved by ARP or neighbor discovery. */
  record OnLink(String device) implements NextHop {}

  /** The packets go to a router. */
  record Gateway(String device, int ifindex, InetAddress address) implements NextHop {}

  /** There is no route to the destination. */
  record NoRoute(boolean ipv6) implements NextHop {}

  /** The destination is an address of this host. */
  record Local() implements NextHop {}

  /**
   * The next hop depends on the VRRP state, or the route is of a kind that allows no conclusion.
   */
  record Unknown() implements NextHop {}

  /** Returns an unassigned address, whose route is the default route. Nothing is sent to it. */
  static InetAddress anyAddress(boolean ipv6) {
    return InetAddress.ofLiteral(ipv6 ? "2000::1" : "192.88.99.254");
  }
}

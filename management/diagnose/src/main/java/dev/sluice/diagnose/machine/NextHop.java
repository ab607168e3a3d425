package dev.sluice.diagnose.machine;

import java.net.InetAddress;

/** Where this machine sends the packets for an address. */
public sealed interface NextHop {
  /** Straight to the address, which is resolved by ARP or neighbor discovery. */
  record OnLink(String device) implements NextHop {}

  /** To a router. */
  record Gateway(String device, int ifindex, InetAddress address) implements NextHop {}

  /** Nowhere. */
  record NoRoute(boolean ipv6) implements NextHop {}

  /** To this machine itself. */
  record Local() implements NextHop {}

  /** It depends on the VRRP state, or the route is of a kind that allows no conclusion. */
  record Unknown() implements NextHop {}
}

package dev.sluice.plane.xdp.route;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.Link;
import java.util.Set;

/**
 * Recognises devices whose packets begin with IP: tun, WireGuard, ppp, tunnels. Programs at tc add
 * a frame header; the kernel removes it where a packet leaves by such a device
 * (dev_is_mac_header_xmit of include/linux/if_arp.h).
 */
public final class HeaderlessDevices {
  /** ARPHRD_PPP, _RAWIP, _TUNNEL, _TUNNEL6, _SIT, _IPGRE, _IP6GRE, _NONE. */
  private static final Set<Integer> TYPES = Set.of(512, 519, 768, 769, 776, 778, 823, 0xfffe);

  /** Devices with many peers, which choose one by the packet's destination. */
  private static final Set<String> SWITCHES = Set.of("tun", "wireguard", "ovpn", "ovpn-dco");

  /** The address of devices without MACs. */
  static final MacAddress NO_MAC = new MacAddress(0);

  private HeaderlessDevices() {}

  public static boolean is(Link link) {
    return link.mac() == null && TYPES.contains(link.arpType());
  }

  /** Whether a packet for a virtual address cannot get to one server behind it. */
  static boolean needsDestination(Link link) {
    String kind = link.kind();
    return is(link) && kind != null && SWITCHES.contains(kind);
  }
}

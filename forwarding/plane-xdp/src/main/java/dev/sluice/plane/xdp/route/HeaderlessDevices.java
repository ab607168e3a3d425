package dev.sluice.plane.xdp.route;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.netlink.Link;
import java.util.Set;

/**
 * Recognizes layer 3 network devices, whose packets have no Ethernet header: tun, WireGuard, PPP
 * and IP tunnels. The BPF programs at tc add an Ethernet header to such packets, and the kernel
 * removes it when a packet leaves through such a device (see dev_is_mac_header_xmit in
 * include/linux/if_arp.h).
 */
public final class HeaderlessDevices {
  /** The values of ARPHRD_PPP, _RAWIP, _TUNNEL, _TUNNEL6, _SIT, _IPGRE, _IP6GRE and _NONE. */
  private static final Set<Integer> ARP_HARDWARE_TYPES =
      Set.of(512, 519, 768, 769, 776, 778, 823, 0xfffe);

  /**
   * The kinds of device that have many peers, and choose the peer by a packet's destination
   * address.
   */
  private static final Set<String> MULTIPOINT_KINDS =
      Set.of("tun", "wireguard", "ovpn", "ovpn-dco");

  /** The placeholder for the MAC address of a device that has none. */
  static final MacAddress NO_MAC = new MacAddress(0);

  private HeaderlessDevices() {}

  public static boolean isHeaderless(Link link) {
    return link.mac() == null && ARP_HARDWARE_TYPES.contains(link.arpType());
  }

  /**
   * Returns whether the device chooses its peer by a packet's destination address. A packet that is
   * addressed to a VIP then cannot be steered to a particular server behind the device.
   */
  static boolean isMultipoint(Link link) {
    String kind = link.kind();
    return isHeaderless(link) && kind != null && MULTIPOINT_KINDS.contains(kind);
  }
}

package dev.sluice.sync.ipvs;

import java.net.Inet6Address;
import java.net.InetAddress;

/**
 * The settings of an IPVS sync daemon, from {@code lvs_sync_daemon} or from the options of {@code
 * ipvsadm --start-daemon}.
 *
 * @param device the interface through which the other director is reached
 * @param syncId 0 to 255; a backup with 0 accepts the messages of every master
 * @param maxLength the maximum length of a message, in bytes of UDP payload
 * @param group the IPv4 or IPv6 multicast group
 * @param ttl the TTL of sent packets
 */
public record SyncSettings(
    String device, int syncId, int maxLength, InetAddress group, int port, int ttl) {
  /** The default multicast group of IPVS. */
  public static final InetAddress DEFAULT_GROUP = InetAddress.ofLiteral("224.0.0.81");

  /** The default UDP port of IPVS. */
  public static final int DEFAULT_PORT = 8848;

  /**
   * The limit that IPVS has for {@code sync_ports}. Each of its sync threads sends to the next
   * higher port.
   */
  private static final int MAX_PORTS = 64;

  private static final int ETHERNET_MTU = 1500;
  private static final int UDP_HEADER_BYTES = 8;

  /**
   * Returns the highest port to which a master may send. A backup cannot know the master's {@code
   * sync_ports}, so this is the last port of the largest possible range.
   */
  int lastPort() {
    return Math.min(port + MAX_PORTS - 1, 65_535);
  }

  /**
   * Returns the length of the longest message that Ethernet carries without fragmentation, which is
   * the default of IPVS.
   */
  public static int defaultLength(InetAddress group) {
    // An IPv6 header has 40 bytes, and an IPv4 header 20.
    return ETHERNET_MTU - (group instanceof Inet6Address ? 40 : 20) - UDP_HEADER_BYTES;
  }
}

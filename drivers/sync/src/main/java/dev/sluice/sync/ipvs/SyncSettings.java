package dev.sluice.sync.ipvs;

import java.net.Inet6Address;
import java.net.InetAddress;

/**
 * Settings of a sync daemon: {@code lvs_sync_daemon}, or the options of {@code ipvsadm
 * --start-daemon}.
 *
 * @param device the interface by which the other director is reached
 * @param syncId 0 to 255; a backup with 0 takes every master's
 * @param maxLength limit of a message, in bytes of UDP's payload
 * @param group IPv4 or IPv6
 * @param ttl TTL of sent packets
 */
public record SyncSettings(
    String device, int syncId, int maxLength, InetAddress group, int port, int ttl) {
  /** IPVS's group. */
  public static final InetAddress GROUP = InetAddress.ofLiteral("224.0.0.81");

  /** IPVS's port. */
  public static final int PORT = 8848;

  /** IPVS's limit of {@code sync_ports}: each of its threads sends to the next port. */
  private static final int MOST_PORTS = 64;

  private static final int ETHERNET_MTU = 1500;
  private static final int UDP_HEADER = 8;

  /**
   * The last port that a master may send to. How many it uses is its own setting, and the first is
   * always among them.
   */
  int lastPort() {
    return Math.min(port + MOST_PORTS - 1, 65_535);
  }

  /** The longest message that Ethernet carries whole, which is IPVS's default. */
  public static int defaultLength(InetAddress group) {
    return ETHERNET_MTU - (group instanceof Inet6Address ? 40 : 20) - UDP_HEADER;
  }
}

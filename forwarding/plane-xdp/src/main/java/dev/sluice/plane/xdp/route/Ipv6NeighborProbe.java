package dev.sluice.plane.xdp.route;

import dev.sluice.linux.netlink.SourceAddressSelector;
import dev.sluice.linux.socket.RawIpSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet6Address;
import java.net.InetAddress;

/**
 * Makes the kernel resolve an IPv6 neighbor by sending the neighbor an ICMPv6 echo request from the
 * address that health checks use. {@link NextHopResolver} uses it for neighbors whose MAC address
 * is unknown.
 *
 * <p>Without a packet to send, the kernel solicits a neighbor from the link-local address
 * (ndisc_solicit). The neighbor then does not update its cache entry for our global address. If
 * another interface or host had that address before, the neighbor keeps replying to the old MAC
 * address until its entry goes stale, which can take a minute.
 */
final class Ipv6NeighborProbe {
  private static final int IPPROTO_ICMPV6 = 58;

  /** RFC 4443 section 4.1. */
  private static final byte ECHO_REQUEST = (byte) 128;

  private static final int ECHO_REQUEST_BYTES = 8;

  private Ipv6NeighborProbe() {}

  /**
   * Returns whether the neighbor needs the echo request. IPv4 neighbors do not, and neither do
   * neighbors that know this host by its link-local address.
   */
  static boolean isNeededFor(InetAddress neighbor) {
    return neighbor instanceof Inet6Address && !neighbor.isLinkLocalAddress();
  }

  /**
   * Hands the echo request to the kernel, which resolves the neighbor and then sends the packet.
   *
   * @return false if the kernel did not accept the packet
   * @throws dev.sluice.linux.SyscallException if no socket can be opened, or this host has no
   *     source address
   */
  static boolean send(InetAddress neighbor) {
    try (RawIpSocket socket = RawIpSocket.open(RawIpSocket.Family.IPV6, IPPROTO_ICMPV6);
        Arena arena = Arena.ofConfined()) {
      InetAddress source = SourceAddressSelector.to(neighbor);
      if (source != null) {
        socket.bind(source);
      }
      MemorySegment echo = arena.allocate(ECHO_REQUEST_BYTES);
      echo.set(ValueLayout.JAVA_BYTE, 0, ECHO_REQUEST);
      return socket.send(echo, ECHO_REQUEST_BYTES, neighbor) == ECHO_REQUEST_BYTES;
    }
  }
}

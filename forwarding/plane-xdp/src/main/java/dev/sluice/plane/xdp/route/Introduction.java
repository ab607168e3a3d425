package dev.sluice.plane.xdp.route;

import dev.sluice.linux.netlink.SourceAddress;
import dev.sluice.linux.socket.RawIpSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet6Address;
import java.net.InetAddress;

/**
 * Asks for an IPv6 neighbour by a packet from the address that checks come from, an echo request. A
 * question from the link-local address, as the kernel asks without a packet (ndisc_solicit), would
 * leave the neighbour with the hardware address of the interface or machine that had ours before,
 * until it doubts that itself: up to a minute without answers.
 */
final class Introduction {
  private static final int IPPROTO_ICMPV6 = 58;

  /** RFC 4443 section 4.1. */
  private static final byte ECHO_REQUEST = (byte) 128;

  private static final int BYTES = 8;

  private Introduction() {}

  /** Whether the neighbour needs it: those that know us by our link-local address do not. */
  static boolean isFor(InetAddress neighbour) {
    return neighbour instanceof Inet6Address && !neighbour.isLinkLocalAddress();
  }

  /**
   * The kernel resolves the neighbour, and sends the packet when it knows it. False: it does not
   * take the packet.
   *
   * @throws dev.sluice.linux.SyscallException there is no socket, or no address of our own
   */
  static boolean to(InetAddress neighbour) {
    try (RawIpSocket socket = RawIpSocket.open(RawIpSocket.Family.IPV6, IPPROTO_ICMPV6);
        Arena arena = Arena.ofConfined()) {
      InetAddress from = SourceAddress.to(neighbour);
      if (from != null) {
        socket.bind(from);
      }
      MemorySegment echo = arena.allocate(BYTES);
      echo.set(ValueLayout.JAVA_BYTE, 0, ECHO_REQUEST);
      return socket.send(echo, BYTES, neighbour) == BYTES;
    }
  }
}

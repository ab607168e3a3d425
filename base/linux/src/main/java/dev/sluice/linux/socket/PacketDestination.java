package dev.sluice.linux.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Sockaddr;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The destination address, source address, interface and hop limit for packets that a {@link
 * RawIpSocket} or {@link UdpSocket} sends. They are encoded once as a native {@code msghdr}, so
 * that sending allocates nothing. An instance is valid as long as its arena, and one thread at a
 * time may use it.
 */
public final class PacketDestination {
  final NativeMsghdr message;

  /**
   * Creates a destination without a port, for a raw socket.
   *
   * @param from the source address, or null to let the kernel choose; it is ignored if the packet
   *     includes its own IPv4 header
   * @param ifindex the outgoing interface, or 0 to use the socket's interface or the routing table
   * @param hopLimit the TTL or hop limit from 0 to 255, or -1 to use the socket's setting
   */
  public PacketDestination(
      Arena arena, InetAddress to, @Nullable InetAddress from, int ifindex, int hopLimit) {
    this(arena, to, 0, from, ifindex, hopLimit);
  }

  /** Creates a destination with a UDP port. */
  public PacketDestination(
      Arena arena,
      InetAddress to,
      int port,
      @Nullable InetAddress from,
      int ifindex,
      int hopLimit) {
    if (from != null && Addresses.family(from) != Addresses.family(to)) {
      throw new IllegalArgumentException(
          Addresses.text(from) + " and " + Addresses.text(to) + " are of different families");
    }
    message = new NativeMsghdr(arena, 128);
    boolean v4 = to instanceof Inet4Address;
    MemorySegment control = message.control;
    message.nameLength(
        v4
            ? Sockaddr.ipv4(message.name, Addresses.bits((Inet4Address) to), port)
            : Sockaddr.ipv6(message.name, to.getAddress(), port, ifindex));
    long end = 0;
    if (from != null || ifindex != 0) {
      byte[] source = from == null ? new byte[v4 ? 4 : 16] : from.getAddress();
      long at =
          v4
              ? message.beginControl(end, RawIpSocket.SOL_IP, PacketBuffer.IP_PKTINFO, 12)
              : message.beginControl(end, RawIpSocket.SOL_IPV6, PacketBuffer.IPV6_PKTINFO, 20);
      // struct in_pktinfo has the interface and then the source, while in6_pktinfo has the source
      // first.
      MemorySegment.copy(source, 0, control, JAVA_BYTE, v4 ? at + 4 : at, source.length);
      control.set(JAVA_INT_UNALIGNED, v4 ? at : at + 16, ifindex);
      end = NativeMsghdr.align(at + (v4 ? 12 : 20));
    }
    if (hopLimit >= 0) {
      long at =
          v4
              ? message.beginControl(end, RawIpSocket.SOL_IP, RawIpSocket.IP_TTL, 4)
              : message.beginControl(end, RawIpSocket.SOL_IPV6, PacketBuffer.IPV6_HOPLIMIT, 4);
      control.set(JAVA_INT_UNALIGNED, at, hopLimit);
      end = NativeMsghdr.align(at + 4);
    }
    message.controlLength(end);
  }
}

package dev.sluice.lab;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.loop.Epoll;
import dev.sluice.linux.socket.RawIpSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * Makes a real server of the lab accept TCP packets that a director sends through an IP-in-IP
 * tunnel.
 *
 * <p>It uses the kernel's {@code tunl0} device if there is one. Otherwise a thread in the server's
 * namespace reads the tunnel packets from a raw socket, strips the outer header, and injects the
 * inner packet again.
 */
final class IpipTunnelEndpoint {
  private static final int IP_IN_IP = 4;
  private static final int TCP = 6;
  private static final int MAX_PACKET_BYTES = 1 << 16;
  private static final long WAKE_NANOS = 100_000_000;

  // The offset of the protocol field in the IPv4 header. The next constants are offsets too.
  private static final int IP_PROTOCOL_OFFSET = 9;
  private static final int IP_SOURCE_OFFSET = 12;
  private static final int IP_DESTINATION_OFFSET = 16;
  private static final int TCP_CHECKSUM_OFFSET = 16;

  private IpipTunnelEndpoint() {}

  static void start(LabHost server) {
    if (server.run("ip", "link", "set", "tunl0", "up").status() == 0) {
      server.sysctl("net.ipv4.conf.tunl0.rp_filter", "0");
    } else {
      server.threads("tunnel").start(IpipTunnelEndpoint::decapsulate);
    }
  }

  private static void decapsulate() {
    try (Arena arena = Arena.ofConfined();
        RawIpSocket in = RawIpSocket.open(IP_IN_IP);
        RawIpSocket out = RawIpSocket.open(RawIpSocket.SEND_ONLY);
        Epoll ready = new Epoll(1)) {
      MemorySegment outer = arena.allocate(MAX_PACKET_BYTES);
      ready.add(in.fd(), Epoll.IN, 0);
      while (!Thread.currentThread().isInterrupted()) {
        int length = in.receive(outer);
        if (length < 0) {
          int _ = ready.await(WAKE_NANOS);
          continue;
        }
        int header = headerBytes(outer.get(JAVA_BYTE, 0));
        MemorySegment inner = outer.asSlice(header, length - header);
        ByteBuffer packet = inner.asByteBuffer();
        if (packet.get(IP_PROTOCOL_OFFSET) == TCP) {
          completeChecksum(packet);
          int _ = out.send(inner, packet.limit(), packet.getInt(IP_DESTINATION_OFFSET));
        }
      }
    }
  }

  private static int headerBytes(byte first) {
    return (first & 0xf) * 4;
  }

  /**
   * Computes the TCP checksum. The client has left that to checksum offload, which a veth device
   * does not perform.
   */
  private static void completeChecksum(ByteBuffer packet) {
    int tcp = headerBytes(packet.get(0));
    packet.putShort(tcp + TCP_CHECKSUM_OFFSET, (short) 0);
    long sum =
        sum(packet, IP_SOURCE_OFFSET, IP_DESTINATION_OFFSET + 4)
            + TCP
            + (packet.limit() - tcp)
            + sum(packet, tcp, packet.limit());
    while (sum > 0xffff) {
      sum = (sum & 0xffff) + (sum >> 16);
    }
    packet.putShort(tcp + TCP_CHECKSUM_OFFSET, (short) ~sum);
  }

  private static long sum(ByteBuffer packet, int from, int to) {
    long sum = 0;
    for (int at = from; at < to; at++) {
      sum += (packet.get(at) & 0xffL) << (at % 2 == 0 ? 8 : 0);
    }
    return sum;
  }
}

package dev.sluice.lab;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.loop.Epoll;
import dev.sluice.linux.socket.RawIpSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/** Lets a server take TCP that comes in IP-in-IP, also where the kernel has no such tunnel. */
final class TunnelEnd {
  private static final int IP_IN_IP = 4;
  private static final int TCP = 6;
  private static final int LONGEST_PACKET = 1 << 16;
  private static final long WAKE_NANOS = 100_000_000;

  // Offsets in the headers of IPv4 and TCP.
  private static final int PROTOCOL = 9;
  private static final int SOURCE = 12;
  private static final int DESTINATION = 16;
  private static final int CHECKSUM = 16;

  private TunnelEnd() {}

  static void start(Host server) {
    if (server.run("ip", "link", "set", "tunl0", "up").status() == 0) {
      server.sysctl("net.ipv4.conf.tunl0.rp_filter", "0");
    } else {
      server.threads("tunnel").start(TunnelEnd::unwrap);
    }
  }

  private static void unwrap() {
    try (Arena arena = Arena.ofConfined();
        RawIpSocket in = RawIpSocket.open(IP_IN_IP);
        RawIpSocket out = RawIpSocket.open(RawIpSocket.SEND_ONLY);
        Epoll ready = new Epoll(1)) {
      MemorySegment outer = arena.allocate(LONGEST_PACKET);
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
        if (packet.get(PROTOCOL) == TCP) {
          completeChecksum(packet);
          int _ = out.send(inner, packet.limit(), packet.getInt(DESTINATION));
        }
      }
    }
  }

  private static int headerBytes(byte first) {
    return (first & 0xf) * 4;
  }

  /** A client leaves that to its network card, which a veth is not. */
  private static void completeChecksum(ByteBuffer packet) {
    int tcp = headerBytes(packet.get(0));
    packet.putShort(tcp + CHECKSUM, (short) 0);
    long sum =
        sum(packet, SOURCE, DESTINATION + 4)
            + TCP
            + (packet.limit() - tcp)
            + sum(packet, tcp, packet.limit());
    while (sum > 0xffff) {
      sum = (sum & 0xffff) + (sum >> 16);
    }
    packet.putShort(tcp + CHECKSUM, (short) ~sum);
  }

  private static long sum(ByteBuffer packet, int from, int to) {
    long sum = 0;
    for (int at = from; at < to; at++) {
      sum += (packet.get(at) & 0xffL) << (at % 2 == 0 ? 8 : 0);
    }
    return sum;
  }
}

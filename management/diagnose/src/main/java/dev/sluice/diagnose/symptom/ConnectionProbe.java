package dev.sluice.diagnose.symptom;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.diagnose.symptom.ProbeResult.Direct;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.socket.PacketSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Tests how servers of direct routing accept connections to the virtual address: sends a SYN of our
 * own in a frame for the server, like a forwarded one. Meanwhile it watches whether their answers
 * to clients come through this machine.
 */
final class ConnectionProbe {
  /**
   * How long answers to clients are watched for: a client without an answer tries again after one
   * second, and then after two.
   */
  private static final long PATIENCE_NANOS = 3_000_000_000L;

  private static final long REPLY_NANOS = 1_000_000_000L;
  private static final long AT_ONCE_NANOS = 300_000_000L;
  private static final long PAUSE_NANOS = 5_000_000L;
  private static final byte DEFAULT_TTL = 64;
  static final int ETHERNET = 14;
  private static final int TCP_BYTES = 20;
  private static final byte TCP = 6;
  static final int SYN = 2;
  static final int RST = 4;
  private static final int ACK = 16;

  private ConnectionProbe() {}

  /**
   * A server to test.
   *
   * @param way interface and addresses of the frame
   * @param port the service's port
   */
  record Question(ServerProbe.Asked about, LoopProbe.Question way, int port, int ourPort) {
    Question(ServerProbe.Asked about, LoopProbe.Question way, int port) {
      this(about, way, port, ThreadLocalRandom.current().nextInt(32_768, 61_000));
    }
  }

  /**
   * A received TCP segment.
   *
   * @param sender the frame's source address
   * @param station the frame's destination address
   */
  record Segment(
      MacAddress sender,
      MacAddress station,
      InetAddress from,
      int port,
      InetAddress to,
      int toPort,
      int flags) {}

  /**
   * Tests the servers.
   *
   * @param ipv4 the family of all servers
   * @param watch whether to wait for answers to clients, too
   * @throws dev.sluice.linux.SyscallException without CAP_NET_RAW
   */
  static Map<ServerProbe.Asked, ProbeResult> ask(
      Collection<Question> questions, boolean ipv4, boolean watch) {
    long patience = watch ? PATIENCE_NANOS : REPLY_NANOS;
    Direct open = watch ? Direct.ANSWERS : Direct.SILENT;
    Map<ServerProbe.Asked, Direct> replies = new HashMap<>();
    questions.forEach(q -> replies.put(q.about, Direct.SILENT));
    try (var arena = Arena.ofConfined();
        var socket = PacketSocket.listen(0, ipv4 ? 0x0800 : 0x86dd)) {
      MemorySegment frame = arena.allocate(2048, 8);
      for (Question q : questions) {
        int _ = socket.send(q.way.ifindex(), frame, write(q, ServerProbe.SYN_SEQUENCE, SYN, frame));
      }
      long begin = System.nanoTime();
      // The server answers us at once; an answer to a client may come before that.
      while (System.nanoTime() - begin < AT_ONCE_NANOS
          || (System.nanoTime() - begin < patience
              && replies.values().stream().anyMatch(r -> r.compareTo(open) <= 0))) {
        int length = socket.receive(frame);
        if (length <= 0) {
          LockSupport.parkNanos(PAUSE_NANOS);
          continue;
        }
        Segment segment = read(frame, length, ipv4);
        if (segment != null) {
          questions.forEach(q -> heard(segment, q, replies, socket, frame));
        }
      }
    }
    return Map.copyOf(replies);
  }

  private static void heard(
      Segment segment,
      Question q,
      Map<ServerProbe.Asked, Direct> replies,
      PacketSocket socket,
      MemorySegment frame) {
    Direct reply = reply(segment, q);
    if (reply == Direct.ANSWERS) {
      // The server should not wait for the rest of the handshake.
      int _ =
          socket.send(q.way.ifindex(), frame, write(q, ServerProbe.SYN_SEQUENCE + 1, RST, frame));
    }
    if (reply != null) {
      replies.merge(q.about, reply, (a, b) -> a.compareTo(b) > 0 ? a : b);
    }
  }

  /** The result that a segment shows; null: none. */
  static @Nullable Direct reply(Segment s, Question q) {
    if (!s.from.equals(q.way.about().vip()) || s.port != q.port || !s.sender.equals(q.way.to())) {
      return null;
    }
    if (!s.to.equals(q.way.from())) {
      // A switch may pass us frames for others; those for a VRRP virtual MAC are ours.
      boolean ours =
          s.station.equals(q.way.source()) || s.station.toString().startsWith("00:00:5e:00:0");
      return ours ? Direct.THROUGH_HERE : null;
    }
    return s.toPort != q.ourPort ? null : (s.flags & SYN) != 0 ? Direct.ANSWERS : Direct.REFUSES;
  }

  /** Writes a segment without data; returns the frame's length. */
  static int write(Question q, int sequence, int flags, MemorySegment out) {
    var source = new InetSocketAddress(q.way.from(), q.ourPort);
    var vip = new InetSocketAddress(q.way.about().vip(), q.port);
    int length = write(source, vip, DEFAULT_TTL, sequence, flags, out);
    LoopProbe.put(out, 0, q.way.to().bytes());
    LoopProbe.put(out, 6, q.way.source().bytes());
    return length;
  }

  /** The same in a frame without hardware addresses. */
  static int write(
      InetSocketAddress source,
      InetSocketAddress destination,
      byte ttl,
      int sequence,
      int flags,
      MemorySegment out) {
    boolean ipv4 = source.getAddress() instanceof Inet4Address;
    int tcp = ETHERNET + (ipv4 ? 20 : 40);
    out.asSlice(0, tcp + TCP_BYTES).fill((byte) 0);
    byte[] from = source.getAddress().getAddress();
    byte[] to = destination.getAddress().getAddress();
    if (ipv4) {
      LoopProbe.put(
          out, 12, new byte[] {8, 0, 0x45, 0, 0, 20 + TCP_BYTES, 0, 0, 0x40, 0, ttl, TCP});
      LoopProbe.put(out, 26, from);
      LoopProbe.put(out, 30, to);
      LoopProbe.checksum(out, 24, ETHERNET, 20, 0);
    } else {
      LoopProbe.put(
          out, 12, new byte[] {(byte) 0x86, (byte) 0xdd, 0x60, 0, 0, 0, 0, TCP_BYTES, TCP, ttl});
      LoopProbe.put(out, 22, from);
      LoopProbe.put(out, 38, to);
    }
    LoopProbe.put(
        out,
        tcp,
        new byte[] {
          (byte) (source.getPort() >>> 8),
          (byte) source.getPort(),
          (byte) (destination.getPort() >>> 8),
          (byte) destination.getPort(),
          0,
          0,
          0,
          (byte) sequence
        });
    LoopProbe.put(out, tcp + 12, new byte[] {0x50, (byte) flags, 0x40, 0});
    int addresses = tcp - 2 * from.length;
    LoopProbe.checksum(out, tcp + 16, addresses, 2 * from.length + TCP_BYTES, TCP_BYTES + TCP);
    return tcp + TCP_BYTES;
  }

  /** Reads an answering segment; null: it is none. */
  static @Nullable Segment read(MemorySegment frame, int length, boolean ipv4) {
    int tcp = ETHERNET + (ipv4 ? (frame.get(JAVA_BYTE, ETHERNET) & 15) * 4 : 40);
    if (length < tcp + TCP_BYTES || frame.get(JAVA_BYTE, ipv4 ? 23 : 20) != TCP) {
      return null;
    }
    int flags = frame.get(JAVA_BYTE, tcp + 13);
    if ((flags & (ACK | RST)) == 0) {
      return null;
    }
    int size = ipv4 ? 4 : 16;
    int addresses = ipv4 ? 26 : 22;
    return new Segment(
        MacAddress.of(frame.asSlice(6, 6).toArray(JAVA_BYTE)),
        MacAddress.of(frame.asSlice(0, 6).toArray(JAVA_BYTE)),
        Addresses.of(frame.asSlice(addresses, size).toArray(JAVA_BYTE)),
        port(frame, tcp),
        Addresses.of(frame.asSlice(addresses + size, size).toArray(JAVA_BYTE)),
        port(frame, tcp + 2),
        flags);
  }

  private static int port(MemorySegment frame, int at) {
    return (frame.get(JAVA_BYTE, at) & 0xff) << 8 | (frame.get(JAVA_BYTE, at + 1) & 0xff);
  }
}

package dev.sluice.diagnose.symptom;

import static dev.sluice.linux.socket.ProbePackets.ETHERNET_BYTES;
import static dev.sluice.linux.socket.ProbePackets.TCP;
import static dev.sluice.linux.socket.ProbePackets.TCP_BYTES;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.diagnose.symptom.ServerProbeResult.Direct;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.socket.ProbePackets;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether real servers with direct routing accept TCP connections to the virtual IP address.
 * It sends a SYN from this director's own address to the VIP, in a frame for the server's MAC
 * address, just like a forwarded packet. Meanwhile it watches whether the server's replies to
 * clients wrongly come through this host.
 *
 * <p>{@link FailingServerProbe} calls it, and a call blocks for up to three seconds. {@link
 * TunnelProbe} reuses the methods that write and read TCP segments.
 */
final class DirectRoutingSynProbe {
  /**
   * How long the probe watches for replies to clients. A client without a reply retries after one
   * second, and again after two more.
   */
  private static final long WATCH_TIMEOUT_NANOS = 3_000_000_000L;

  private static final long REPLY_NANOS = 1_000_000_000L;
  private static final long MIN_WAIT_NANOS = 300_000_000L;
  private static final byte DEFAULT_TTL = 64;
  private static final int WINDOW = 0x4000;
  static final int SYN = 2;
  static final int RST = 4;
  private static final int ACK = 16;

  private DirectRoutingSynProbe() {}

  /**
   * A server to test.
   *
   * @param path the interface and the addresses of the frame
   * @param port the service's port
   */
  record Request(
      FailingServerProbe.Target target, ForwardingLoopProbe.FramePath path, int port, int ourPort) {
    Request(FailingServerProbe.Target target, ForwardingLoopProbe.FramePath path, int port) {
      this(target, path, port, ThreadLocalRandom.current().nextInt(32_768, 61_000));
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
   * Sends a SYN to each server, and returns how each one reacted.
   *
   * @param ipv4 the address family of all servers
   * @param watch whether to wait for the servers' replies to clients, too
   * @throws dev.sluice.linux.SyscallException without CAP_NET_RAW
   */
  static Map<FailingServerProbe.Target, ServerProbeResult> probe(
      Collection<Request> requests, boolean ipv4, boolean watch) {
    long timeoutNanos = watch ? WATCH_TIMEOUT_NANOS : REPLY_NANOS;
    Direct open = watch ? Direct.ANSWERS : Direct.SILENT;
    Map<FailingServerProbe.Target, Direct> replies = new HashMap<>();
    requests.forEach(q -> replies.put(q.target, Direct.SILENT));
    try (var arena = Arena.ofConfined();
        var socket = PacketSocket.listen(0, ProbePackets.etherType(ipv4))) {
      MemorySegment frame = arena.allocate(2048, 8);
      for (Request q : requests) {
        int _ =
            socket.send(
                q.path.ifindex(), frame, write(q, FailingServerProbe.SYN_SEQUENCE, SYN, frame));
      }
      long begin = System.nanoTime();
      // Wait for a minimum time: the server replies to the probe at once, but a reply to a client
      // may arrive first.
      BooleanSupplier isWaiting =
          () ->
              System.nanoTime() - begin < MIN_WAIT_NANOS
                  || replies.values().stream().anyMatch(r -> r.compareTo(open) <= 0);
      ReplyPoller.poll(
          timeoutNanos,
          isWaiting,
          () -> {
            int length = socket.receive(frame);
            Segment segment = length > 0 ? read(frame, length, ipv4) : null;
            if (segment != null) {
              requests.forEach(q -> onSegment(segment, q, replies, socket, frame));
            }
            return length > 0;
          });
    }
    return Map.copyOf(replies);
  }

  private static void onSegment(
      Segment segment,
      Request q,
      Map<FailingServerProbe.Target, Direct> replies,
      PacketSocket socket,
      MemorySegment frame) {
    Direct reply = reply(segment, q);
    if (reply == Direct.ANSWERS) {
      // The server should not wait for the rest of the handshake.
      int _ =
          socket.send(
              q.path.ifindex(), frame, write(q, FailingServerProbe.SYN_SEQUENCE + 1, RST, frame));
    }
    if (reply != null) {
      replies.merge(q.target, reply, (a, b) -> a.compareTo(b) > 0 ? a : b);
    }
  }

  /**
   * Returns what a received segment shows about the probed server, or null if it is unrelated to
   * the request.
   */
  static @Nullable Direct reply(Segment s, Request q) {
    if (!s.from.equals(q.path.about().vip()) || s.port != q.port || !s.sender.equals(q.path.to())) {
      return null;
    }
    if (!s.to.equals(q.path.from())) {
      if (s.from.equals(q.target.server())) {
        return null; // a server's own address also replies to health checks and to other probes
      }
      // A switch may pass us frames for others; those for a VRRP virtual MAC are ours.
      boolean forThisHost =
          s.station.equals(q.path.source()) || s.station.toString().startsWith("00:00:5e:00:0");
      return forThisHost ? Direct.THROUGH_HERE : null;
    }
    return s.toPort != q.ourPort ? null : (s.flags & SYN) != 0 ? Direct.ANSWERS : Direct.REFUSES;
  }

  /** Writes a segment without data; returns the frame's length. */
  static int write(Request q, int sequence, int flags, MemorySegment out) {
    var source = new InetSocketAddress(q.path.from(), q.ourPort);
    var vip = new InetSocketAddress(q.path.about().vip(), q.port);
    byte[] packet = packet(source, vip, DEFAULT_TTL, sequence, flags);
    return ProbePackets.frame(q.path.source(), q.path.to(), packet, out);
  }

  /** Returns the IP packet of a TCP segment without data. */
  static byte[] packet(
      InetSocketAddress from, InetSocketAddress to, int ttl, int sequence, int flags) {
    byte[] segment = ProbePackets.tcp(from, to, sequence, flags, WINDOW);
    return ProbePackets.ip(from.getAddress(), to.getAddress(), ttl, TCP, segment);
  }

  /** Decodes a frame. Returns null unless it is a TCP segment with ACK or RST set. */
  static @Nullable Segment read(MemorySegment frame, int length, boolean ipv4) {
    int tcp = ETHERNET_BYTES + (ipv4 ? (frame.get(JAVA_BYTE, ETHERNET_BYTES) & 15) * 4 : 40);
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

package dev.sluice.diagnose.symptom;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.diagnose.symptom.LinkFaultProbe.DirectServer;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.socket.ProbePackets;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Tests whether packets that direct routing sends to a real server come back to this director,
 * which happens when the server lacks the VIP and forwards packets.
 *
 * <p>The probe is a packet for the VIP with a TTL of 2, in a frame for the server or its router. It
 * is an unsolicited ICMP echo reply, so a host that has the VIP ignores it, and only a host that
 * forwards it sends it back. That alone proves nothing about a service, because a NAT rule on the
 * server may still accept the service's port. {@link LinkFaultProbe} calls this class, and a call
 * blocks for 300 ms.
 */
final class ForwardingLoopProbe {
  private static final long TIMEOUT_NANOS = 300_000_000L;
  private static final int TOKEN_BYTES = 8;
  private static final int ICMP_BYTES = 8 + TOKEN_BYTES;
  private static final byte TTL = 2;
  private static final byte ECHO_REPLY = 0;
  private static final byte ECHO_REPLY_6 = (byte) 129;

  private ForwardingLoopProbe() {}

  /**
   * The interface and the addresses with which a probe reaches one server.
   *
   * @param about the server and the VIP
   * @param source this host's MAC address
   * @param from this host's IP address toward the server
   * @param to the MAC address of the server or of its router
   */
  record FramePath(
      DirectServer about, int ifindex, MacAddress source, InetAddress from, MacAddress to) {}

  /**
   * Tests the servers, and returns those that sent the packet back.
   *
   * @throws dev.sluice.linux.SyscallException without CAP_NET_RAW
   */
  static Set<DirectServer> probe(Collection<FramePath> paths) {
    Set<DirectServer> returned = new HashSet<>();
    boolean ipv4 = paths.stream().anyMatch(q -> q.from instanceof Inet4Address);
    // Frames that the plane forwards at tc or XDP do not arrive here.
    try (var arena = Arena.ofConfined();
        var socket = PacketSocket.listen(0, ProbePackets.etherType(ipv4))) {
      MemorySegment frame = arena.allocate(2048, 8);
      var sent = new HashMap<Long, DirectServer>();
      for (FramePath q : paths) {
        if (q.from instanceof Inet4Address == ipv4) {
          long token = ThreadLocalRandom.current().nextLong();
          sent.put(token, q.about);
          int _ = socket.send(q.ifindex, frame, write(q, token, frame));
        }
      }
      ReplyPoller.poll(
          TIMEOUT_NANOS,
          () -> true,
          () -> {
            int length = socket.receive(frame);
            DirectServer about = length > 0 ? sent.get(token(frame, length, ipv4)) : null;
            if (about != null) {
              returned.add(about);
            }
            return length > 0;
          });
    }
    return returned;
  }

  /**
   * Writes the probe, an ICMP echo reply that carries the token, and returns the frame's length.
   */
  static int write(FramePath q, long token, MemorySegment out) {
    ByteBuffer message = ByteBuffer.allocate(ICMP_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    message.put(0, q.from instanceof Inet4Address ? ECHO_REPLY : ECHO_REPLY_6).putLong(8, token);
    byte[] packet = ProbePackets.icmp(q.from, q.about.vip(), TTL, message.array());
    return ProbePackets.frame(q.source, q.to, packet, out);
  }

  /**
   * Returns the token that {@link #write} put at the end of a probe. Returns 0 if the frame is not
   * a probe, or if its unchanged TTL shows that a switch reflected it.
   */
  static long token(MemorySegment frame, int length, boolean ipv4) {
    int icmp = ProbePackets.ETHERNET_BYTES + (ipv4 ? 20 : 40);
    if (length < icmp + ICMP_BYTES
        || frame.get(JAVA_BYTE, icmp) != (ipv4 ? ECHO_REPLY : ECHO_REPLY_6)) {
      return 0;
    }
    if (frame.get(JAVA_BYTE, ipv4 ? 22 : 21) >= TTL) {
      return 0;
    }
    return frame.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN).getLong(icmp + 8);
  }
}

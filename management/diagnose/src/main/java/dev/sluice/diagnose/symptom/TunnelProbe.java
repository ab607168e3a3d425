package dev.sluice.diagnose.symptom;

import static dev.sluice.linux.socket.ProbePackets.ETHERNET_BYTES;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.diagnose.symptom.ServerProbeResult.Direct;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.socket.ProbePackets;
import dev.sluice.linux.socket.RawIpSocket;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether real servers accept a connection to the VIP through their tunnel. A health check
 * cannot show that, because it goes to the server's own address. {@link FailingServerProbe} and
 * {@code ReserveTunnelWatch} call it on background threads.
 *
 * <p>The probe is a SYN from this director's own address, encapsulated in the same way as the data
 * plane encapsulates a client's packet. The server replies from the VIP, and the kernel discards
 * packets from one of its own addresses, so a packet socket reads the reply. The call blocks for up
 * to three seconds for each address family.
 */
public final class TunnelProbe {
  private static final int ATTEMPTS = 3;
  private static final long TIMEOUT_NANOS = 1_000_000_000L;
  private static final int FIRST_SOURCE_PORT = 32_768;
  private static final int SOURCE_PORTS = 28_000;

  /**
   * The TTL of the encapsulated SYN. A server without the VIP must not route the SYN on to a
   * director, which would answer it.
   */
  private static final byte INNER_TTL = 1;

  private static final int PROTOCOL_IPV4 = 4;
  private static final int PROTOCOL_IPV6 = 41;
  private static final int PROTOCOL_GRE = 47;
  private static final int MAX_HEADER_BYTES = 8;
  private static final int GRE_HAS_CHECKSUM = 0x8000;

  /** A server behind a tunnel, and the service that it must accept; both are of one IP version. */
  public record Target(InetAddress server, Tunnel tunnel, InetSocketAddress service) {
    private boolean ipv4() {
      return server instanceof Inet4Address;
    }
  }

  private TunnelProbe() {}

  /**
   * Probes the targets. A target that this machine has no route or source address for is left out
   * of the result.
   *
   * @param vips the addresses of all services, which no probe is sent from
   */
  public static Map<Target, Direct> probe(Collection<Target> targets, Set<InetAddress> vips)
      throws IOException {
    return probe(targets, vips, ATTEMPTS);
  }

  /** Like {@link #probe(Collection, Set)}, with this many attempts of one second each. */
  static Map<Target, Direct> probe(Collection<Target> targets, Set<InetAddress> vips, int attempts)
      throws IOException {
    Map<Target, Direct> results = new HashMap<>();
    for (boolean ipv4 : new boolean[] {true, false}) {
      Map<InetSocketAddress, Target> pending =
          bySource(targets.stream().filter(target -> target.ipv4() == ipv4).toList(), vips);
      if (!pending.isEmpty()) {
        probe(pending, ipv4, attempts, results);
      }
    }
    return results;
  }

  /** Gives each target its own source port, because all servers reply from the same VIP. */
  private static Map<InetSocketAddress, Target> bySource(
      Collection<Target> targets, Set<InetAddress> vips) {
    Map<InetSocketAddress, Target> all = new HashMap<>();
    int offset = ThreadLocalRandom.current().nextInt(SOURCE_PORTS);
    try (var netlink = RtnetlinkClient.open()) {
      var routes = new VrfRouteLookup(netlink);
      var sources = new ProbeSourceSelector(netlink.addresses(), vips);
      for (Target target : targets) {
        Route route = LinkFaultProbe.route(routes, target.server());
        InetAddress source =
            route == null || !route.forwards()
                ? null
                : sources.choose(route.preferredSource(), route.outInterface(), target.server());
        if (source != null) {
          all.put(
              new InetSocketAddress(source, FIRST_SOURCE_PORT + offset++ % SOURCE_PORTS), target);
        }
      }
    }
    return all;
  }

  private static void probe(
      Map<InetSocketAddress, Target> pending,
      boolean ipv4,
      int attempts,
      Map<Target, Direct> results)
      throws IOException {
    try (var arena = Arena.ofConfined();
        var socket = PacketSocket.listen(0, ProbePackets.etherType(ipv4))) {
      MemorySegment buffer = arena.allocate(2048, 8);
      MemorySegment frame = buffer.asSlice(ETHERNET_BYTES);
      for (int attempt = 0; attempt < attempts && !pending.isEmpty(); attempt++) {
        for (var probe : pending.entrySet()) {
          send(
              probe.getValue(),
              probe.getKey(),
              FailingServerProbe.SYN_SEQUENCE,
              DirectRoutingSynProbe.SYN);
        }
        ReplyPoller.poll(
            TIMEOUT_NANOS,
            () -> !pending.isEmpty(),
            () -> {
              int length = socket.receive(frame);
              if (length <= 0) {
                return false;
              }
              onReply(DirectRoutingSynProbe.read(frame, length, ipv4), pending, results);
              // A device such as WireGuard's delivers the packet without an Ethernet header.
              onReply(
                  DirectRoutingSynProbe.read(buffer, ETHERNET_BYTES + length, ipv4),
                  pending,
                  results);
              return true;
            });
      }
    }
    pending.values().forEach(target -> results.put(target, Direct.SILENT));
  }

  private static void onReply(
      DirectRoutingSynProbe.@Nullable Segment reply,
      Map<InetSocketAddress, Target> pending,
      Map<Target, Direct> results)
      throws IOException {
    if (reply == null) {
      return;
    }
    var source = new InetSocketAddress(reply.to(), reply.toPort());
    Target target = pending.get(source);
    if (target == null
        || !target.service().equals(new InetSocketAddress(reply.from(), reply.port()))) {
      return;
    }
    pending.remove(source);
    boolean accepted = (reply.flags() & DirectRoutingSynProbe.SYN) != 0;
    results.put(target, accepted ? Direct.ANSWERS : Direct.REFUSES);
    if (accepted) {
      send(target, source, FailingServerProbe.SYN_SEQUENCE + 1, DirectRoutingSynProbe.RST);
    }
  }

  private static void send(Target target, InetSocketAddress source, int sequence, int flags)
      throws IOException {
    byte[] payload = payload(target, source, sequence, flags);
    if (target.tunnel().type() == Tunnel.Type.GUE) {
      try (var channel = DatagramChannel.open()) {
        channel.bind(new InetSocketAddress(source.getAddress(), 0));
        channel.send(
            ByteBuffer.wrap(payload),
            new InetSocketAddress(target.server(), target.tunnel().port()));
      }
      return;
    }
    int protocol = target.tunnel().type() == Tunnel.Type.GRE ? PROTOCOL_GRE : innerProtocol(target);
    try (var arena = Arena.ofConfined();
        var socket = RawIpSocket.open(RawIpSocket.Family.of(target.server()), protocol)) {
      socket.bind(source.getAddress());
      int _ = socket.send(arena.allocateFrom(JAVA_BYTE, payload), payload.length, target.server());
    }
  }

  /**
   * Builds the payload of the outer packet: the tunnel's own header, if it has one, followed by the
   * inner IP and TCP headers.
   */
  static byte[] payload(Target target, InetSocketAddress source, int sequence, int flags) {
    byte[] packet =
        DirectRoutingSynProbe.packet(source, target.service(), INNER_TTL, sequence, flags);
    Tunnel tunnel = target.tunnel();
    boolean greChecksum =
        tunnel.type() == Tunnel.Type.GRE && tunnel.checksum() != Tunnel.Checksum.NONE;
    ByteBuffer out = ByteBuffer.allocate(MAX_HEADER_BYTES + packet.length);
    switch (tunnel.type()) {
      case IPIP -> {}
      case GUE -> out.putShort((short) innerProtocol(target)).putShort((short) 0);
      case GRE -> {
        out.putShort((short) (greChecksum ? GRE_HAS_CHECKSUM : 0));
        out.putShort((short) ProbePackets.etherType(target.ipv4()));
      }
    }
    if (greChecksum) {
      out.putInt(0);
    }
    out.put(packet);
    byte[] payload = Arrays.copyOf(out.array(), out.position());
    return greChecksum ? ProbePackets.setChecksum(payload, 4, 0) : payload; // RFC 2784, 2.5
  }

  private static int innerProtocol(Target target) {
    return target.ipv4() ? PROTOCOL_IPV4 : PROTOCOL_IPV6;
  }
}

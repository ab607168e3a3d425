package dev.sluice.linux.socket;

import dev.sluice.linux.Errno;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * A forged TCP ACK that provokes a segment from the peer of an idle connection, much like a
 * keepalive probe. The peer responds to a segment outside its window with an ACK (RFC 9293
 * 3.10.7.4). That ACK carries the sequence numbers that a valid reset needs, which the director
 * does not otherwise know.
 *
 * <p>The data planes send probes, for example to the idle clients of a server that is gone. Sending
 * uses a raw socket on the calling thread, and is best effort.
 *
 * @param local the address and port that the peer is connected to, which is the probe's source
 * @param peer the probe's destination
 */
public record TcpAckProbe(InetSocketAddress local, InetSocketAddress peer) {
  private static final System.Logger LOG = System.getLogger(TcpAckProbe.class.getName());
  private static final int ACK = 0x10;
  private static final int WINDOW = 0xffff;
  private static final int TTL = 64;
  private static final int MAX_FRAME_BYTES = 128;

  /** Sends each probe once. Probes whose source address is not on this host are skipped. */
  public static void send(List<TcpAckProbe> probes) {
    var _ = send(probes, false);
  }

  /**
   * Like {@link #send(List)}, but a probe that the firewall's output chain drops is sent again as a
   * frame to its next hop, if that is resolved. Such a frame also escapes IPsec policies.
   */
  public static void sendDespiteFirewall(List<TcpAckProbe> probes) {
    List<TcpAckProbe> dropped = send(probes, false);
    if (dropped.isEmpty()) {
      return;
    }
    try (var netlink = RtnetlinkClient.open();
        var socket = PacketSocket.open();
        Arena arena = Arena.ofConfined()) {
      MemorySegment frame = arena.allocate(MAX_FRAME_BYTES);
      for (TcpAckProbe probe : dropped) {
        netlink
            .routeTo(probe.peer.getAddress())
            .ifPresent(route -> probe.sendAsFrame(route, netlink, socket, frame));
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "idle connections were not probed", e);
    }
  }

  private void sendAsFrame(
      Route route, RtnetlinkClient netlink, PacketSocket socket, MemorySegment frame) {
    InetAddress hop = Objects.requireNonNullElse(route.gateway(), peer.getAddress());
    MacAddress from = netlink.link(route.outInterface()).map(Link::mac).orElse(null);
    MacAddress to = netlink.neighbour(route.outInterface(), hop).map(Neighbour::mac).orElse(null);
    if (from != null && to != null) {
      byte[] packet =
          ProbePackets.ip(local.getAddress(), peer.getAddress(), TTL, ProbePackets.TCP, segment());
      int _ = socket.send(route.outInterface(), frame, ProbePackets.frame(from, to, packet, frame));
    }
  }

  private byte[] segment() {
    return ProbePackets.tcp(local, peer, 0, ACK, WINDOW);
  }

  /**
   * Sends each probe once, even if its source address is not local, as for a client whose packets
   * this host forwards.
   */
  public static void sendTransparently(List<TcpAckProbe> probes) {
    var _ = send(probes, true);
  }

  /** Returns the probes that the firewall has dropped. */
  private static List<TcpAckProbe> send(List<TcpAckProbe> probes, boolean transparent) {
    var dropped = new ArrayList<TcpAckProbe>();
    probes.stream()
        .collect(Collectors.groupingBy(probe -> probe.local.getAddress()))
        .forEach((from, group) -> send(from, group, transparent, dropped));
    return dropped;
  }

  private static void send(
      InetAddress from, List<TcpAckProbe> probes, boolean transparent, List<TcpAckProbe> dropped) {
    try (var socket = RawIpSocket.open(RawIpSocket.Family.of(from), ProbePackets.TCP);
        Arena arena = Arena.ofConfined()) {
      if (transparent) {
        socket.setTransparent(true);
      }
      socket.bind(from);
      MemorySegment packet = arena.allocate(ProbePackets.TCP_BYTES);
      for (TcpAckProbe probe : probes) {
        byte[] segment = probe.segment();
        packet.copyFrom(MemorySegment.ofArray(segment));
        if (socket.send(packet, segment.length, probe.peer.getAddress()) == -Errno.EPERM) {
          dropped.add(probe);
        }
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "idle connections were not probed", e);
    }
  }
}

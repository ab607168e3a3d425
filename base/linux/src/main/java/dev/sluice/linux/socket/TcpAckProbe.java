package dev.sluice.linux.socket;

import dev.sluice.linux.SyscallException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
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

  /** Sends each probe once. Probes whose source address is not on this host are skipped. */
  public static void send(List<TcpAckProbe> probes) {
    send(probes, false);
  }

  /**
   * Sends each probe once, even if its source address is not local, as for a client whose packets
   * this host forwards.
   */
  public static void sendTransparently(List<TcpAckProbe> probes) {
    send(probes, true);
  }

  private static void send(List<TcpAckProbe> probes, boolean transparent) {
    probes.stream()
        .collect(Collectors.groupingBy(probe -> probe.local.getAddress()))
        .forEach((from, group) -> send(from, group, transparent));
  }

  private static void send(InetAddress from, List<TcpAckProbe> probes, boolean transparent) {
    try (var socket = RawIpSocket.open(RawIpSocket.Family.of(from), ProbePackets.TCP);
        Arena arena = Arena.ofConfined()) {
      if (transparent) {
        socket.setTransparent(true);
      }
      socket.bind(from);
      MemorySegment packet = arena.allocate(ProbePackets.TCP_BYTES);
      for (TcpAckProbe probe : probes) {
        byte[] segment = ProbePackets.tcp(probe.local, probe.peer, 0, ACK, WINDOW);
        packet.copyFrom(MemorySegment.ofArray(segment));
        int _ = socket.send(packet, segment.length, probe.peer.getAddress());
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "idle connections were not probed", e);
    }
  }
}

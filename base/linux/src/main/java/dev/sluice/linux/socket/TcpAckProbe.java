package dev.sluice.linux.socket;

import dev.sluice.linux.SyscallException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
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
  private static final int TCP = 6;
  private static final int HEADER_BYTES = 20;
  private static final int CHECKSUM_AT = 16;
  private static final int ACK = 0x10;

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
    try (var socket = RawIpSocket.open(RawIpSocket.Family.of(from), TCP);
        Arena arena = Arena.ofConfined()) {
      if (transparent) {
        socket.setTransparent(true);
      }
      socket.bind(from);
      MemorySegment packet = arena.allocate(HEADER_BYTES);
      for (TcpAckProbe probe : probes) {
        packet.copyFrom(MemorySegment.ofArray(probe.segment()));
        int _ = socket.send(packet, HEADER_BYTES, probe.peer.getAddress());
      }
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "idle connections were not probed", e);
    }
  }

  private byte[] segment() {
    ByteBuffer header =
        ByteBuffer.allocate(HEADER_BYTES)
            .putShort((short) local.getPort())
            .putShort((short) peer.getPort())
            .putLong(0) // sequence and acknowledgment number
            .put((byte) ((HEADER_BYTES / 4) << 4))
            .put((byte) ACK)
            .putShort((short) -1);
    int sum =
        TCP
            + HEADER_BYTES
            + sum(local.getAddress().getAddress())
            + sum(peer.getAddress().getAddress())
            + sum(header.array());
    sum = (sum & 0xffff) + (sum >>> 16);
    return header.putShort(CHECKSUM_AT, (short) ~(sum + (sum >>> 16))).array();
  }

  private static int sum(byte[] bytes) {
    int sum = 0;
    for (int i = 0; i < bytes.length; i += 2) {
      sum += (bytes[i] & 0xff) << 8 | (bytes[i + 1] & 0xff);
    }
    return sum;
  }
}

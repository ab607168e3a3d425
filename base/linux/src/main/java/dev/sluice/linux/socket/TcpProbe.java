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
 * Makes the peer of an idle TCP connection speak. It answers a segment outside its window with an
 * ACK (RFC 9293 3.10.7.4), which carries the numbers that a reset needs; nobody else here knows
 * them.
 *
 * @param local the address and port that the peer is connected to
 */
public record TcpProbe(InetSocketAddress local, InetSocketAddress peer) {
  private static final System.Logger LOG = System.getLogger(TcpProbe.class.getName());
  private static final int TCP = 6;
  private static final int HEADER_BYTES = 20;
  private static final int CHECKSUM_AT = 16;
  private static final int ACK = 0x10;

  /** Sends each probe once, as far as that is possible: none from an address that is not here. */
  public static void send(List<TcpProbe> probes) {
    send(probes, false);
  }

  /**
   * Sends each probe once, also from the address of a client whose packets this machine forwards.
   */
  public static void sendTransparently(List<TcpProbe> probes) {
    send(probes, true);
  }

  private static void send(List<TcpProbe> probes, boolean transparent) {
    probes.stream()
        .collect(Collectors.groupingBy(probe -> probe.local.getAddress()))
        .forEach((from, group) -> send(from, group, transparent));
  }

  private static void send(InetAddress from, List<TcpProbe> probes, boolean transparent) {
    try (var socket = RawIpSocket.open(RawIpSocket.Family.of(from), TCP);
        Arena arena = Arena.ofConfined()) {
      if (transparent) {
        socket.setTransparent(true);
      }
      socket.bind(from);
      MemorySegment packet = arena.allocate(HEADER_BYTES);
      for (TcpProbe probe : probes) {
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

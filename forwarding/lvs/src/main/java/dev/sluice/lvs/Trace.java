package dev.sluice.lvs;

import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The plane's verdicts on traced packets.
 *
 * @param last the number of the newest one, to go on from
 * @param missed packets that were overwritten before they were read; while several filters are in
 *     use, those of the others count, too
 */
public record Trace(int last, List<Packet> packets, int missed) {
  public Trace {
    packets = List.copyOf(packets);
  }

  /**
   * Which packets: one of their ends has this address, and one of them this port.
   *
   * @param host null: any
   * @param port 0: any
   * @param frames whether the bytes of the packets are wanted, too
   */
  public record Filter(ServiceTable.@Nullable Prefix host, int port, boolean frames) {

    /** Whether it lets a packet through. */
    public boolean matches(Packet p) {
      return (host == null || host.contains(p.source) || host.contains(p.destination))
          && (port == 0 || port == p.sourcePort || port == p.destinationPort);
    }
  }

  /**
   * A packet.
   *
   * @param protocol IP's number
   * @param bytes of the datagram
   * @param ifindex where it came in
   * @param verdict as in the plane's status
   * @param service null: it belongs to none
   * @param real the server it went to, or came from; null: none
   * @param nanos when its verdict was final, by {@link System#nanoTime}
   * @param frame null: it was not asked for
   */
  public record Packet(
      InetAddress source,
      int sourcePort,
      InetAddress destination,
      int destinationPort,
      int protocol,
      int bytes,
      int ifindex,
      String verdict,
      VirtualServer.@Nullable Key service,
      ServiceTable.@Nullable RealKey real,
      long nanos,
      @Nullable Frame frame) {}

  /**
   * An Ethernet frame as it arrived.
   *
   * @param bytes read-only; of a long frame only the beginning
   * @param length of the whole frame
   */
  public record Frame(ByteBuffer bytes, int length) {}
}

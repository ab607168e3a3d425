package dev.sluice.lvs;

import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of traced packets, each with its verdict, which says what the data plane did with the
 * packet. A client that traces packets ({@code sluice trace}) polls {@link InspectablePlane#trace}
 * for these batches.
 *
 * @param lastSequence the sequence number of the newest packet, to be passed to the next call
 * @param missed the number of packets that were overwritten before they were read; while several
 *     filters are in use, this includes packets of the other filters
 */
public record PacketTraceBatch(int lastSequence, List<Packet> packets, int missed) {
  public PacketTraceBatch {
    packets = List.copyOf(packets);
  }

  /**
   * Selects the packets to trace. The address and the port may each match either the source or the
   * destination.
   *
   * @param host the network to match, or null for any address
   * @param port the port to match, or 0 for any port
   * @param frames whether to capture the packets' bytes too
   */
  public record Filter(ServiceTable.@Nullable Prefix host, int port, boolean frames) {

    /** Returns whether the packet passes this filter. */
    public boolean matches(Packet p) {
      return (host == null || host.contains(p.source) || host.contains(p.destination))
          && (port == 0 || port == p.sourcePort || port == p.destinationPort);
    }
  }

  /**
   * One traced packet.
   *
   * @param protocol the IP protocol number
   * @param bytes the length of the IP datagram
   * @param ifindex the index of the interface on which the packet arrived
   * @param verdict what the data plane did with the packet, named as in the data plane's status
   * @param service the packet's service, or null if it belongs to none
   * @param real the server to which the packet went or from which it came, or null if there is none
   * @param nanos when the verdict was final, on the clock of {@link System#nanoTime}
   * @param frame the captured bytes, or null if the filter did not request them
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
   * @param bytes the captured bytes, read-only; a long frame is truncated
   * @param length the original length of the frame
   */
  public record Frame(ByteBuffer bytes, int length) {}
}

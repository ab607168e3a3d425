package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.ConnectionAttemptCounts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes the frames of {@link SyncMessage.Traffic}, with which directors exchange
 * their counts of recent connection attempts. Writing is stateless; each {@link FrameReader} uses
 * one instance to collect the rows on the link's thread.
 */
final class ConnectionAttemptFrames {
  /** Frame type of {@link SyncMessage.TrafficOffer}, with an empty body. */
  static final int OFFER = 80;

  /** Frame type of {@link SyncMessage.TrafficRequest}, with an empty body. */
  static final int REQUEST = 81;

  /**
   * Frame type of one service's counts: protocol and the length of its address (8 bits each), port
   * (16 bits), firewall mark (32 bits), the address, and the counts (32 bits each).
   */
  static final int ROW = 82;

  /** Frame type that completes the preceding rows, with an empty body. */
  static final int END = 83;

  private static final int ROW_HEADER_BYTES = 8;

  private final Map<VirtualServer.Key, List<Integer>> rows = new HashMap<>();

  static void write(ConnectionAttemptCounts traffic, FrameWriter out) throws IOException {
    for (var row : traffic.services().entrySet()) {
      VirtualServer.Key service = row.getKey();
      byte[] address = service.address().getAddress();
      ByteBuffer frame =
          out.beginFrame(
                  ROW, ROW_HEADER_BYTES + address.length + row.getValue().size() * Integer.BYTES)
              .put((byte) service.protocol().number())
              .put((byte) address.length)
              .putShort((short) service.port())
              .putInt((int) service.mark())
              .put(address);
      row.getValue().forEach(frame::putInt);
    }
    out.beginFrame(END, 0);
  }

  /** Reads a row. A row whose protocol or address family only a later release knows is skipped. */
  void read(ByteBuffer body) throws ProtocolException {
    Protocol protocol =
        FrameReader.decodeProtocol(
            FrameReader.requireBytes(ROW, body, ROW_HEADER_BYTES).get() & 0xff);
    int addressBytes = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    long mark = body.getInt() & 0xffff_ffffL;
    InetAddress address =
        FrameReader.readAddress(FrameReader.requireBytes(ROW, body, addressBytes), addressBytes);
    if (protocol == null
        || address == null
        || rows.size() == ConnectionAttemptCounts.MAX_SERVICES) {
      return;
    }
    List<Integer> counts = new ArrayList<>();
    while (body.remaining() >= Integer.BYTES
        && counts.size() < ConnectionAttemptCounts.MAX_COUNTS) {
      counts.add(Math.max(0, body.getInt()));
    }
    rows.put(
        // A firewall mark service has no address of its own. The address's length gives its IP
        // version.
        mark == 0
            ? new VirtualServer.Key(address, port, protocol)
            : VirtualServer.Key.ofMark(mark, addressBytes == 16 ? 6 : 4),
        List.copyOf(counts));
  }

  /** Returns a message with the rows read since the last call, and clears them. */
  SyncMessage.Traffic build() {
    var traffic = new ConnectionAttemptCounts(rows);
    rows.clear();
    return new SyncMessage.Traffic(traffic);
  }
}

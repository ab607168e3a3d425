package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.TrafficCounts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Writes and reads the frames of {@link Message.Traffic}. */
final class TrafficFrames {
  /** Empty: {@link Message.OffersTraffic}. */
  static final int OFFER = 80;

  /** Empty: {@link Message.WantTraffic}. */
  static final int WANT = 81;

  /**
   * A service: protocol and the length of its address (8 bits each), port (16 bits), mark (32
   * bits), its address, and its counts (32 bits each).
   */
  static final int ROW = 82;

  /** Empty: it completes the rows before it. */
  static final int END = 83;

  private static final int HEAD = 8;

  private final Map<VirtualServer.Key, List<Integer>> rows = new HashMap<>();

  static void write(TrafficCounts traffic, FrameWriter out) throws IOException {
    for (var row : traffic.services().entrySet()) {
      VirtualServer.Key service = row.getKey();
      byte[] address = service.address().getAddress();
      ByteBuffer frame =
          out.begin(ROW, HEAD + address.length + row.getValue().size() * Integer.BYTES)
              .put((byte) service.protocol().number())
              .put((byte) address.length)
              .putShort((short) service.port())
              .putInt((int) service.mark())
              .put(address);
      row.getValue().forEach(frame::putInt);
    }
    out.begin(END, 0);
  }

  /** Reads a row; one with a protocol or an address of a later version is skipped. */
  void read(ByteBuffer body) throws ProtocolException {
    Protocol protocol = FrameReader.protocol(FrameReader.need(ROW, body, HEAD).get() & 0xff);
    int addressBytes = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    long mark = body.getInt() & 0xffff_ffffL;
    InetAddress address =
        FrameReader.address(FrameReader.need(ROW, body, addressBytes), addressBytes);
    if (protocol == null || address == null || rows.size() == TrafficCounts.MAX_SERVICES) {
      return;
    }
    List<Integer> counts = new ArrayList<>();
    while (body.remaining() >= Integer.BYTES && counts.size() < TrafficCounts.MAX_COUNTS) {
      counts.add(Math.max(0, body.getInt()));
    }
    rows.put(
        mark == 0
            ? new VirtualServer.Key(address, port, protocol)
            : VirtualServer.Key.ofMark(mark, addressBytes == 16 ? 6 : 4),
        List.copyOf(counts));
  }

  /** Returns the rows since the last call. */
  Message.Traffic complete() {
    var traffic = new TrafficCounts(rows);
    rows.clear();
    return new Message.Traffic(traffic);
  }
}

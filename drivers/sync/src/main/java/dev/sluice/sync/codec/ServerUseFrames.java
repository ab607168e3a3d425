package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.ServerUse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes and reads the frames of a {@link ServerUse}. */
final class ServerUseFrames {
  /** Empty: the director reports its use of servers. It belongs to the next {@code DIRECTOR}. */
  static final int BEGIN = 40;

  /**
   * A row: flags, admission, traffic, protocol and the lengths of two addresses (8 bits each), two
   * ports (16 bits each), mark and connections (32 bits each), the service's address, the server's.
   */
  static final int ROW = 41;

  private static final int HEAD = 18;
  private static final int ASKS = 1;
  private static final int SERVES = 2;
  private static final List<ServerUse.Admission> ADMISSIONS = List.of(ServerUse.Admission.values());
  private static final List<ServerUse.Traffic> TRAFFIC = List.of(ServerUse.Traffic.values());

  /** Null: the director has not said that it reports. */
  private @Nullable List<ServerUse.Row> rows;

  static void write(@Nullable ServerUse use, FrameWriter out) throws IOException {
    if (use == null) {
      return;
    }
    out.begin(BEGIN, 0);
    for (ServerUse.Row row : use.rows().subList(0, Math.min(use.rows().size(), ServerUse.MOST))) {
      VirtualServer.Key service = row.id().service();
      byte[] address = service.address().getAddress();
      byte[] server = row.id().server().address().getAddress();
      out.begin(ROW, HEAD + address.length + server.length)
          .put((byte) ((row.asks() ? ASKS : 0) | (row.serves() ? SERVES : 0)))
          .put((byte) ADMISSIONS.indexOf(row.admission()))
          .put((byte) TRAFFIC.indexOf(row.traffic()))
          .put((byte) service.protocol().number())
          .put((byte) address.length)
          .put((byte) server.length)
          .putShort((short) service.port())
          .putShort((short) row.id().server().port())
          .putInt((int) service.mark())
          .putInt(row.connections())
          .put(address)
          .put(server);
    }
  }

  /** Reads a frame; a row with values of a later version is skipped. */
  void read(int type, ByteBuffer body) throws ProtocolException {
    if (type == BEGIN) {
      rows = new ArrayList<>();
      return;
    }
    if (rows == null) {
      throw new ProtocolException("it reported on its servers out of sequence");
    }
    int flags = FrameReader.need(ROW, body, HEAD).get();
    int admission = body.get() & 0xff;
    int traffic = body.get() & 0xff;
    Protocol protocol = FrameReader.protocol(body.get() & 0xff);
    int addressBytes = body.get() & 0xff;
    int serverBytes = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    int serverPort = body.getShort() & 0xffff;
    long mark = body.getInt() & 0xffff_ffffL;
    int connections = Math.max(0, body.getInt());
    InetAddress address =
        FrameReader.address(FrameReader.need(ROW, body, addressBytes + serverBytes), addressBytes);
    InetAddress server = FrameReader.address(body, serverBytes);
    if (protocol == null
        || address == null
        || server == null
        || admission >= ADMISSIONS.size()
        || traffic >= TRAFFIC.size()
        || rows.size() == ServerUse.MOST) {
      return;
    }
    VirtualServer.Key service =
        mark == 0
            ? new VirtualServer.Key(address, port, protocol)
            : VirtualServer.Key.ofMark(mark, addressBytes == 16 ? 6 : 4);
    rows.add(
        new ServerUse.Row(
            new ServerUse.ServerId(service, new RealKey(server, serverPort)),
            (flags & ASKS) != 0,
            (flags & SERVES) != 0,
            ADMISSIONS.get(admission),
            TRAFFIC.get(traffic),
            connections));
  }

  /** What was read; null: the director is of a version that cannot tell. */
  @Nullable ServerUse complete() {
    return rows == null ? null : new ServerUse(rows);
  }
}

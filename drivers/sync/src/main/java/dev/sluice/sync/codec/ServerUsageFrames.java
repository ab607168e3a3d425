package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DrainedServerUsage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the frames of a {@link DrainedServerUsage}, in which a director reports the
 * remaining traffic of drained servers. Writing is stateless; a {@link DirectorSummaryReader} uses
 * one instance to collect the rows of one summary on the link's thread.
 */
final class ServerUsageFrames {
  /**
   * Frame type that starts the report, with an empty body. The report is part of the director's
   * summary, whose {@code DIRECTOR} frame follows.
   */
  static final int BEGIN = 40;

  /**
   * Frame type of one row, which describes one server: flags, admission (whether the server gets
   * new clients), traffic, protocol and the lengths of two addresses (8 bits each), two ports (16
   * bits each), firewall mark and connection count (32 bits each), the service's address, and the
   * server's address.
   */
  static final int ROW = 41;

  private static final int ROW_HEADER_BYTES = 18;
  private static final int REQUESTS_REPORT = 1;
  private static final int SERVES_CLIENTS = 2;
  private static final List<DrainedServerUsage.Admission> ADMISSIONS =
      List.of(DrainedServerUsage.Admission.values());
  private static final List<DrainedServerUsage.Traffic> TRAFFIC =
      List.of(DrainedServerUsage.Traffic.values());

  /** The rows read so far; null until the {@link #BEGIN} frame has arrived. */
  private @Nullable List<DrainedServerUsage.Row> rows;

  static void write(@Nullable DrainedServerUsage usage, FrameWriter out) throws IOException {
    if (usage == null) {
      return;
    }
    out.beginFrame(BEGIN, 0);
    for (DrainedServerUsage.Row row :
        usage.rows().subList(0, Math.min(usage.rows().size(), DrainedServerUsage.MAX_ROWS))) {
      VirtualServer.Key service = row.id().service();
      byte[] address = service.address().getAddress();
      byte[] server = row.id().server().address().getAddress();
      out.beginFrame(ROW, ROW_HEADER_BYTES + address.length + server.length)
          .put(
              (byte)
                  ((row.requestsReport() ? REQUESTS_REPORT : 0)
                      | (row.servesClients() ? SERVES_CLIENTS : 0)))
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

  /** Reads a frame. A row with values that only a later release knows is skipped. */
  void read(int type, ByteBuffer body) throws ProtocolException {
    if (type == BEGIN) {
      rows = new ArrayList<>();
      return;
    }
    if (rows == null) {
      throw new ProtocolException("it reported on its servers out of sequence");
    }
    int flags = FrameReader.requireBytes(ROW, body, ROW_HEADER_BYTES).get();
    int admission = body.get() & 0xff;
    int traffic = body.get() & 0xff;
    Protocol protocol = FrameReader.decodeProtocol(body.get() & 0xff);
    int addressBytes = body.get() & 0xff;
    int serverBytes = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    int serverPort = body.getShort() & 0xffff;
    long mark = body.getInt() & 0xffff_ffffL;
    int connections = Math.max(0, body.getInt());
    InetAddress address =
        FrameReader.readAddress(
            FrameReader.requireBytes(ROW, body, addressBytes + serverBytes), addressBytes);
    InetAddress server = FrameReader.readAddress(body, serverBytes);
    if (protocol == null
        || address == null
        || server == null
        || admission >= ADMISSIONS.size()
        || traffic >= TRAFFIC.size()
        || rows.size() == DrainedServerUsage.MAX_ROWS) {
      return;
    }
    VirtualServer.Key service =
        mark == 0
            ? new VirtualServer.Key(address, port, protocol)
            : VirtualServer.Key.ofMark(mark, addressBytes == 16 ? 6 : 4);
    rows.add(
        new DrainedServerUsage.Row(
            new DrainedServerUsage.ServerId(service, new RealKey(server, serverPort)),
            (flags & REQUESTS_REPORT) != 0,
            (flags & SERVES_CLIENTS) != 0,
            ADMISSIONS.get(admission),
            TRAFFIC.get(traffic),
            connections));
  }

  /** Returns the decoded report, or null if the peer's release sends none. */
  @Nullable DrainedServerUsage build() {
    return rows == null ? null : new DrainedServerUsage(rows);
  }
}

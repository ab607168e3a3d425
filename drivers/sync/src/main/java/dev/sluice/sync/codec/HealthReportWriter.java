package dev.sluice.sync.codec;

import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.DirectorHealthReport.Server;
import dev.sluice.sync.DirectorHealthReport.Service;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Encodes a director's health report ({@link DirectorHealthReport}) as frames of the sync protocol.
 * Before a director moves VIPs, it requests its peers' reports to learn which services and servers
 * they can serve. The frames are, in order:
 *
 * <ol>
 *   <li>a header with the counts;
 *   <li>the VIPs that have a service which this director cannot forward;
 *   <li>the IDs of the peers' requests to which this report responds;
 *   <li>each service, followed by its servers.
 * </ol>
 *
 * <p>{@link FrameWriter} calls this class when it writes the director's summary, the state that a
 * director publishes to its peers. {@link HealthReportReader} decodes the frames.
 */
final class HealthReportWriter {
  /**
   * The number of IPv6 servers that fit into the space that {@link FrameWriter} reserves for a
   * frame.
   */
  private static final int SERVERS_PER_FRAME = 40;

  private HealthReportWriter() {}

  /**
   * Writes the whole report, or nothing if it exceeds the protocol's limits. A peer would mistake a
   * partial report for a complete one, so it is safer to appear as a director that sends no report.
   */
  static void write(DirectorHealthReport health, FrameWriter out) throws IOException {
    long serverCount = health.services().stream().mapToLong(s -> s.servers().size()).sum();
    if (health.unforwarded().size() > FrameFormat.MAX_SERVICES
        || health.answeredRequestIds().size() > FrameFormat.MAX_ANSWERED_REQUESTS
        || health.services().size() > FrameFormat.MAX_SERVICES
        || serverCount > FrameFormat.MAX_SERVICE_SERVERS) {
      return;
    }
    out.beginFrame(FrameFormat.HEALTH, FrameFormat.HEALTH_BYTES)
        .putLong(health.requestId())
        .putInt(health.unforwarded().size())
        .putInt(health.answeredRequestIds().size())
        .putInt(health.services().size())
        .putInt((int) serverCount);
    for (InetAddress address : health.unforwarded()) {
      byte[] bytes = address.getAddress();
      out.beginFrame(FrameFormat.UNFORWARDED, bytes.length).put(bytes);
    }
    for (long requestId : health.answeredRequestIds()) {
      out.beginFrame(FrameFormat.ANSWERED_REQUEST, Long.BYTES).putLong(requestId);
    }
    for (Service service : health.services()) {
      writeService(service, out);
    }
  }

  /**
   * Writes a service and its servers. The flag FORWARDED says that the data plane forwards the
   * service, QUORUM that enough of its servers are healthy, and UNROUTED that its replies have no
   * working default route.
   */
  private static void writeService(Service service, FrameWriter out) throws IOException {
    byte[] address = service.key().address().getAddress();
    int flags =
        (service.forwarded() ? FrameFormat.FORWARDED : 0)
            | (service.quorum() ? FrameFormat.QUORUM : 0)
            | (service.unrouted() ? FrameFormat.UNROUTED : 0);
    out.beginFrame(FrameFormat.SERVICE, FrameFormat.SERVICE_HEADER_BYTES + address.length)
        .put((byte) flags)
        .put((byte) service.key().protocol().number())
        .put((byte) address.length)
        .putShort((short) service.key().port())
        .putInt((int) service.key().mark())
        .put(address);
    List<Server> all = service.servers();
    for (int from = 0; from < all.size(); from += SERVERS_PER_FRAME) {
      writeServers(all.subList(from, Math.min(all.size(), from + SERVERS_PER_FRAME)), out);
    }
  }

  /**
   * Writes one frame of servers. The flag BUSY says that a server has established connections,
   * PRESUMED that it counts as up only because its first checks have no result yet, and SCHEDULED
   * that it gets new clients. CHECKS_DIFFER says that the result of its health checks is the
   * opposite of UP, as can happen during a drain and right after it.
   */
  private static void writeServers(List<Server> servers, FrameWriter out) throws IOException {
    int length = 0;
    for (Server server : servers) {
      length +=
          FrameFormat.SERVICE_SERVER_HEADER_BYTES + server.key().address().getAddress().length;
    }
    ByteBuffer frame = out.beginFrame(FrameFormat.SERVICE_SERVERS, length);
    for (Server server : servers) {
      byte[] address = server.key().address().getAddress();
      int flags =
          (server.up() ? FrameFormat.UP : 0)
              | (server.busy() ? FrameFormat.BUSY : 0)
              | (server.presumed() ? FrameFormat.PRESUMED : 0)
              | (server.scheduled() ? FrameFormat.SCHEDULED : 0)
              | (server.alive() != server.up() ? FrameFormat.CHECKS_DIFFER : 0);
      frame
          .put((byte) flags)
          .put((byte) address.length)
          .putShort((short) server.key().port())
          .put(address);
    }
  }
}

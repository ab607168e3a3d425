package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.DirectorHealthReport.Server;
import dev.sluice.sync.DirectorHealthReport.Service;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a peer's health report ({@link DirectorHealthReport}), which lists the services and
 * servers that the peer can serve, from its frames. A {@link DirectorSummaryReader} creates one
 * instance per report, on the link's thread.
 *
 * <p>The first frame declares how many items follow. The counts bound the memory that is used, and
 * show whether the report is complete. Address families and protocols that only a later release
 * knows are skipped.
 */
final class HealthReportReader {
  private final long requestId;
  private final ExpectedCount expectedAddresses;
  private final ExpectedCount expectedRequestIds;
  private final ExpectedCount expectedServices;
  private final ExpectedCount expectedServers;
  private final Set<InetAddress> unforwarded = new LinkedHashSet<>();
  private final Set<Long> answeredRequestIds = new LinkedHashSet<>();
  private final List<Service> services = new ArrayList<>();

  /**
   * The service whose servers are being read. It is null if there is none, or if the service is
   * being skipped.
   */
  private VirtualServer.@Nullable Key currentService;

  private int flags;
  private final List<Server> servers = new ArrayList<>();

  /** Counts down the items of one kind that the first frame has declared. */
  private static final class ExpectedCount {
    private final String kind;
    private int remaining;

    ExpectedCount(String kind, int count, int max) throws ProtocolException {
      if (count < 0 || count > max) {
        throw new ProtocolException("it reports " + Integer.toUnsignedString(count) + " " + kind);
      }
      this.kind = kind;
      this.remaining = count;
    }

    void countOne() throws ProtocolException {
      if (remaining-- == 0) {
        throw new ProtocolException("it sent more " + kind + " than it had announced");
      }
    }

    void requireAll() throws ProtocolException {
      if (remaining > 0) {
        throw new ProtocolException("it sent fewer " + kind + " than it had announced");
      }
    }
  }

  /** Starts a report from the body of its {@link FrameFormat#HEALTH} frame. */
  HealthReportReader(ByteBuffer body) throws ProtocolException {
    requestId =
        FrameReader.requireBytes(FrameFormat.HEALTH, body, FrameFormat.HEALTH_BYTES).getLong();
    expectedAddresses = new ExpectedCount("addresses", body.getInt(), FrameFormat.MAX_SERVICES);
    expectedRequestIds =
        new ExpectedCount("answers", body.getInt(), FrameFormat.MAX_ANSWERED_REQUESTS);
    expectedServices = new ExpectedCount("services", body.getInt(), FrameFormat.MAX_SERVICES);
    expectedServers = new ExpectedCount("servers", body.getInt(), FrameFormat.MAX_SERVICE_SERVERS);
  }

  /** Reads a VIP that has a service which the peer cannot forward. */
  void unforwarded(ByteBuffer body) throws ProtocolException {
    expectedAddresses.countOne();
    InetAddress address = FrameReader.readAddress(body, body.remaining());
    if (address != null) {
      unforwarded.add(address);
    }
  }

  void readAnsweredRequest(ByteBuffer body) throws ProtocolException {
    expectedRequestIds.countOne();
    answeredRequestIds.add(
        FrameReader.requireBytes(FrameFormat.ANSWERED_REQUEST, body, Long.BYTES).getLong());
  }

  void readService(ByteBuffer body) throws ProtocolException {
    expectedServices.countOne();
    finishService();
    flags =
        FrameReader.requireBytes(FrameFormat.SERVICE, body, FrameFormat.SERVICE_HEADER_BYTES).get();
    Protocol protocol = FrameReader.decodeProtocol(body.get() & 0xff);
    int length = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    long mark = body.getInt() & 0xffff_ffffL;
    InetAddress address =
        FrameReader.readAddress(
            FrameReader.requireBytes(FrameFormat.SERVICE, body, length), length);
    if (protocol != null && address != null) {
      currentService =
          mark == 0
              ? new VirtualServer.Key(address, port, protocol)
              : VirtualServer.Key.ofMark(mark, length == 16 ? 6 : 4);
    }
  }

  /**
   * Reads some servers of the current service. A server's health check result is encoded as whether
   * it differs from the flag {@code UP}.
   */
  void servers(ByteBuffer body) throws ProtocolException {
    int type = FrameFormat.SERVICE_SERVERS;
    while (body.hasRemaining()) {
      expectedServers.countOne();
      int serverFlags =
          FrameReader.requireBytes(type, body, FrameFormat.SERVICE_SERVER_HEADER_BYTES).get();
      int length = body.get() & 0xff;
      int port = body.getShort() & 0xffff;
      InetAddress address =
          FrameReader.readAddress(FrameReader.requireBytes(type, body, length), length);
      if (currentService != null && address != null) {
        servers.add(
            new Server(
                new RealKey(address, port),
                (serverFlags & FrameFormat.UP) != 0,
                (serverFlags & FrameFormat.BUSY) != 0,
                (serverFlags & FrameFormat.PRESUMED) != 0,
                (serverFlags & FrameFormat.SCHEDULED) != 0,
                ((serverFlags & FrameFormat.UP) != 0)
                    ^ ((serverFlags & FrameFormat.CHECKS_DIFFER) != 0)));
      }
    }
  }

  private void finishService() {
    if (currentService != null) {
      services.add(
          new Service(
              currentService,
              (flags & FrameFormat.FORWARDED) != 0,
              (flags & FrameFormat.QUORUM) != 0,
              servers,
              (flags & FrameFormat.UNROUTED) != 0));
    }
    currentService = null;
    servers.clear();
  }

  /**
   * Returns the assembled report.
   *
   * @throws ProtocolException if fewer items have arrived than were declared
   */
  DirectorHealthReport complete() throws ProtocolException {
    expectedAddresses.requireAll();
    expectedRequestIds.requireAll();
    expectedServices.requireAll();
    expectedServers.requireAll();
    finishService();
    return new DirectorHealthReport(unforwarded, requestId, answeredRequestIds, services);
  }
}

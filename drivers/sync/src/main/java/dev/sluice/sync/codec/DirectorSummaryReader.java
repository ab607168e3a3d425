package dev.sluice.sync.codec;

import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Impairment;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.HandoverNotice;
import dev.sluice.sync.PrimaryChoice;
import dev.sluice.sync.SharedChangeVersion;
import dev.sluice.sync.SharedChangesReport;
import dev.sluice.sync.SiteDrainCommands;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Assembles one {@link SyncMessage.Summary}, a peer's report of its own state, from the many frames
 * that carry it.
 *
 * <p>The optional parts arrive first, then the {@code DIRECTOR} frame, and then one {@code ROUTER}
 * frame for each VRRP instance. The last of these frames completes the summary. {@link FrameReader}
 * creates a new instance for each summary, on the link's thread.
 */
final class DirectorSummaryReader {
  final ServerUsageFrames serverUsage = new ServerUsageFrames();
  final DrainStatusFrames drainStatus = new DrainStatusFrames();
  final ClientArrivalFrames arrivals = new ClientArrivalFrames();
  private final Set<InetAddress> announced = new HashSet<>();
  private final List<DirectorSummary.MaglevSummary> tables = new ArrayList<>();
  private final Map<String, SiteDrainCommands.Command> siteCommands = new HashMap<>();
  final PathFrames paths = new PathFrames();
  private final List<PrimaryChoice> primaries = new ArrayList<>();
  private final List<ServerWithoutVip> serversWithoutVip = new ArrayList<>();
  private @Nullable String site;
  private @Nullable HandoverNotice handover;
  private @Nullable HealthReportReader health;
  private final PeerReportReader report = new PeerReportReader();
  private @Nullable SharedChangesReport changes;
  private boolean started;
  private int flags;
  private int expectedRouters;
  private String name = "";
  private final List<Router> routers = new ArrayList<>();
  private int receivedRouters;

  /**
   * Returns whether the {@code DIRECTOR} frame has arrived. Any optional part that follows belongs
   * to the next summary.
   */
  boolean hasStarted() {
    return started;
  }

  /** Reads an announced address. An address family that only a later release knows is skipped. */
  void announced(ByteBuffer body) throws ProtocolException {
    InetAddress address = FrameReader.readAddress(body, body.remaining());
    if (address != null && announced.size() < FrameFormat.MAX_ANNOUNCED) {
      announced.add(address);
    }
  }

  /** Reads the name of the director's site. */
  void site(ByteBuffer body) {
    site = FrameReader.readSanitizedLine(body, FrameFormat.MAX_NAME_CHARS);
  }

  /** Reads the reason why the director is moving VRRP instances. */
  void handover(ByteBuffer body) {
    handover = HandoverFrame.read(body);
  }

  /** Reads a drain or undrain command for a site. */
  void readSiteCommand(ByteBuffer body) {
    long millis = body.getLong();
    boolean drained = body.get() != 0;
    if (siteCommands.size() < SiteDrainCommands.MAX_SITES) {
      siteCommands.put(
          FrameReader.readSanitizedLine(body, FrameFormat.MAX_NAME_CHARS),
          new SiteDrainCommands.Command(drained, millis));
    }
  }

  /** Sets the version of the command that was read for the named site. */
  void setSiteCommandVersion(String name, SharedChangeVersion version) {
    siteCommands.computeIfPresent(
        name, (_, command) -> new SiteDrainCommands.Command(command.drained(), version));
  }

  /** Sets the director's replicated runtime overrides, which are null if its release has none. */
  void changes(@Nullable SharedChangesReport latest) {
    changes = latest;
  }

  /** Reads the {@code maglev} digests of one service. */
  void readMaglevDigest(ByteBuffer body) {
    long tableDigest = body.getLong();
    long configuredDigest = body.getLong();
    long liveDigest = body.getLong();
    int liveCount = body.getInt();
    int tableFlags = body.get();
    String service = FrameReader.readSanitizedLine(body, FrameFormat.MAX_NAME_CHARS);
    if (tables.size() < DirectorSummary.MAX_TABLES) {
      tables.add(
          new DirectorSummary.MaglevSummary(
              service,
              tableDigest,
              configuredDigest,
              liveDigest,
              liveCount,
              (tableFlags & FrameFormat.CHECKED) != 0,
              (tableFlags & FrameFormat.SUFFICIENT) != 0));
    }
  }

  /** Reads the primary of one service. */
  void readPrimary(ByteBuffer body) {
    boolean master = body.get() != 0;
    long sinceMillis = body.getLong();
    String[] words =
        FrameReader.readSanitizedLine(body, FrameFormat.MAX_REASON_CHARS).split(" ", 2);
    if (words.length == 2 && primaries.size() < FrameFormat.MAX_SERVICES) {
      primaries.add(new PrimaryChoice(words[1], words[0], master, sinceMillis));
    }
  }

  void readServerWithoutVip(ByteBuffer body) throws ProtocolException {
    ServerWithoutVip server = ServerWithoutVipFrame.read(body);
    if (server != null && serversWithoutVip.size() < FrameFormat.MAX_SERVICES) {
      serversWithoutVip.add(server);
    }
  }

  /** Reads a frame of the director's {@code PeerReport}. */
  void report(int type, ByteBuffer body) throws ProtocolException {
    report.read(type, body);
  }

  /** Reads a frame of the director's health report. */
  void health(int type, ByteBuffer body) throws ProtocolException {
    if (health == null && type == FrameFormat.HEALTH) {
      health = new HealthReportReader(body);
      return;
    }
    if (health == null || type == FrameFormat.HEALTH) {
      throw new ProtocolException("it reported on its services out of sequence");
    }
    switch (type) {
      case FrameFormat.UNFORWARDED -> health.unforwarded(body);
      case FrameFormat.ANSWERED_REQUEST -> health.readAnsweredRequest(body);
      case FrameFormat.SERVICE -> health.readService(body);
      default -> health.servers(body);
    }
  }

  /**
   * Stores the fields of the {@code DIRECTOR} frame.
   *
   * @param routerCount the number of VRRP instances that follow
   */
  void begin(int flags, int routerCount, String name) throws ProtocolException {
    if (routerCount > FrameFormat.MAX_ROUTERS) {
      throw new ProtocolException("it reports " + routerCount + " VRRP instances");
    }
    this.started = true;
    this.flags = flags;
    this.expectedRouters = routerCount;
    this.name = name;
  }

  /** Reads a VRRP instance. An instance in a state that only a later release knows is skipped. */
  void readRouter(ByteBuffer body) throws ProtocolException {
    if (receivedRouters == expectedRouters) {
      throw new ProtocolException("it reports more VRRP instances than it has");
    }
    receivedRouters++;
    int id = body.get() & 0xff;
    State state = FrameFormat.decodeState(body.get() & 0xff);
    int priority = body.get() & 0xff;
    int fullPriority = 0;
    boolean listsAllAddresses = false;
    Boolean onlyCopies = null;
    Impairment impairment = Impairment.NONE;
    List<InetAddress> addresses = new ArrayList<>();
    while (body.hasRemaining()) {
      int length = body.get() & 0xff;
      if (length > body.remaining()) {
        throw new ProtocolException("it sent an address that is cut off");
      }
      if (length == 0) {
        listsAllAddresses = true;
        continue;
      }
      if (length == 1) {
        fullPriority = body.get() & 0xff;
        continue;
      }
      if (length == 2) {
        // A value that only a later release knows counts as the worst one.
        List<Impairment> known = FrameFormat.IMPAIRMENTS;
        impairment = known.get(Math.min(body.getShort() & 0xffff, known.size() - 1));
        continue;
      }
      if (length == 3) {
        int routerFlags = body.getShort() << 8 | (body.get() & 0xff);
        onlyCopies = (routerFlags & FrameFormat.ONLY_COPIES) != 0;
        continue;
      }
      InetAddress address = FrameReader.readAddress(body, length);
      if (address != null) {
        addresses.add(address);
      }
    }
    if (state != null) {
      routers.add(
          new Router(
              id,
              state,
              priority,
              addresses,
              fullPriority,
              impairment,
              listsAllAddresses,
              onlyCopies));
    }
  }

  /** Returns the summary, or null if VRRP instances are still to come. */
  SyncMessage.@Nullable Summary buildIfComplete() throws ProtocolException {
    return receivedRouters < expectedRouters
        ? null
        : new SyncMessage.Summary(
            new DirectorSummary(
                name,
                (flags & FrameFormat.HANDING_OVER) != 0,
                (flags & FrameFormat.ASSISTING_HANDOVER) != 0,
                FrameFormat.SYNC_DAEMONS.get((flags >> FrameFormat.SYNC_DAEMON_SHIFT) & 3),
                routers,
                announced,
                (flags & FrameFormat.HAS_TABLES) == 0 ? null : tables,
                site,
                new SiteDrainCommands(siteCommands),
                health == null ? null : health.complete(),
                handover,
                serverUsage.build(),
                drainStatus.result(),
                report.build(),
                changes,
                arrivals.result(),
                primaries,
                serversWithoutVip,
                paths.result()));
  }
}

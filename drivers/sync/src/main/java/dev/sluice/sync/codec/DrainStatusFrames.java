package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.lvs.symptom.DeadTunnel;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.DrainStatus.BackupCause;
import dev.sluice.sync.DrainStatus.NewClients;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SiteState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the frames of a {@link DrainStatus}, which says whether a director and its
 * site are drained. The frames are part of a director's summary, the state that it publishes to its
 * peers, and precede the {@code DIRECTOR} frame of that summary. Writing is stateless; a {@link
 * DirectorSummaryReader} uses one instance to collect the frames of one summary on the link's
 * thread.
 */
final class DrainStatusFrames {
  /**
   * Frame type of the status: flags and the traffic state of the site's clients (8 bits each), then
   * the number of their connections (32 bits). A {@link SiteState} may follow: flags (8 bits), the
   * number of servers that are up, and the number of all servers (32 bits each). The site's quorum
   * (32 bits) comes last, and 0.4.0 leaves it out.
   */
  static final int STATUS = 42;

  /** Frame type of one network of the site: the prefix length (8 bits) and the address. */
  static final int NETWORK = 43;

  /**
   * Frame type of the routes: the state of their new clients (8 bits), and then the route class and
   * the reason, with a space between them. 0.4.0 skips this type and the next two.
   */
  static final int ROUTES = 94;

  /**
   * Frame type of a dead tunnel that has answered before, in a {@link ServerWithoutVipFrame}. A
   * last byte of 1 means that the server refuses the probe.
   */
  static final int STOPPED_TUNNEL = 95;

  /** Likewise, for a tunnel that has never answered. */
  static final int UNPROVEN_TUNNEL = 96;

  /**
   * Frame type of an address of the class backup: 1 if a shortage is the cause and otherwise 0 (8
   * bits), and the address. It precedes {@link #ROUTES}, and 0.4.0 skips it.
   */
  static final int BACKUP_ROUTE = 104;

  private static final int STATUS_BYTES = 6;

  /** This flag and the next three belong to the first byte of a {@link #STATUS} frame. */
  private static final int DRAINED = 1;

  private static final int IN_SITE_NETWORK = 2;
  private static final int HAS_CLIENT_COUNTS = 4;
  private static final int LEAVING = 8;

  private static final int SITE_BYTES = 9;

  /** This flag and the next six belong to the {@link SiteState} in a {@link #STATUS} frame. */
  private static final int HAS_CLIENTS = 1;

  private static final int STANDBY = 2;
  private static final int BORROWS = 4;
  private static final int HEALTHY = 8;
  private static final int HAS_UNHEALTHY_VIP = 16;
  private static final int SHORT_OF_SERVERS = 32;
  private static final int QUORUM_IN_PERCENT = 64;

  private static final List<DrainedServerUsage.Traffic> TRAFFIC =
      List.of(DrainedServerUsage.Traffic.values());

  private static final List<NewClients> NEW_CLIENTS = List.of(NewClients.values());

  private final List<Net> networks = new ArrayList<>();
  private final List<DeadTunnel> deadTunnels = new ArrayList<>();
  private final Map<InetAddress, BackupCause> backups = new HashMap<>();
  private DrainStatus.@Nullable Routes routes;
  private @Nullable DrainStatus status;

  static void write(@Nullable DrainStatus status, FrameWriter out) throws IOException {
    if (status == null) {
      return;
    }
    for (Net network : status.networks().stream().limit(DrainStatus.MAX_NETWORKS).toList()) {
      byte[] address = network.address().getAddress();
      out.beginFrame(NETWORK, 1 + address.length).put((byte) network.bits()).put(address);
    }
    for (DeadTunnel tunnel :
        status.deadTunnels().stream().limit(DrainStatus.MAX_NETWORKS).toList()) {
      ServerWithoutVipFrame.write(
          tunnel.hasAnswered() ? STOPPED_TUNNEL : UNPROVEN_TUNNEL,
          tunnel.target(),
          out,
          (byte) (tunnel.isRefused() ? 1 : 0));
    }
    if (status.routes()
        instanceof DrainStatus.Routes(var worst, var reason, var newClients, var backups)) {
      for (var backup : backups.entrySet().stream().limit(FrameFormat.MAX_ANNOUNCED).toList()) {
        byte[] address = backup.getKey().getAddress();
        out.beginFrame(BACKUP_ROUTE, 1 + address.length)
            .put((byte) (backup.getValue() == BackupCause.SHORTAGE ? 1 : 0))
            .put(address);
      }
      String line = worst + " " + reason;
      byte[] text =
          line.substring(0, Math.min(line.length(), FrameFormat.MAX_REASON_CHARS - 1))
              .getBytes(StandardCharsets.UTF_8);
      out.beginFrame(ROUTES, 1 + text.length).put((byte) NEW_CLIENTS.indexOf(newClients)).put(text);
    }
    DrainStatus.Clients clients = status.clients();
    int flags =
        (status.drained() ? DRAINED : 0)
            | (status.inSiteNetwork() ? IN_SITE_NETWORK : 0)
            | (clients == null ? 0 : HAS_CLIENT_COUNTS)
            | (status.leaving() ? LEAVING : 0);
    SiteState site = status.site();
    ByteBuffer body =
        out.beginFrame(STATUS, STATUS_BYTES + (site == null ? 0 : SITE_BYTES + Integer.BYTES))
            .put((byte) flags)
            .put((byte) (clients == null ? 0 : TRAFFIC.indexOf(clients.traffic())))
            .putInt(clients == null ? 0 : clients.connections());
    if (site != null) {
      body.put((byte) siteFlags(site)).putInt(site.serversUp()).putInt(site.servers());
      body.putInt(site.quorum().value());
    }
  }

  private static int siteFlags(SiteState site) {
    return (site.hasClients() ? HAS_CLIENTS : 0)
        | (site.standby() ? STANDBY : 0)
        | (site.borrows() ? BORROWS : 0)
        | (site.healthy() ? HEALTHY : 0)
        | (site.hasUnhealthyVip() ? HAS_UNHEALTHY_VIP : 0)
        | (site.shortOfServers() ? SHORT_OF_SERVERS : 0)
        | (site.quorum().percent() ? QUORUM_IN_PERCENT : 0);
  }

  private static SiteState readSiteState(ByteBuffer body) {
    int flags = body.get();
    return new SiteState(
        (flags & HAS_CLIENTS) != 0,
        (flags & STANDBY) != 0,
        (flags & BORROWS) != 0,
        (flags & HEALTHY) != 0,
        Math.max(0, body.getInt()),
        Math.max(0, body.getInt()),
        (flags & HAS_UNHEALTHY_VIP) != 0,
        (flags & SHORT_OF_SERVERS) != 0,
        new Share(
            body.remaining() < Integer.BYTES ? 1 : body.getInt(),
            (flags & QUORUM_IN_PERCENT) != 0));
  }

  void read(int type, ByteBuffer body) throws ProtocolException {
    switch (type) {
      case NETWORK -> readNetwork(body);
      case BACKUP_ROUTE -> readBackupRoute(body);
      case ROUTES -> readRoutes(body);
      case STATUS -> readStatus(body);
      default -> {
        ServerWithoutVip target = ServerWithoutVipFrame.read(body);
        if (target != null && deadTunnels.size() < DrainStatus.MAX_NETWORKS) {
          deadTunnels.add(
              new DeadTunnel(
                  target, type == STOPPED_TUNNEL, body.hasRemaining() && body.get() == 1));
        }
      }
    }
  }

  private void readNetwork(ByteBuffer body) throws ProtocolException {
    int bits = FrameReader.requireBytes(NETWORK, body, 1).get() & 0xff;
    InetAddress address = FrameReader.readAddress(body, body.remaining());
    if (address != null
        && bits <= 8 * address.getAddress().length
        && networks.size() < DrainStatus.MAX_NETWORKS) {
      networks.add(new Net(address, bits));
    }
  }

  private void readBackupRoute(ByteBuffer body) throws ProtocolException {
    boolean isShort = FrameReader.requireBytes(BACKUP_ROUTE, body, 1).get() == 1;
    InetAddress address = FrameReader.readAddress(body, body.remaining());
    if (address != null && backups.size() < FrameFormat.MAX_ANNOUNCED) {
      backups.put(address, isShort ? BackupCause.SHORTAGE : BackupCause.CONFIGURED);
    }
  }

  private void readRoutes(ByteBuffer body) throws ProtocolException {
    int newClients = FrameReader.requireBytes(ROUTES, body, 1).get() & 0xff;
    String[] words =
        FrameReader.readSanitizedLine(body, FrameFormat.MAX_REASON_CHARS).split(" ", 2);
    routes =
        new DrainStatus.Routes(
            words[0],
            words.length < 2 ? "" : words[1],
            newClients < NEW_CLIENTS.size() ? NEW_CLIENTS.get(newClients) : NewClients.FEW,
            Map.copyOf(backups));
  }

  /** A traffic state that only a later release knows is treated as active. */
  private void readStatus(ByteBuffer body) throws ProtocolException {
    int flags = FrameReader.requireBytes(STATUS, body, STATUS_BYTES).get();
    int traffic = body.get() & 0xff;
    var clients =
        new DrainStatus.Clients(
            traffic < TRAFFIC.size() ? TRAFFIC.get(traffic) : DrainedServerUsage.Traffic.ACTIVE,
            Math.max(0, body.getInt()));
    status =
        new DrainStatus(
            (flags & DRAINED) != 0,
            networks,
            (flags & IN_SITE_NETWORK) != 0,
            (flags & HAS_CLIENT_COUNTS) == 0 ? null : clients,
            body.remaining() < SITE_BYTES ? null : readSiteState(body),
            (flags & LEAVING) != 0,
            routes,
            deadTunnels);
  }

  /** Returns the decoded status, or null if the peer's release sends none. */
  @Nullable DrainStatus result() {
    return status;
  }
}

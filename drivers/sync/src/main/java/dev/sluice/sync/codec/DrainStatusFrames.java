package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SiteState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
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
   * number of servers that are up, and the number of all servers (32 bits each).
   */
  static final int STATUS = 42;

  /** Frame type of one network of the site: the prefix length (8 bits) and the address. */
  static final int NETWORK = 43;

  private static final int STATUS_BYTES = 6;

  /** This flag and the next three belong to the first byte of a {@link #STATUS} frame. */
  private static final int DRAINED = 1;

  private static final int IN_SITE_NETWORK = 2;
  private static final int HAS_CLIENT_COUNTS = 4;
  private static final int LEAVING = 8;

  private static final int SITE_BYTES = 9;

  /** This flag and the next four belong to the {@link SiteState} in a {@link #STATUS} frame. */
  private static final int HAS_CLIENTS = 1;

  private static final int STANDBY = 2;
  private static final int BORROWS = 4;
  private static final int HEALTHY = 8;
  private static final int HAS_UNHEALTHY_VIP = 16;

  private static final List<DrainedServerUsage.Traffic> TRAFFIC =
      List.of(DrainedServerUsage.Traffic.values());

  private final List<Net> networks = new ArrayList<>();
  private @Nullable DrainStatus status;

  static void write(@Nullable DrainStatus status, FrameWriter out) throws IOException {
    if (status == null) {
      return;
    }
    for (Net network : status.networks().stream().limit(DrainStatus.MAX_NETWORKS).toList()) {
      byte[] address = network.address().getAddress();
      out.beginFrame(NETWORK, 1 + address.length).put((byte) network.bits()).put(address);
    }
    DrainStatus.Clients clients = status.clients();
    int flags =
        (status.drained() ? DRAINED : 0)
            | (status.inSiteNetwork() ? IN_SITE_NETWORK : 0)
            | (clients == null ? 0 : HAS_CLIENT_COUNTS)
            | (status.leaving() ? LEAVING : 0);
    SiteState site = status.site();
    ByteBuffer body =
        out.beginFrame(STATUS, STATUS_BYTES + (site == null ? 0 : SITE_BYTES))
            .put((byte) flags)
            .put((byte) (clients == null ? 0 : TRAFFIC.indexOf(clients.traffic())))
            .putInt(clients == null ? 0 : clients.connections());
    if (site != null) {
      body.put((byte) siteFlags(site)).putInt(site.serversUp()).putInt(site.servers());
    }
  }

  private static int siteFlags(SiteState site) {
    return (site.hasClients() ? HAS_CLIENTS : 0)
        | (site.standby() ? STANDBY : 0)
        | (site.borrows() ? BORROWS : 0)
        | (site.healthy() ? HEALTHY : 0)
        | (site.hasUnhealthyVip() ? HAS_UNHEALTHY_VIP : 0);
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
        (flags & HAS_UNHEALTHY_VIP) != 0);
  }

  /** Reads a frame. A traffic state that only a later release knows is treated as active. */
  void read(int type, ByteBuffer body) throws ProtocolException {
    if (type == NETWORK) {
      int bits = FrameReader.requireBytes(NETWORK, body, 1).get() & 0xff;
      InetAddress address = FrameReader.readAddress(body, body.remaining());
      if (address != null
          && bits <= 8 * address.getAddress().length
          && networks.size() < DrainStatus.MAX_NETWORKS) {
        networks.add(new Net(address, bits));
      }
      return;
    }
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
            (flags & LEAVING) != 0);
  }

  /** Returns the decoded status, or null if the peer's release sends none. */
  @Nullable DrainStatus result() {
    return status;
  }
}

package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.sync.DrainStanding;
import dev.sluice.sync.ServerUse;
import dev.sluice.sync.SiteState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the frames of a {@link DrainStanding}. They belong to the next {@code DIRECTOR}.
 */
final class DrainStandingFrames {
  /**
   * Flags and the traffic of its site's clients (8 bits each), their connections (32 bits). A
   * {@link SiteState} may follow: flags (8 bits), the servers that are up, and all (32 bits each).
   */
  static final int STANDING = 42;

  /** A network of its site: the prefix length (8 bits) and the address. */
  static final int NETWORK = 43;

  private static final int STANDING_BYTES = 6;
  private static final int DRAINED = 1;
  private static final int AT_HOME = 2;
  private static final int COUNTS_CLIENTS = 4;

  private static final int SITE_BYTES = 9;
  private static final int HAS_CLIENTS = 1;
  private static final int STANDBY = 2;
  private static final int BORROWS = 4;
  private static final int HEALTHY = 8;

  private static final List<ServerUse.Traffic> TRAFFIC = List.of(ServerUse.Traffic.values());

  private final List<Net> networks = new ArrayList<>();
  private @Nullable DrainStanding standing;

  static void write(@Nullable DrainStanding standing, FrameWriter out) throws IOException {
    if (standing == null) {
      return;
    }
    for (Net network : standing.networks().stream().limit(DrainStanding.MOST_NETWORKS).toList()) {
      byte[] address = network.address().getAddress();
      out.begin(NETWORK, 1 + address.length).put((byte) network.bits()).put(address);
    }
    DrainStanding.Clients clients = standing.clients();
    int flags =
        (standing.drained() ? DRAINED : 0)
            | (standing.atHome() ? AT_HOME : 0)
            | (clients == null ? 0 : COUNTS_CLIENTS);
    SiteState site = standing.site();
    ByteBuffer body =
        out.begin(STANDING, STANDING_BYTES + (site == null ? 0 : SITE_BYTES))
            .put((byte) flags)
            .put((byte) (clients == null ? 0 : TRAFFIC.indexOf(clients.traffic())))
            .putInt(clients == null ? 0 : clients.connections());
    if (site != null) {
      body.put((byte) flags(site)).putInt(site.serversUp()).putInt(site.servers());
    }
  }

  private static int flags(SiteState site) {
    return (site.hasClients() ? HAS_CLIENTS : 0)
        | (site.standby() ? STANDBY : 0)
        | (site.borrows() ? BORROWS : 0)
        | (site.healthy() ? HEALTHY : 0);
  }

  private static SiteState site(ByteBuffer body) {
    int flags = body.get();
    return new SiteState(
        (flags & HAS_CLIENTS) != 0,
        (flags & STANDBY) != 0,
        (flags & BORROWS) != 0,
        (flags & HEALTHY) != 0,
        Math.max(0, body.getInt()),
        Math.max(0, body.getInt()));
  }

  /** Reads a frame; traffic of a later version's kind counts as active. */
  void read(int type, ByteBuffer body) throws ProtocolException {
    if (type == NETWORK) {
      int bits = FrameReader.need(NETWORK, body, 1).get() & 0xff;
      InetAddress address = FrameReader.address(body, body.remaining());
      if (address != null
          && bits <= 8 * address.getAddress().length
          && networks.size() < DrainStanding.MOST_NETWORKS) {
        networks.add(new Net(address, bits));
      }
      return;
    }
    int flags = FrameReader.need(STANDING, body, STANDING_BYTES).get();
    int traffic = body.get() & 0xff;
    var clients =
        new DrainStanding.Clients(
            traffic < TRAFFIC.size() ? TRAFFIC.get(traffic) : ServerUse.Traffic.ACTIVE,
            Math.max(0, body.getInt()));
    standing =
        new DrainStanding(
            (flags & DRAINED) != 0,
            networks,
            (flags & AT_HOME) != 0,
            (flags & COUNTS_CLIENTS) == 0 ? null : clients,
            body.remaining() < SITE_BYTES ? null : site(body));
  }

  /** What was read; null: the director is of a version that cannot tell. */
  @Nullable DrainStanding complete() {
    return standing;
  }
}

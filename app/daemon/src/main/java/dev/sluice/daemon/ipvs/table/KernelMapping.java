package dev.sluice.daemon.ipvs.table;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.manual.IpvsMapping;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.ipvs.KernelChange;
import dev.sluice.plane.ipvs.KernelConnection;
import dev.sluice.plane.ipvs.KernelServer;
import dev.sluice.plane.ipvs.KernelService;
import dev.sluice.plane.ipvs.KernelStats;
import dev.sluice.plane.ipvs.KernelSyncDaemon;
import dev.sluice.sync.ipvs.SyncSettings;
import java.net.InetAddress;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Between ipvsadm's records and those of the kernel's IPVS, both ways. Pure. */
final class KernelMapping {
  /** The flags of a scheduler are the kernel's from this bit on. */
  private static final int SCHEDULER_SHIFT = Integer.numberOfTrailingZeros(KernelService.FALLBACK);

  private static final int SCHEDULER_FLAGS =
      IpvsService.FALLBACK | IpvsService.PORT | IpvsService.THIRD;

  private static final String NO_FULL_NAT =
      "the kernel's IPVS has no full NAT; use -m, or the eBPF plane";

  private KernelMapping() {}

  /**
   * The request for a change.
   *
   * @throws IllegalArgumentException when IPVS has none for it; the message has the remedy
   */
  static KernelChange request(IpvsChange c) {
    return switch (c.operation()) {
      case ADD_SERVICE -> new KernelChange.AddService(service(part(c.service())));
      case EDIT_SERVICE -> new KernelChange.EditService(service(part(c.service())));
      case DELETE_SERVICE -> new KernelChange.DeleteService(key(c));
      case FLUSH -> new KernelChange.Flush();
      case ADD_SERVER -> new KernelChange.AddServer(key(c), server(part(c.server())));
      case EDIT_SERVER -> new KernelChange.EditServer(key(c), server(part(c.server())));
      case DELETE_SERVER -> new KernelChange.DeleteServer(key(c), place(part(c.server())));
      case ZERO -> new KernelChange.Zero(key(c));
      case ZERO_ALL -> new KernelChange.Zero(null);
      case SET_TIMEOUTS -> new KernelChange.SetTimeouts(IpvsMapping.timeouts(part(c.timeouts())));
      case START_DAEMON -> new KernelChange.StartDaemon(daemon(part(c.daemon())));
      case STOP_DAEMON -> new KernelChange.StopDaemon(role(part(c.daemon()).role()));
      case ADD_LOCAL_ADDRESS, DELETE_LOCAL_ADDRESS ->
          throw new IllegalArgumentException(NO_FULL_NAT);
    };
  }

  private static <T> T part(@Nullable T part) {
    if (part == null) {
      throw new IllegalArgumentException("the change does not name its service or server");
    }
    return part;
  }

  private static VirtualServer.Key key(IpvsChange change) {
    return IpvsMapping.key(part(change.key()));
  }

  private static RealKey place(IpvsServer s) {
    return new RealKey(InetAddress.ofLiteral(s.address()), s.port());
  }

  private static KernelService service(IpvsService s) {
    return new KernelService(
        IpvsMapping.key(s.key()),
        s.scheduler(),
        (s.persistentSeconds() == 0 ? 0 : KernelService.PERSISTENT)
            | (s.onePacket() ? KernelService.ONE_PACKET : 0)
            | s.flags() << SCHEDULER_SHIFT,
        s.persistentSeconds(),
        s.clientPrefix(),
        s.engine());
  }

  static IpvsService service(KernelService s) {
    return new IpvsService(
        IpvsMapping.key(s.key()),
        s.scheduler(),
        s.flags() >> SCHEDULER_SHIFT & SCHEDULER_FLAGS,
        (s.flags() & KernelService.PERSISTENT) == 0 ? 0 : s.timeoutSeconds(),
        s.clientPrefix(),
        s.engine(),
        (s.flags() & KernelService.ONE_PACKET) != 0);
  }

  private static KernelServer server(IpvsServer s) {
    return new KernelServer(
        place(s),
        switch (s.method()) {
          case MASQ -> KernelServer.Method.MASQ;
          case LOCAL -> KernelServer.Method.LOCAL;
          case TUNNEL -> KernelServer.Method.TUNNEL;
          case ROUTE -> KernelServer.Method.ROUTE;
          case BYPASS -> KernelServer.Method.BYPASS;
          case FULLNAT -> throw new IllegalArgumentException(NO_FULL_NAT);
        },
        s.weight(),
        s.upperThreshold(),
        s.lowerThreshold(),
        IpvsMapping.tunnel(s.tunnel()));
  }

  static IpvsTable.Server server(KernelServer.Listed listed) {
    KernelServer s = listed.server();
    return new IpvsTable.Server(
        new IpvsServer(
            Addresses.text(s.key().address()),
            s.key().port(),
            switch (s.method()) {
              case MASQ -> IpvsServer.Method.MASQ;
              case LOCAL -> IpvsServer.Method.LOCAL;
              case TUNNEL -> IpvsServer.Method.TUNNEL;
              case ROUTE -> IpvsServer.Method.ROUTE;
              case BYPASS -> IpvsServer.Method.BYPASS;
            },
            s.weight(),
            s.upperThreshold(),
            s.lowerThreshold(),
            IpvsMapping.tunnel(s.tunnel())),
        listed.active(),
        listed.inactive(),
        listed.persistent(),
        statistics(listed.stats()));
  }

  static IpvsTable.Statistics statistics(KernelStats stats) {
    Plane.Counters all = stats.totals();
    Plane.Counters rate = stats.rates();
    return new IpvsTable.Statistics(
        all.connections(),
        all.inPackets(),
        all.outPackets(),
        all.inBytes(),
        all.outBytes(),
        rate.connections(),
        rate.inPackets(),
        rate.outPackets(),
        rate.inBytes(),
        rate.outBytes());
  }

  private static KernelSyncDaemon.Role role(IpvsDaemon.Role role) {
    return switch (role) {
      case MASTER -> KernelSyncDaemon.Role.MASTER;
      case BACKUP -> KernelSyncDaemon.Role.BACKUP;
    };
  }

  private static KernelSyncDaemon daemon(IpvsDaemon d) {
    return new KernelSyncDaemon(
        role(d.role()),
        d.interfaceName(),
        d.syncId(),
        d.maxLength(),
        InetAddress.ofLiteral(d.group()),
        d.port(),
        d.ttl());
  }

  static IpvsTable.Daemon daemon(KernelSyncDaemon d) {
    InetAddress group = d.group();
    var daemon =
        new IpvsDaemon(
            switch (d.role()) {
              case MASTER -> IpvsDaemon.Role.MASTER;
              case BACKUP -> IpvsDaemon.Role.BACKUP;
            },
            d.interfaceName(),
            d.syncId(),
            d.maxLength(),
            Addresses.text(Objects.requireNonNullElse(group, SyncSettings.GROUP)),
            d.port(),
            d.ttl());
    return new IpvsTable.Daemon(daemon, "", 0, 0, Map.of());
  }

  static IpvsTable.Connection connection(KernelConnection c) {
    return new IpvsTable.Connection(
        c.protocol(),
        c.expiresInSeconds(),
        c.state(),
        Addresses.text(c.client()),
        c.clientPort(),
        Addresses.text(c.virtual()),
        c.virtualPort(),
        Addresses.text(c.server().address()),
        c.server().port(),
        c.engine(),
        c.call());
  }
}

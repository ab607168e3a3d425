package dev.sluice.daemon.ipvs.table;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.manual.IpvsadmRecordConverter;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.KernelConnection;
import dev.sluice.plane.ipvs.KernelChange;
import dev.sluice.plane.ipvs.KernelServer;
import dev.sluice.plane.ipvs.KernelService;
import dev.sluice.plane.ipvs.KernelStats;
import dev.sluice.plane.ipvs.KernelSyncDaemon;
import dev.sluice.sync.ipvs.SyncSettings;
import java.net.InetAddress;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts in both directions between the records of sluice's ipvsadm API ({@code Ipvs…}) and the
 * records that are exchanged with the kernel's IPVS over netlink ({@code Kernel…}). The functions
 * are pure, and {@link KernelIpvsRuleTable} uses them.
 */
final class KernelIpvsRecordConverter {
  /** The position of the first scheduler flag in the kernel's service flags. */
  private static final int SCHEDULER_SHIFT = Integer.numberOfTrailingZeros(KernelService.FALLBACK);

  private static final int SCHEDULER_FLAGS =
      IpvsService.FALLBACK | IpvsService.PORT | IpvsService.THIRD;

  private static final String NO_FULL_NAT = "the kernel's IPVS has no full NAT; use -m";

  private KernelIpvsRecordConverter() {}

  /**
   * Converts a change from ipvsadm into a request to the kernel.
   *
   * @throws IllegalArgumentException if IPVS does not support the change; the message suggests a
   *     fix
   */
  static KernelChange toKernelChange(IpvsChange change) {
    return switch (change.operation()) {
      case ADD_SERVICE -> new KernelChange.AddService(service(required(change.service())));
      case EDIT_SERVICE -> new KernelChange.EditService(service(required(change.service())));
      case DELETE_SERVICE -> new KernelChange.DeleteService(key(change));
      case FLUSH -> new KernelChange.Flush();
      case ADD_SERVER -> new KernelChange.AddServer(key(change), server(required(change.server())));
      case EDIT_SERVER ->
          new KernelChange.EditServer(key(change), server(required(change.server())));
      case DELETE_SERVER ->
          new KernelChange.DeleteServer(key(change), serverKey(required(change.server())));
      case ZERO -> new KernelChange.Zero(key(change));
      case ZERO_ALL -> new KernelChange.Zero(null);
      case SET_TIMEOUTS ->
          new KernelChange.SetTimeouts(
              IpvsadmRecordConverter.timeouts(required(change.timeouts())));
      case START_DAEMON -> new KernelChange.StartDaemon(daemon(required(change.daemon())));
      case STOP_DAEMON -> new KernelChange.StopDaemon(role(required(change.daemon()).role()));
      case ADD_LOCAL_ADDRESS, DELETE_LOCAL_ADDRESS ->
          throw new IllegalArgumentException(NO_FULL_NAT);
    };
  }

  private static <T> T required(@Nullable T part) {
    if (part == null) {
      throw new IllegalArgumentException("the change does not name its service or server");
    }
    return part;
  }

  private static VirtualServer.Key key(IpvsChange change) {
    return IpvsadmRecordConverter.key(required(change.key()));
  }

  private static RealKey serverKey(IpvsServer s) {
    return new RealKey(InetAddress.ofLiteral(s.address()), s.port());
  }

  private static KernelService service(IpvsService s) {
    return new KernelService(
        IpvsadmRecordConverter.key(s.key()),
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
        IpvsadmRecordConverter.key(s.key()),
        s.scheduler(),
        s.flags() >> SCHEDULER_SHIFT & SCHEDULER_FLAGS,
        (s.flags() & KernelService.PERSISTENT) == 0 ? 0 : s.timeoutSeconds(),
        s.clientPrefix(),
        s.engine(),
        (s.flags() & KernelService.ONE_PACKET) != 0);
  }

  private static KernelServer server(IpvsServer s) {
    return new KernelServer(
        serverKey(s),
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
        IpvsadmRecordConverter.tunnel(s.tunnel()));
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
            IpvsadmRecordConverter.tunnel(s.tunnel())),
        listed.active(),
        listed.inactive(),
        listed.persistent(),
        statistics(listed.stats()));
  }

  static IpvsTable.Statistics statistics(KernelStats stats) {
    DataPlane.Counters all = stats.totals();
    DataPlane.Counters rate = stats.rates();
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
            Addresses.text(Objects.requireNonNullElse(group, SyncSettings.DEFAULT_GROUP)),
            d.port(),
            d.ttl());
    return new IpvsTable.Daemon(daemon, "", 0, 0, Map.of());
  }

  static IpvsTable.Connection connection(KernelConnection change) {
    return new IpvsTable.Connection(
        change.protocol(),
        change.expiresInSeconds(),
        change.state(),
        Addresses.text(change.client()),
        change.clientPort(),
        Addresses.text(change.virtual()),
        change.virtualPort(),
        Addresses.text(change.server().address()),
        change.server().port(),
        change.engine(),
        change.callId());
  }
}

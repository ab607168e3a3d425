package dev.sluice.director.manual;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsRules;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.util.List;

/**
 * Converts between two representations of services and real servers: the {@code Ipvs…} records of
 * the API that sluice's ipvsadm command uses, and the {@link ServiceTable} records that the data
 * plane gets.
 *
 * <p>The daemon uses it in one direction to apply ipvsadm rules, and in the other to list running
 * services. It has no state.
 */
public final class IpvsadmRecordConverter {
  private IpvsadmRecordConverter() {}

  public static VirtualServer.Key key(IpvsKey key) {
    return switch (key.kind()) {
      case FWM -> VirtualServer.Key.ofMark(key.mark(), key.ipv6() ? 6 : 4);
      case TCP -> addressKey(key, Protocol.TCP);
      case UDP -> addressKey(key, Protocol.UDP);
      case SCTP -> addressKey(key, Protocol.SCTP);
    };
  }

  private static VirtualServer.Key addressKey(IpvsKey key, Protocol protocol) {
    return new VirtualServer.Key(InetAddress.ofLiteral(key.address()), key.port(), protocol);
  }

  public static IpvsKey key(VirtualServer.Key key) {
    if (key.mark() != 0) {
      return IpvsKey.ofMark(key.mark(), key.ipv6());
    }
    return IpvsKey.of(kind(key), Addresses.text(key.address()), key.port());
  }

  private static IpvsKey.Kind kind(VirtualServer.Key key) {
    if (key.mark() != 0) {
      return IpvsKey.Kind.FWM;
    }
    return switch (key.protocol()) {
      case TCP -> IpvsKey.Kind.TCP;
      case UDP -> IpvsKey.Kind.UDP;
      case SCTP -> IpvsKey.Kind.SCTP;
    };
  }

  public static ServiceTable.Service service(IpvsRules.Rule rule) {
    IpvsService s = rule.service();
    return new ServiceTable.Service(
        key(s.key()),
        new ServiceTable.Scheduling(
            s.scheduler(),
            (s.flags() & IpvsService.FALLBACK) != 0,
            (s.flags() & IpvsService.PORT) != 0),
        s.persistentSeconds() == 0
            ? ServiceTable.Persistence.NONE
            : new ServiceTable.Persistence(s.persistentSeconds(), s.clientPrefix()),
        ServiceTable.Features.of(s.onePacket(), s.engine()),
        rule.servers().stream().map(r -> real(r, s.localAddressesOrEmpty())).toList());
  }

  public static ServiceTable.Real real(IpvsServer s) {
    return real(s, List.of());
  }

  /**
   * Converts a real server to its entry in the data plane's table.
   *
   * @param localAddresses the service's source addresses for full NAT; the server gets those of its
   *     own IP version
   */
  private static ServiceTable.Real real(IpvsServer s, List<String> localAddresses) {
    boolean ipv6 = s.address().indexOf(':') >= 0;
    List<InetAddress> sourceAddresses =
        localAddresses.stream()
            .filter(a -> a.indexOf(':') >= 0 == ipv6)
            .map(InetAddress::ofLiteral)
            .toList();
    return new ServiceTable.Real(
        new ServiceTable.RealKey(InetAddress.ofLiteral(s.address()), s.port()),
        s.weight(),
        switch (s.method()) {
          case MASQ -> ForwardingMethod.NAT;
          case FULLNAT -> ForwardingMethod.FULLNAT;
          case TUNNEL -> ForwardingMethod.TUN;
          case ROUTE, LOCAL, BYPASS -> ForwardingMethod.DR;
        },
        s.upperThreshold(),
        s.lowerThreshold(),
        tunnel(s.tunnel()),
        sourceAddresses.isEmpty()
            ? FullNat.PLAIN
            : new FullNat(sourceAddresses, FullNat.ClientAddress.HIDDEN),
        ServiceTable.Exclusion.NONE);
  }

  public static IpvsService service(ServiceTable.Service s) {
    int prefix = s.persistence().clientPrefix();
    return new IpvsService(
            key(s.key()),
            s.scheduler(),
            (s.scheduling().fallback() ? IpvsService.FALLBACK : 0)
                | (s.scheduling().port() ? IpvsService.PORT : 0),
            s.persistence().timeoutSeconds(),
            prefix == 0 ? (s.key().ipv6() ? 128 : 32) : prefix,
            s.features().engine(),
            s.features().onePacket())
        .withLocalAddresses(
            s.reals().stream()
                .flatMap(r -> r.fullNat().localAddresses().stream())
                .distinct()
                .map(Addresses::text)
                .toList());
  }

  public static IpvsServer server(ServiceTable.Real r) {
    return new IpvsServer(
        Addresses.text(r.key().address()),
        r.key().port(),
        switch (r.method()) {
          case NAT -> IpvsServer.Method.MASQ;
          case FULLNAT -> IpvsServer.Method.FULLNAT;
          case TUN -> IpvsServer.Method.TUNNEL;
          case DR -> IpvsServer.Method.ROUTE;
        },
        r.weight(),
        r.upperThreshold(),
        r.lowerThreshold(),
        tunnel(r.tunnel()));
  }

  public static Tunnel tunnel(IpvsServer.Tunnel t) {
    return new Tunnel(
        switch (t.type()) {
          case IPIP -> Tunnel.Type.IPIP;
          case GUE -> Tunnel.Type.GUE;
          case GRE -> Tunnel.Type.GRE;
        },
        t.port(),
        switch (t.checksum()) {
          case NONE -> Tunnel.Checksum.NONE;
          case FULL -> Tunnel.Checksum.CSUM;
          case REMOTE -> Tunnel.Checksum.REMCSUM;
        });
  }

  public static IpvsServer.Tunnel tunnel(Tunnel t) {
    return new IpvsServer.Tunnel(
        switch (t.type()) {
          case IPIP -> IpvsServer.TunnelType.IPIP;
          case GUE -> IpvsServer.TunnelType.GUE;
          case GRE -> IpvsServer.TunnelType.GRE;
        },
        t.port(),
        switch (t.checksum()) {
          case NONE -> IpvsServer.Checksum.NONE;
          case CSUM -> IpvsServer.Checksum.FULL;
          case REMCSUM -> IpvsServer.Checksum.REMOTE;
        });
  }

  public static ServiceTable.Timeouts timeouts(IpvsChange.Timeouts t) {
    return new ServiceTable.Timeouts(
        Math.toIntExact(t.tcpSeconds()),
        Math.toIntExact(t.tcpFinSeconds()),
        Math.toIntExact(t.udpSeconds()));
  }

  public static IpvsChange.Timeouts timeouts(ServiceTable.Timeouts t) {
    return new IpvsChange.Timeouts(t.tcp(), t.tcpFin(), t.udp());
  }

  /**
   * Converts the rules to services for the data plane. Rules with the scheduler {@code none} are
   * left out, because they forward nothing.
   */
  public static List<ServiceTable.Service> services(IpvsadmServiceTable table) {
    return table.rules().stream()
        .filter(r -> !r.service().scheduler().equals("none"))
        .map(IpvsadmRecordConverter::service)
        .toList();
  }
}

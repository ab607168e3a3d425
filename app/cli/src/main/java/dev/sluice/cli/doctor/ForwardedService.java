package dev.sluice.cli.doctor;

import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.host.HostFaultRules;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A virtual service, reduced to what the checks of {@code sluice doctor} need. It comes from a
 * configuration file, or from the status of a running daemon.
 *
 * @param reached whether packets can reach the service: it has an address, or a {@code match} line
 *     sets its firewall mark
 * @param byHand whether it was added with ipvsadm, and not by a configuration
 * @param servers the servers with a positive weight, or all servers if none has one; 0.0.0.0 stands
 *     for servers that are discovered later
 */
record ForwardedService(
    String name, VirtualServer.Key key, boolean reached, boolean byHand, List<Real> servers) {
  private static final String FWMARK_PREFIX = "fwmark ";
  private static final RealKey UNDISCOVERED_SERVER =
      new RealKey(InetAddress.ofLiteral("0.0.0.0"), 0);

  ForwardedService {
    List<Real> active = servers.stream().filter(server -> server.weight() > 0).toList();
    servers = active.isEmpty() ? List.copyOf(servers) : active;
  }

  /**
   * Returns the services of a configuration. A virtual server group yields one service for each of
   * its entries.
   */
  static List<ForwardedService> of(Configuration configuration) {
    ServicePlan plan =
        ServicePlan.of(configuration, /* vrrpEnabled= */ false, /* servicesEnabled= */ true);
    List<ForwardedService> all = new ArrayList<>();
    plan.pools()
        .forEach((pool, written) -> {
          List<Real> servers = servers(written);
          for (VirtualServer.Key key : plan.members(pool)) {
            boolean reached = HostFaultRules.isReachedByMarkRules(key, plan.rules());
            all.add(
                new ForwardedService(
                    ObjectNames.label(written.name(), key), key, reached, false, servers));
          }
        });
    return all;
  }

  private static List<Real> servers(VirtualServer service) {
    List<Real> all = new ArrayList<>();
    service
        .realServers()
        .forEach(
            r -> all.add(server(new RealKey(r.address(), r.port()), r.weight(), r.forwarding())));
    service
        .sources()
        .forEach(s -> all.add(server(UNDISCOVERED_SERVER, 1, s.template().forwarding())));
    return all;
  }

  private static Real server(RealKey key, int weight, Forwarding forwarding) {
    return new Real(
        key,
        weight,
        forwarding.method(),
        0,
        0,
        forwarding.tunnel(),
        forwarding.fullNat(),
        Exclusion.NONE);
  }

  /** Returns the services that were added to the running daemon with ipvsadm. */
  static List<ForwardedService> byHand(StatusReport status) {
    return status.services().stream()
        .filter(StatusReport.Service::byHand)
        .map(ForwardedService::byHand)
        .toList();
  }

  private static ForwardedService byHand(StatusReport.Service s) {
    ForwardingMethod method =
        Stream.of(ForwardingMethod.values())
            .filter(m -> m.keyword().equals(s.mode()))
            .findAny()
            .orElse(ForwardingMethod.DR);
    List<Real> servers =
        s.reals().stream()
            .map(r ->
                new Real(
                    new RealKey(InetAddress.ofLiteral(r.address()), r.port()), r.weight(), method))
            .toList();
    // The status lacks the IP version of a firewall-mark service, so it is inferred from the
    // servers.
    boolean ipv6 = s.reals().stream().anyMatch(r -> r.address().contains(":"));
    VirtualServer.Key key =
        s.vip().startsWith(FWMARK_PREFIX)
            ? VirtualServer.Key.ofMark(
                Long.parseLong(s.vip().substring(FWMARK_PREFIX.length())), ipv6 ? 6 : 4)
            : new VirtualServer.Key(
                InetAddress.ofLiteral(s.vip()),
                s.port(),
                Protocol.valueOf(s.protocol().toUpperCase(Locale.ROOT)));
    return new ForwardedService(
        key.toString(), key, s.state() != ServiceCondition.NEVER_REACHED, true, servers);
  }

  /**
   * Returns whether any server uses NAT or full NAT, so that its replies pass through this host.
   */
  boolean usesNat() {
    return servers.stream().anyMatch(server -> server.method().translates());
  }

  /** Returns the servers that use the given forwarding method. */
  Stream<Real> serversWith(ForwardingMethod method) {
    return servers.stream().filter(server -> server.method() == method);
  }
}

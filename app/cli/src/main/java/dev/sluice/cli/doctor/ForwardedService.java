package dev.sluice.cli.doctor;

import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.machine.MachineRules;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.Lost;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * A virtual service as the plane would get it.
 *
 * @param reached by address, or there is a {@code match} line that makes the mark
 * @param byHand made by ipvsadm, not by a configuration
 * @param servers those with a weight, or else all; the any-address stands for future ones
 */
record ForwardedService(
    String name, VirtualServer.Key key, boolean reached, boolean byHand, List<Real> servers) {
  private static final String MARK = "fwmark ";
  private static final RealKey FUTURE = new RealKey(InetAddress.ofLiteral("0.0.0.0"), 0);

  ForwardedService {
    List<Real> active = servers.stream().filter(server -> server.weight() > 0).toList();
    servers = active.isEmpty() ? List.copyOf(servers) : active;
  }

  /** Those of a configuration, with one for each entry of a group. */
  static List<ForwardedService> of(Configuration configuration) {
    ServicePlan plan = ServicePlan.of(configuration, /* vrrp= */ false, /* services= */ true);
    List<ForwardedService> all = new ArrayList<>();
    plan.pools()
        .forEach((pool, written) -> {
          List<Real> servers = servers(written);
          for (VirtualServer.Key key : plan.members(pool)) {
            boolean reached = MachineRules.reached(key, plan.rules());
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
    service.sources().forEach(s -> all.add(server(FUTURE, 1, s.template().forwarding())));
    return all;
  }

  private static Real server(RealKey key, int weight, Forwarding way) {
    return new Real(key, weight, way.method(), 0, 0, way.tunnel(), way.fullNat(), Lost.NO);
  }

  /** Those that a running daemon has from ipvsadm. */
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
    // The status does not give the IP version of a mark.
    boolean ipv6 = s.reals().stream().anyMatch(r -> r.address().contains(":"));
    VirtualServer.Key key =
        s.vip().startsWith(MARK)
            ? VirtualServer.Key.ofMark(
                Long.parseLong(s.vip().substring(MARK.length())), ipv6 ? 6 : 4)
            : new VirtualServer.Key(
                InetAddress.ofLiteral(s.vip()),
                s.port(),
                Protocol.valueOf(s.protocol().toUpperCase(Locale.ROOT)));
    return new ForwardedService(
        key.toString(), key, s.state() != ServiceCondition.NEVER_REACHED, true, servers);
  }

  /** Whether the replies of a server come back through this machine. */
  boolean translates() {
    return servers.stream().anyMatch(server -> server.method().translates());
  }

  /** Its servers with one method. */
  Stream<Real> serversWith(ForwardingMethod method) {
    return servers.stream().filter(server -> server.method() == method);
  }
}

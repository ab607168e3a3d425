package dev.sluice.daemon.reload;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the services of the running configuration with those of a new one. Each service comes with
 * its pool, the {@code virtual_server} block that lists its real servers. The services of a {@code
 * virtual_server_group} share one pool.
 */
public final class PlanDifference {
  final ServicePlan before;
  final ServicePlan next;
  final List<Running> running;
  final List<Planned> planned;

  /** A running service. {@code pool} is null if the new configuration removes the service. */
  record Running(VirtualServer.Key key, VirtualServer old, @Nullable VirtualServer pool) {}

  /** A service or pool of the new configuration. {@code old} is null if it is added. */
  record Planned(VirtualServer.Key key, @Nullable VirtualServer old, VirtualServer pool) {}

  /** Pairs the services of two plans. */
  public PlanDifference(ServicePlan before, ServicePlan next) {
    this.before = before;
    this.next = next;
    Map<VirtualServer.Key, VirtualServer> old = poolsByService(before);
    Map<VirtualServer.Key, VirtualServer> pools = poolsByService(next);
    running =
        old.entrySet().stream()
            .map(one -> new Running(one.getKey(), one.getValue(), pools.get(one.getKey())))
            .toList();
    planned = pair(old, pools);
  }

  /** Returns each new pool once, however many services share it. */
  List<Planned> pools() {
    return pair(before.pools(), next.pools());
  }

  private static List<Planned> pair(
      Map<VirtualServer.Key, VirtualServer> old, Map<VirtualServer.Key, VirtualServer> pools) {
    return pools.entrySet().stream()
        .map(one -> new Planned(one.getKey(), old.get(one.getKey()), one.getValue()))
        .toList();
  }

  private static Map<VirtualServer.Key, VirtualServer> poolsByService(ServicePlan plan) {
    Map<VirtualServer.Key, VirtualServer> services = new LinkedHashMap<>();
    plan.pools().forEach((key, pool) -> plan.members(key).forEach(m -> services.put(m, pool)));
    return services;
  }

  /**
   * Returns whether full NAT may choose other default local addresses for a service. Its servers
   * may then see a source address that they do not allow.
   */
  boolean changesLocalAddresses(VirtualServer.Key service, VirtualServer pool) {
    return pool.serversAndTemplates().stream()
            .map(RealServer::forwarding)
            .filter(forwarding -> forwarding.method() == ForwardingMethod.FULLNAT)
            .anyMatch(forwarding -> forwarding.fullNat().localAddresses().isEmpty())
        && !defaultLocalVips(before, service).equals(defaultLocalVips(next, service));
  }

  private static Set<?> defaultLocalVips(ServicePlan plan, VirtualServer.Key service) {
    return plan.plane().virtualAddresses().stream()
        .filter(vip -> !vip.announced() && !vip.unusableFor().contains(service))
        .map(vip -> List.of(vip.device(), vip.address(), vip.movesWith().contains(service)))
        .collect(Collectors.toSet());
  }

  /** Returns the address and port at which one service of a pool reaches a server. */
  static RealKey serverOf(
      ServicePlan plan, VirtualServer pool, VirtualServer.Key service, RealKey server) {
    return plan.groups().serverEndpoint(pool.key(), service, server);
  }

  /** Returns a service's name as the status shows it, such as {@code 192.0.2.10:80/tcp}. */
  static String name(VirtualServer.Key key) {
    String vip = key.mark() == 0 ? Addresses.text(key.address()) : "fwmark " + key.mark();
    return Addresses.endpoint(vip, key.port())
        + "/"
        + key.protocol().name().toLowerCase(Locale.ROOT);
  }
}

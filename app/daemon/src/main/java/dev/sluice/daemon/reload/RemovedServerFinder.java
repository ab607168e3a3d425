package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Departure;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the real servers that a new configuration removes from their services, which would break
 * their connections. A service loses all its servers if it is removed, or if its VIP no longer
 * belongs to a VRRP instance and is not announced to routers either. {@link RolloutPreview} reports
 * the result to {@code apply --all}, the command that installs a configuration on all directors.
 */
final class RemovedServerFinder {
  private RemovedServerFinder() {}

  /**
   * Returns one entry for each service of {@code before} that loses servers in {@code next}. If an
   * entry's {@code allBut} is true, the entry lists the servers that stay, and otherwise the
   * servers that are removed.
   */
  static List<Departure> between(ServicePlan before, ServicePlan next) {
    Map<VirtualServer.Key, VirtualServer> remaining = poolsByService(next);
    List<Departure> all = new ArrayList<>();
    poolsByService(before)
        .forEach((key, old) -> {
          VirtualServer pool = remaining.get(key);
          String name = ChangedServers.serviceName(key);
          if (pool == null || (hasManagedVip(before, key) && !hasManagedVip(next, key))) {
            all.add(new Departure(name, true, List.of()));
          } else if (!old.sources().isEmpty() && pool.sources().isEmpty()) {
            all.add(new Departure(name, true, List.copyOf(endpoints(next, pool, key))));
          } else if (!old.realServers().equals(pool.realServers())) {
            Set<String> removed = endpoints(before, old, key);
            removed.removeAll(endpoints(next, pool, key));
            if (!removed.isEmpty()) {
              all.add(new Departure(name, false, List.copyOf(removed)));
            }
          }
        });
    return all;
  }

  /**
   * Returns the pool of each service, which is the {@code virtual_server} block that lists its real
   * servers. The services of a {@code virtual_server_group} share one pool.
   */
  static Map<VirtualServer.Key, VirtualServer> poolsByService(ServicePlan plan) {
    Map<VirtualServer.Key, VirtualServer> services = new LinkedHashMap<>();
    plan.pools()
        .forEach((key, pool) ->
            plan.groups().members(key).forEach(member -> services.put(member, pool)));
    return services;
  }

  /**
   * Returns whether the service's address belongs to a VRRP instance or is announced to routers.
   */
  private static boolean hasManagedVip(ServicePlan plan, VirtualServer.Key service) {
    return plan.owners().byAddress().containsKey(service.address())
        || plan.owners().announced().contains(service.address());
  }

  private static Set<String> endpoints(
      ServicePlan plan, VirtualServer pool, VirtualServer.Key service) {
    Set<String> endpoints = new LinkedHashSet<>();
    pool.realServers().stream()
        .map(real -> new RealKey(real.address(), real.port()))
        .map(real -> plan.groups().serverEndpoint(pool.key(), service, real))
        .forEach(real -> endpoints.add(Addresses.endpoint(real.address(), real.port())));
    return endpoints;
  }
}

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

/** Finds the real servers whose connections another configuration would break. */
final class Departures {
  private Departures() {}

  static List<Departure> between(ServicePlan before, ServicePlan next) {
    Map<VirtualServer.Key, VirtualServer> remaining = services(next);
    List<Departure> all = new ArrayList<>();
    services(before)
        .forEach((key, old) -> {
          VirtualServer pool = remaining.get(key);
          String name = ChangedServers.name(key);
          if (pool == null || (isVirtual(before, key) && !isVirtual(next, key))) {
            all.add(new Departure(name, true, List.of()));
          } else if (!old.sources().isEmpty() && pool.sources().isEmpty()) {
            all.add(new Departure(name, true, List.copyOf(endpoints(next, pool, key))));
          } else if (!old.realServers().equals(pool.realServers())) {
            Set<String> gone = endpoints(before, old, key);
            gone.removeAll(endpoints(next, pool, key));
            if (!gone.isEmpty()) {
              all.add(new Departure(name, false, List.copyOf(gone)));
            }
          }
        });
    return all;
  }

  /** The pool of each service; those of a group share one. */
  static Map<VirtualServer.Key, VirtualServer> services(ServicePlan plan) {
    Map<VirtualServer.Key, VirtualServer> services = new LinkedHashMap<>();
    plan.pools()
        .forEach((key, pool) ->
            plan.groups().members(key).forEach(member -> services.put(member, pool)));
    return services;
  }

  private static boolean isVirtual(ServicePlan plan, VirtualServer.Key service) {
    return plan.owners().byAddress().containsKey(service.address())
        || plan.owners().announced().contains(service.address());
  }

  private static Set<String> endpoints(
      ServicePlan plan, VirtualServer pool, VirtualServer.Key service) {
    Set<String> endpoints = new LinkedHashSet<>();
    pool.realServers().stream()
        .map(real -> new RealKey(real.address(), real.port()))
        .map(real -> plan.groups().place(pool.key(), service, real))
        .forEach(real -> endpoints.add(Addresses.endpoint(real.address(), real.port())));
    return endpoints;
  }
}

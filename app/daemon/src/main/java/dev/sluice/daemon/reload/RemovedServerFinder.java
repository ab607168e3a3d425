package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.Departure;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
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
   * Returns one entry for each running service that loses servers. If an entry's {@code allBut} is
   * true, the entry lists the servers that stay, and otherwise the servers that are removed.
   */
  static List<Departure> find(PlanDifference plans) {
    List<Departure> all = new ArrayList<>();
    for (PlanDifference.Running service : plans.running) {
      VirtualServer.Key key = service.key();
      VirtualServer old = service.old();
      VirtualServer pool = service.pool();
      String name = PlanDifference.name(key);
      if (pool == null || (hasManagedVip(plans.before, key) && !hasManagedVip(plans.next, key))) {
        all.add(new Departure(name, true, List.of()));
      } else if (!old.sources().isEmpty() && pool.sources().isEmpty()) {
        all.add(new Departure(name, true, List.copyOf(endpoints(plans.next, pool, key))));
      } else if (!old.realServers().equals(pool.realServers())) {
        Set<String> removed = endpoints(plans.before, old, key);
        removed.removeAll(endpoints(plans.next, pool, key));
        if (!removed.isEmpty()) {
          all.add(new Departure(name, false, List.copyOf(removed)));
        }
      }
    }
    return all;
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
        .map(real -> PlanDifference.serverOf(plan, pool, service, real))
        .forEach(real -> endpoints.add(Addresses.endpoint(real.address(), real.port())));
    return endpoints;
  }
}

package dev.sluice.director.readiness;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.FirewallMarkRules;
import dev.sluice.director.readiness.VipReadinessConditions.Fallback;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Finds the services that belong to a VIP. An ordinary service, whose mark is 0, belongs to its own
 * address. A firewall-mark service belongs to every address that its {@code match} rules cover.
 * {@link ReadinessEvaluator#finder} creates a finder for the current services; it has no state of
 * its own.
 *
 * @param members returns the services that a pool of real servers backs
 * @param rules the rules that assign firewall marks
 * @param inPlane returns whether the data plane has loaded a service
 */
public record VipServiceFinder(
    Function<VirtualServer.Key, List<VirtualServer.Key>> members,
    List<ServiceTable.MarkRule> rules,
    Predicate<VirtualServer.Key> inPlane) {

  /**
   * Returns the services of each address, with their states according to the table and the pools.
   */
  public Map<InetAddress, List<VipReadinessConditions.Service>> servicesByAddress(
      Collection<InetAddress> addresses,
      Collection<ServicePool> pools,
      List<ServiceTable.Service> table) {
    Map<InetAddress, List<VipReadinessConditions.Service>> found = new HashMap<>();
    addresses.forEach(address -> found.put(address, new ArrayList<>()));
    Map<VirtualServer.Key, ServicePool> poolOf = new HashMap<>();
    for (ServicePool pool : pools) {
      members.apply(pool.key()).forEach(member -> poolOf.putIfAbsent(member, pool));
    }
    for (ServiceTable.Service service : table) {
      VirtualServer.Key key = service.key();
      for (InetAddress address : key.mark() == 0 ? Set.of(key.address()) : found.keySet()) {
        List<VipReadinessConditions.Service> services = found.get(address);
        if (services != null && belongsTo(key, address)) {
          ServicePool pool = poolOf.get(key); // null for a service from ipvsadm
          services.add(
              VipReadinessConditions.Service.of(
                  service,
                  inPlane.test(key),
                  pool == null || isQuorate(pool),
                  pool == null || pool.hasProvenServer(),
                  pool == null ? Fallback.NONE : fallback(pool)));
        }
      }
    }
    return found;
  }

  private static Fallback fallback(ServicePool pool) {
    if (pool.isSorryServerActive()) {
      return Fallback.SORRY_SERVER;
    }
    return pool.failsOpen() ? Fallback.FAIL_OPEN : Fallback.NONE;
  }

  static boolean isQuorate(ServicePool pool) {
    return pool.state() != ServiceState.BELOW_QUORUM && pool.state() != ServiceState.DOWN;
  }

  /** Returns whether clients of the address come to this service. */
  public boolean belongsTo(VirtualServer.Key service, InetAddress address) {
    return service.mark() == 0
        ? service.address().equals(address)
        : FirewallMarkRules.canMatch(rules, service, address);
  }

  /** Returns whether clients of any of the addresses come to this service. */
  public boolean belongsTo(VirtualServer.Key service, Set<InetAddress> addresses) {
    return service.mark() == 0
        ? addresses.contains(service.address())
        : addresses.stream().anyMatch(address -> belongsTo(service, address));
  }
}

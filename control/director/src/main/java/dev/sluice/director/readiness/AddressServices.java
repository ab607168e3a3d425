package dev.sluice.director.readiness;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.MarkRules;
import dev.sluice.director.readiness.AddressConditions.Fallback;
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
 * Finds the services of addresses; one by firewall mark belongs to those that its rules match.
 * Pure.
 *
 * @param members the services of a pool
 * @param inPlane whether the plane has a service
 */
public record AddressServices(
    Function<VirtualServer.Key, List<VirtualServer.Key>> members,
    List<ServiceTable.MarkRule> rules,
    Predicate<VirtualServer.Key> inPlane) {

  /** The services of each address, as table and pools have them. */
  public Map<InetAddress, List<AddressConditions.Service>> of(
      Collection<InetAddress> addresses,
      Collection<ServicePool> pools,
      List<ServiceTable.Service> table) {
    Map<InetAddress, List<AddressConditions.Service>> found = new HashMap<>();
    addresses.forEach(address -> found.put(address, new ArrayList<>()));
    Map<VirtualServer.Key, ServicePool> poolOf = new HashMap<>();
    for (ServicePool pool : pools) {
      members.apply(pool.key()).forEach(member -> poolOf.putIfAbsent(member, pool));
    }
    for (ServiceTable.Service service : table) {
      VirtualServer.Key key = service.key();
      for (InetAddress address : key.mark() == 0 ? Set.of(key.address()) : found.keySet()) {
        List<AddressConditions.Service> its = found.get(address);
        if (its != null && isFor(key, address)) {
          ServicePool pool = poolOf.get(key); // one that was made by hand has none
          its.add(
              AddressConditions.Service.of(
                  service,
                  inPlane.test(key),
                  pool == null || isQuorate(pool),
                  pool == null || pool.proven(),
                  pool == null ? Fallback.NONE : fallback(pool)));
        }
      }
    }
    return found;
  }

  private static Fallback fallback(ServicePool pool) {
    if (pool.sorryActive()) {
      return Fallback.SORRY_SERVER;
    }
    return pool.failsOpen() ? Fallback.FAIL_OPEN : Fallback.NONE;
  }

  static boolean isQuorate(ServicePool pool) {
    return pool.state() != ServiceState.BELOW_QUORUM && pool.state() != ServiceState.DOWN;
  }

  /** Whether clients of the address come to this service. */
  public boolean isFor(VirtualServer.Key service, InetAddress address) {
    return service.mark() == 0
        ? service.address().equals(address)
        : MarkRules.match(rules, service, address);
  }

  /** The same for any of some addresses. */
  public boolean isFor(VirtualServer.Key service, Set<InetAddress> addresses) {
    return service.mark() == 0
        ? addresses.contains(service.address())
        : addresses.stream().anyMatch(address -> isFor(service, address));
  }
}

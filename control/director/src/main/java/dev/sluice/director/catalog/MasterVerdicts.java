package dev.sluice.director.catalog;

import dev.sluice.check.CheckResult;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolInput;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.RealState;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.ServiceHealth;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A director that has returned takes the master's verdict on a server, until a check of its own has
 * ended that began after the return.
 */
final class MasterVerdicts {
  private final ServiceCatalog catalog;
  private final AddressTable addresses;

  /** The pools that may still have such a server. */
  private final LinkedHashSet<VirtualServer.Key> unverified = new LinkedHashSet<>();

  private long returnedNanos = CheckResult.NEVER;

  /** The process stood still, so even its passed checks are out of date. */
  private boolean slept;

  MasterVerdicts(ServiceCatalog catalog, AddressTable addresses) {
    this.catalog = catalog;
    this.addresses = addresses;
  }

  void onReturn(boolean woke, long now) {
    slept = woke || (slept && areWanted());
    returnedNanos = now;
    catalog.all().forEach(pool -> unverified.add(pool.key()));
  }

  /** When this director last returned; {@link CheckResult#NEVER} before its start. */
  long returnedNanos() {
    return returnedNanos;
  }

  boolean areWanted() {
    while (!unverified.isEmpty() && !isUnverified(catalog.pool(unverified.getFirst()))) {
      unverified.removeFirst();
    }
    return !unverified.isEmpty();
  }

  /** Suspended checks would never replace the master's verdict. */
  private boolean isUnverified(@Nullable ServicePool pool) {
    return pool != null
        && !addresses.suspendsChecks(pool.config())
        && pool.hasUnverified(returnedNanos);
  }

  /**
   * With {@code ha_suspend} no check runs before the takeover, so the servers that are down on the
   * master wait for one.
   */
  void adoptForSuspended(List<ServiceHealth.Service> ofMaster, long now) {
    Set<VirtualServer.Key> done = new HashSet<>();
    for (ServiceHealth.Service service : ofMaster) {
      ServicePool pool = catalog.poolOf(service.key());
      if (pool != null && addresses.suspendsChecks(pool.config()) && done.add(pool.key())) {
        Set<RealKey> waiting = pool.waiting();
        Map<RealKey, Boolean> verdicts = credible(pool, service);
        verdicts.entrySet().removeIf(up -> up.getValue() && !waiting.contains(up.getKey()));
        catalog.pools().step(pool.key(), new PoolInput.Adopted(verdicts, now), now);
      }
    }
  }

  void adopt(List<ServiceHealth.Service> ofMaster, long now) {
    if (!areWanted()) {
      return;
    }
    // The entries of a group share a pool, which must not follow them in turns.
    Set<VirtualServer.Key> open = new HashSet<>(unverified);
    for (ServiceHealth.Service service : ofMaster) {
      ServicePool pool = catalog.poolOf(service.key());
      if (pool != null && service.forwarded() && open.remove(pool.key()) && isUnverified(pool)) {
        catalog
            .pools()
            .step(pool.key(), new PoolInput.Adopted(credible(pool, service), returnedNanos), now);
      }
    }
  }

  /** A dead server also counts as up while a drain or {@code fail_open} keeps its connections. */
  private static Map<RealKey, Boolean> verdictsIn(ServiceHealth.Service service) {
    boolean olderVersion =
        service.quorum() && service.servers().stream().noneMatch(ServiceHealth.Server::scheduled);
    Map<RealKey, Boolean> all = new HashMap<>();
    service.servers().stream()
        .filter(server -> !server.presumed())
        .filter(server -> !server.up() || server.scheduled() || olderVersion)
        .forEach(server -> all.put(server.key(), server.up()));
    return all;
  }

  /**
   * When two directors meet again, both count as returned, and the peer may be the one that was cut
   * off. So a director that is serving clients keeps the verdicts that it has, and servers that
   * have passed a check here stay if the quorum needs them.
   */
  private Map<RealKey, Boolean> credible(ServicePool pool, ServiceHealth.Service ofMaster) {
    Map<RealKey, Boolean> theirs = verdictsIn(ofMaster);
    PoolStatus status = pool.status();
    boolean serving = status.quorumUp() && !slept && !addresses.isElsewhere(ofMaster.key());
    Set<RealKey> presumed = Set.copyOf(pool.presumed());
    Map<RealKey, Boolean> verdicts = new HashMap<>();
    for (PoolStatus.Real real : status.reals()) {
      Boolean up =
          theirs.get(catalog.plan().groups().place(pool.key(), ofMaster.key(), real.key()));
      boolean unknown = real.state() == RealState.UNCHECKED || presumed.contains(real.key());
      if (up != null && (unknown || !serving)) {
        verdicts.put(real.key(), up);
      }
    }
    long left =
        status.reals().stream()
            .filter(real -> verdicts.getOrDefault(real.key(), real.alive()))
            .mapToLong(PoolStatus.Real::checkedWeight)
            .sum();
    if (left < Math.max(1, status.quorum())) {
      status.reals().stream()
          .filter(real -> real.alive() && !presumed.contains(real.key()))
          .forEach(real -> verdicts.remove(real.key(), false));
    }
    return verdicts;
  }
}

package dev.sluice.director.election;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.port.Moment;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * A service that does not have a proven quorum.
 *
 * @param lost false: it has one, but only with servers whose first checks have no verdict yet
 * @param roundNanos by how much another director's checks may see the same failure later
 */
record QuorumGap(boolean lost, long roundNanos) {
  /** For the peer's report to arrive, and for checks that start late. */
  private static final long MARGIN_NANOS = 2 * Moment.SECOND;

  /** All such services. Suspended checks say nothing. */
  static Map<VirtualServer.Key, QuorumGap> of(ServiceCatalog catalog, AddressTable addresses) {
    Map<VirtualServer.Key, QuorumGap> all = new LinkedHashMap<>();
    for (ServicePool pool : catalog.all()) {
      boolean lost = pool.state() == ServiceState.DOWN || pool.state() == ServiceState.BELOW_QUORUM;
      if ((lost || !isProven(pool)) && !addresses.suspendsChecks(pool.config())) {
        var gap = new QuorumGap(lost, round(pool.config()));
        catalog.plan().members(pool.key()).forEach(service -> all.putIfAbsent(service, gap));
      }
    }
    return all;
  }

  private static boolean isProven(ServicePool pool) {
    Set<RealKey> presumed = Set.copyOf(pool.presumed());
    if (presumed.isEmpty()) {
      return true;
    }
    long proven =
        pool.status().reals().stream()
            .filter(real -> real.alive() && !presumed.contains(real.key()))
            .mapToLong(PoolStatus.Real::checkedWeight)
            .sum();
    VirtualServer.Pool rules = pool.config().pool();
    return proven >= Math.max(1, rules.quorum() - rules.hysteresis());
  }

  private static long round(VirtualServer service) {
    long longest = 0;
    for (RealServer server : service.realServers()) {
      for (Checker checker : server.healthChecks()) {
        Checker.Pace pace = checker.pace();
        Duration whileDown = pace.rhythm() == null ? null : pace.rhythm().whileDown();
        long pause =
            Math.max(pace.delayLoop().toNanos(), whileDown == null ? 0 : whileDown.toNanos());
        longest = Math.max(longest, pause + checker.timeout().toNanos());
      }
    }
    return longest + MARGIN_NANOS;
  }
}

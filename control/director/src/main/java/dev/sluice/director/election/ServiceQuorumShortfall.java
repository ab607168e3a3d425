package dev.sluice.director.election;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.port.ClockReading;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Describes a service whose quorum, the required weight of healthy servers, is lost or not proven
 * yet. The code calls such a shortfall a <em>gap</em>. {@link QuorumTracker} compares the gaps with
 * those of the other directors, to decide whether a VIP should move.
 *
 * @param lost true if the quorum is lost; false if it is reached only by counting presumed servers,
 *     whose first checks have no result yet
 * @param roundNanos the duration of one round of the service's checks, which is how much later
 *     another director may detect the same failure
 */
record ServiceQuorumShortfall(boolean lost, long roundNanos) {
  /** The extra time for the peer's report to arrive, and for checks that start late. */
  private static final long MARGIN_NANOS = 2 * ClockReading.SECOND;

  /**
   * Returns the gap of every service that has one. Services whose checks are suspended are skipped,
   * because their health is unknown.
   */
  static Map<VirtualServer.Key, ServiceQuorumShortfall> findAll(
      ServiceCatalog catalog, VipOwnershipTable addresses) {
    Map<VirtualServer.Key, ServiceQuorumShortfall> all = new LinkedHashMap<>();
    for (ServicePool pool : catalog.all()) {
      boolean lost = pool.state() == ServiceState.DOWN || pool.state() == ServiceState.BELOW_QUORUM;
      if ((lost || !isProven(pool)) && !addresses.suspendsChecks(pool.config())) {
        var gap = new ServiceQuorumShortfall(lost, checkRoundNanos(pool.config()));
        catalog.plan().members(pool.key()).forEach(service -> all.putIfAbsent(service, gap));
      }
    }
    return all;
  }

  /**
   * Returns whether a pool would keep its quorum without the servers that are only presumed alive.
   */
  private static boolean isProven(ServicePool pool) {
    Set<RealKey> presumed = Set.copyOf(pool.presumedServers());
    if (presumed.isEmpty()) {
      return true;
    }
    long provenWeight =
        pool.status().reals().stream()
            .filter(real -> real.alive() && !presumed.contains(real.key()))
            .mapToLong(PoolStatus.Real::checkedWeight)
            .sum();
    VirtualServer.Pool rules = pool.config().pool();
    return provenWeight >= Math.max(1, rules.quorum() - rules.hysteresis());
  }

  /** Returns the largest sum of interval and timeout among the service's checks, plus a margin. */
  private static long checkRoundNanos(VirtualServer service) {
    long maxNanos = 0;
    for (RealServer server : service.realServers()) {
      for (Checker checker : server.healthChecks()) {
        Checker.Pace timing = checker.pace();
        Duration whileDown = timing.rhythm() == null ? null : timing.rhythm().whileDown();
        long intervalNanos =
            Math.max(timing.delayLoop().toNanos(), whileDown == null ? 0 : whileDown.toNanos());
        maxNanos = Math.max(maxNanos, intervalNanos + checker.timeout().toNanos());
      }
    }
    return maxNanos + MARGIN_NANOS;
  }
}

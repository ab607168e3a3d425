package dev.sluice.director.catalog;

import dev.sluice.check.ProbeReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Pauses real servers whose client handshakes fail, for services with {@code redispatch}. A paused
 * server gets no new clients, although its regular health check has not marked it down yet.
 *
 * <p>Failed handshakes alone pause nothing. When the data plane reports them, the server is
 * <em>probed</em>: its health checks make an extra attempt immediately. Only a failed probe pauses
 * the server. This class limits the rate of probes, and passes inputs to one {@link
 * PoolPauseTracker} per affected pool (the servers of one virtual server), which makes the
 * decisions. It holds no state while handshakes succeed.
 *
 * <p>{@code Director} calls it on the core thread.
 */
public final class ServerPauseManager {
  /**
   * The limit on newly probed servers, for all services together. Each check also has its own
   * limit.
   */
  private static final int MAX_TRIGGERS_PER_SECOND = 200;

  private final ServiceCatalog catalog;
  private final ServiceReconciler services;
  private final VipOwnershipTable addresses;
  private final EffectOutbox out;
  private final Map<VirtualServer.Key, PoolPauseTracker> trackers = new LinkedHashMap<>();
  private int triggersThisSecond;
  private long seenExclusionVersion;
  private long seenRejoinNanos;

  public ServerPauseManager(
      ServiceCatalog catalog,
      ServiceReconciler services,
      VipOwnershipTable addresses,
      EffectOutbox out) {
    this.catalog = catalog;
    this.services = services;
    this.addresses = addresses;
    this.out = out;
  }

  /**
   * Starts a probe of the server whose handshakes have failed, unless the rate limit is reached.
   */
  public void on(DirectorInput.HandshakesFailed failed) {
    ServicePool pool = catalog.poolOf(failed.service());
    if (pool == null || !canPause(pool) || triggersThisSecond >= MAX_TRIGGERS_PER_SECOND) {
      return;
    }
    PoolPauseTracker tracker =
        trackers.computeIfAbsent(
            pool.key(), key -> new PoolPauseTracker(pool, excludedServers(key), out));
    for (RealKey server : pool.servers()) {
      if (server.address().equals(failed.server().address())
          && serverEndpoint(pool.key(), failed.service(), server).equals(failed.server())
          && tracker.markSuspect(server)) {
        triggersThisSecond++;
      }
    }
  }

  /**
   * Handles the report of a probe. A failure is ignored if the probe began before this director
   * last rejoined the network, because the director itself may have been cut off.
   */
  public void on(ProbeReport report) {
    PoolPauseTracker tracker = trackers.get(report.id().service());
    if (tracker != null
        && (report.kind() == ProbeReport.Kind.PASSED
            || report.beganNanos() >= services.rejoinedNanos())
        && tracker.on(report)) {
      services.checkRecoverable(tracker.pool());
    }
  }

  /**
   * Resets the rate limit, drops idle trackers and repeats the pending probes. Called once a
   * second.
   */
  public void tick() {
    triggersThisSecond = 0;
    trackers
        .values()
        .removeIf(tracker -> tracker.isIdle() && catalog.paused(tracker.pool().key()).isEmpty());
    trackers.values().forEach(PoolPauseTracker::tick);
  }

  /**
   * Updates the catalog's paused servers. Called directly before the data plane's table is built.
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged pool is the same object
  public void reconcile() {
    boolean rejoined = seenRejoinNanos != services.rejoinedNanos();
    seenRejoinNanos = services.rejoinedNanos();
    for (var iterator = trackers.values().iterator(); iterator.hasNext(); ) {
      PoolPauseTracker tracker = iterator.next();
      VirtualServer.Key key = tracker.pool().key();
      ServicePool pool = catalog.pool(key);
      if (pool == null) {
        iterator.remove();
        catalog.setPaused(key, Map.of());
        continue;
      }
      if (pool != tracker.pool() || seenExclusionVersion != catalog.exclusionVersion()) {
        tracker.updatePool(pool, excludedServers(key));
      }
      if (!canPause(pool)) {
        boolean redispatchEnabled = pool.config().limits().redispatch();
        tracker.cancelProbes(
            _ -> true, redispatchEnabled ? "its checks are suspended" : "redispatch is off");
      } else if (rejoined) {
        tracker.discardFailures();
      }
      if (tracker.reconcile()) {
        catalog.setPaused(key, tracker.pausedServers());
      }
    }
    seenExclusionVersion = catalog.exclusionVersion();
  }

  private boolean canPause(ServicePool pool) {
    return pool.config().limits().redispatch() && !addresses.suspendsChecks(pool.config());
  }

  /**
   * Returns a test for the pool's servers that get no clients for another reason: {@code
   * passive_check} has ejected them, or they send packets back to the director.
   */
  private Predicate<RealKey> excludedServers(VirtualServer.Key pool) {
    List<VirtualServer.Key> affected =
        catalog.plan().members(pool).stream().filter(catalog::hasExcludedServers).toList();
    return server ->
        affected.stream()
            .anyMatch(service -> {
              RealKey endpoint = serverEndpoint(pool, service, server);
              return catalog.isEjected(service, endpoint) || catalog.isLooping(service, endpoint);
            });
  }

  private RealKey serverEndpoint(
      VirtualServer.Key pool, VirtualServer.Key service, RealKey server) {
    return catalog.plan().groups().serverEndpoint(pool, service, server);
  }

  /** Discards the cached results, so that the next round computes them from the inputs. */
  public void recompute() {
    seenExclusionVersion = -1;
  }
}

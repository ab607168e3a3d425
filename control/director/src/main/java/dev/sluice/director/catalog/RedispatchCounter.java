package dev.sluice.director.catalog;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the connections that the data plane has redispatched, that is, moved from a server that
 * did not accept them to another server, and logs them.
 *
 * <p>Clients on lossy networks cause redispatches all day. So only a server's first redispatches
 * are logged at once. Later ones are summed over intervals that double as long as redispatches
 * continue. {@code Director} calls this class on the core thread.
 */
public final class RedispatchCounter {
  /**
   * The first logging interval. It is longer than the time between two reports of the data plane.
   */
  private static final long MIN_INTERVAL_NANOS = 2 * ClockReading.SECOND;

  private static final long MAX_INTERVAL_NANOS = 60 * ClockReading.SECOND;

  private final ServiceCatalog catalog;
  private final EffectOutbox out;
  private final Map<Server, Long> totals = new HashMap<>();
  private final Map<Server, Interval> openIntervals = new LinkedHashMap<>();
  private boolean planChanged;

  private record Server(VirtualServer.Key service, RealKey real) {}

  /** A server's current logging interval, with the total that had been logged when it began. */
  private record Interval(long endNanos, long lengthNanos, long reportedTotal) {}

  public RedispatchCounter(ServiceCatalog catalog, EffectOutbox out) {
    this.catalog = catalog;
    this.out = out;
  }

  /**
   * Adds redispatched connections to a server's total, and logs them at once unless a logging
   * interval is running for the server.
   */
  public void on(DirectorInput.Redispatched moved, ClockReading now) {
    var server = new Server(moved.service(), moved.server());
    long total = totals.merge(server, moved.connections(), Long::sum);
    if (!openIntervals.containsKey(server)) {
      openIntervals.put(
          server, new Interval(now.nanos() + MIN_INTERVAL_NANOS, MIN_INTERVAL_NANOS, total));
      logRedispatches(server, moved.connections());
    }
  }

  /**
   * Notes that servers may have left the configuration. The next {@link #tick} drops their totals.
   */
  public void planChanged() {
    planChanged = true;
  }

  /** Logs the intervals that have ended. Called once a second. */
  public void tick(ClockReading now) {
    for (Server server : List.copyOf(openIntervals.keySet())) {
      openIntervals.computeIfPresent(
          server,
          (_, interval) ->
              now.nanos() < interval.endNanos ? interval : nextInterval(server, interval, now));
    }
    if (planChanged) {
      planChanged = false;
      totals
          .keySet()
          .removeIf(server -> !openIntervals.containsKey(server) && !isConfigured(server));
    }
  }

  /**
   * Logs an ended interval and returns the next one, or returns null if nothing was redispatched.
   */
  private @Nullable Interval nextInterval(Server server, Interval ended, ClockReading now) {
    long total = total(server.service, server.real);
    if (total == ended.reportedTotal) {
      return null;
    }
    logRedispatches(server, total - ended.reportedTotal);
    long nanos = Math.min(MAX_INTERVAL_NANOS, 2 * ended.lengthNanos);
    return new Interval(now.nanos() + nanos, nanos, total);
  }

  private boolean isConfigured(Server server) {
    ServicePool pool = catalog.poolOf(server.service);
    return pool != null && catalog.plan().groups().hasServer(pool, server.service, server.real);
  }

  private void logRedispatches(Server server, long connections) {
    out.addEvent(
        new JournalEvent.Redispatched(
            server.service,
            server.real,
            connections,
            catalog.names().of(server.service, server.real)));
  }

  /**
   * Returns the number of connections that were moved away from the server since the daemon
   * started.
   */
  public long total(VirtualServer.Key service, RealKey server) {
    return totals.isEmpty() ? 0 : totals.getOrDefault(new Server(service, server), 0L);
  }
}

package dev.sluice.director.catalog;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the connections that the plane has moved away from each server. Lossy clients cause moves
 * all day, so the events sum them up over intervals that double while moves go on.
 */
public final class Redispatches {
  /** Longer than that between the plane's reports. */
  private static final long FIRST_INTERVAL = 2 * Moment.SECOND;

  private static final long LONGEST_INTERVAL = 60 * Moment.SECOND;

  private final ServiceCatalog catalog;
  private final Outbox out;
  private final Map<Server, Long> totals = new HashMap<>();
  private final Map<Server, Interval> recent = new LinkedHashMap<>();
  private boolean planChanged;

  private record Server(VirtualServer.Key service, RealKey real) {}

  private record Interval(long endNanos, long nanos, long reportedTotal) {}

  /** Begins at zero. */
  public Redispatches(ServiceCatalog catalog, Outbox out) {
    this.catalog = catalog;
    this.out = out;
  }

  /** Counts moves. The first ones are reported at once. */
  public void on(Input.Redispatched moved, Moment now) {
    var server = new Server(moved.service(), moved.server());
    long total = totals.merge(server, moved.connections(), Long::sum);
    if (!recent.containsKey(server)) {
      recent.put(server, new Interval(now.nanos() + FIRST_INTERVAL, FIRST_INTERVAL, total));
      report(server, moved.connections());
    }
  }

  /** Servers may have left the configuration. */
  public void planChanged() {
    planChanged = true;
  }

  /** Once a second. */
  public void tick(Moment now) {
    for (Server server : List.copyOf(recent.keySet())) {
      recent.computeIfPresent(
          server,
          (_, interval) ->
              now.nanos() < interval.endNanos ? interval : next(server, interval, now));
    }
    if (planChanged) {
      planChanged = false;
      totals.keySet().removeIf(server -> !recent.containsKey(server) && !isConfigured(server));
    }
  }

  private @Nullable Interval next(Server server, Interval ended, Moment now) {
    long total = total(server.service, server.real);
    if (total == ended.reportedTotal) {
      return null;
    }
    report(server, total - ended.reportedTotal);
    long nanos = Math.min(LONGEST_INTERVAL, 2 * ended.nanos);
    return new Interval(now.nanos() + nanos, nanos, total);
  }

  private boolean isConfigured(Server server) {
    ServicePool pool = catalog.poolOf(server.service);
    return pool != null && catalog.plan().groups().has(pool, server.service, server.real);
  }

  private void report(Server server, long connections) {
    out.event(
        new JournalEvent.Redispatched(
            server.service,
            server.real,
            connections,
            catalog.names().of(server.service, server.real)));
  }

  /** The connections that were moved away from a server since the daemon started. */
  public long total(VirtualServer.Key service, RealKey server) {
    return totals.isEmpty() ? 0 : totals.getOrDefault(new Server(service, server), 0L);
  }
}

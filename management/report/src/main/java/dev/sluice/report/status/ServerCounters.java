package dev.sluice.report.status;

import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The counters of a service's servers, which are asked for in about the plane's order. */
final class ServerCounters {
  private final List<Plane.RealCounters> counted;
  private int next;
  private @Nullable Map<RealKey, Plane.RealCounters> byServer;

  /** The counters of a service's servers; null: nobody counts. */
  ServerCounters(Plane.@Nullable ServiceCounters of) {
    this.counted = of == null ? List.of() : of.reals();
  }

  /** The counters of this server; zeros: nothing was counted. */
  Plane.RealCounters of(RealKey server) {
    if (next < counted.size() && counted.get(next).key().equals(server)) {
      return counted.get(next++);
    }
    Map<RealKey, Plane.RealCounters> known = byServer;
    if (known == null) {
      known = new HashMap<>();
      for (Plane.RealCounters c : counted) {
        known.putIfAbsent(c.key(), c);
      }
      byServer = known;
    }
    Plane.RealCounters found = known.get(server);
    return found == null ? new Plane.RealCounters(server, 0, 0, Plane.Counters.NONE) : found;
  }
}

package dev.sluice.report.status;

import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the data plane's counters for each real server of one service. Callers usually ask in the
 * order in which the plane lists the servers, so a cursor finds most of them; a map is built only
 * as a fallback. An instance is used by one thread, to build one {@link ServiceSnapshot}.
 */
final class ServerCounterLookup {
  private final List<DataPlane.RealCounters> counted;
  private int next;
  private @Nullable Map<RealKey, DataPlane.RealCounters> byServer;

  /** Creates a lookup in a service's counters, which are null if the data plane has none. */
  ServerCounterLookup(DataPlane.@Nullable ServiceCounters of) {
    this.counted = of == null ? List.of() : of.reals();
  }

  /** Returns the counters of a server, or zeros if nothing was counted for it. */
  DataPlane.RealCounters of(RealKey server) {
    if (next < counted.size() && counted.get(next).key().equals(server)) {
      return counted.get(next++);
    }
    Map<RealKey, DataPlane.RealCounters> known = byServer;
    if (known == null) {
      known = new HashMap<>();
      for (DataPlane.RealCounters c : counted) {
        known.putIfAbsent(c.key(), c);
      }
      byServer = known;
    }
    DataPlane.RealCounters found = known.get(server);
    return found == null
        ? new DataPlane.RealCounters(server, 0, 0, DataPlane.Counters.NONE)
        : found;
  }
}

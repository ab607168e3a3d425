package dev.sluice.sync.ipvs;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;

/**
 * Caches the {@link LocalServiceIndex} of the current service table, and rebuilds it only when the
 * table or the timeouts have changed. The IPVS sync daemon uses the index to match synced
 * connections to services. Each of its two roles, master and backup, has its own instance, and uses
 * it on its own thread.
 */
final class LocalServiceIndexCache {
  private final LocalServiceSupplier source;
  private LocalServiceIndex cached = LocalServiceIndex.NONE;

  LocalServiceIndexCache(LocalServiceSupplier source) {
    this.source = source;
  }

  LocalServiceIndex current() {
    ServiceTable table = source.table();
    Timeouts timeouts = source.timeouts();
    if (!cached.matching(table, timeouts)) {
      cached = new LocalServiceIndex(table, timeouts);
    }
    return cached;
  }
}

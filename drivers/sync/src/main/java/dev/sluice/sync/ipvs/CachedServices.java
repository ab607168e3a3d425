package dev.sluice.sync.ipvs;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;

/** The present services, indexed again only when the table is another one. Used by one thread. */
final class CachedServices {
  private final ServiceSource source;
  private LocalServices last = LocalServices.NONE;

  CachedServices(ServiceSource source) {
    this.source = source;
  }

  LocalServices now() {
    ServiceTable table = source.table();
    Timeouts timeouts = source.timeouts();
    if (!last.of(table, timeouts)) {
      last = new LocalServices(table, timeouts);
    }
    return last;
  }
}

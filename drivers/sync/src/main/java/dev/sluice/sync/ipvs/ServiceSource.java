package dev.sluice.sync.ipvs;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;

/** The services whose connections are sent and received. Asked from any thread, often. */
public interface ServiceSource {
  /** The plane's table now: the same object while it is the same. */
  ServiceTable table();

  /** The timeouts of services without their own. */
  Timeouts timeouts();
}

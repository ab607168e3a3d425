package dev.sluice.sync.ipvs;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;

/**
 * Supplies the IPVS sync daemon with the local services, whose connections it sends and receives.
 * The methods are called frequently, and from any thread.
 */
public interface LocalServiceSupplier {
  /**
   * Returns the data plane's current service table. It must return the same object for as long as
   * the table is unchanged.
   */
  ServiceTable table();

  /** Returns the timeouts of services that do not configure their own. */
  Timeouts timeouts();
}

package dev.sluice.sync.ipvs;

import dev.sluice.lvs.connection.ConnectionStore;
import org.jspecify.annotations.Nullable;

/**
 * Provides the master role of the IPVS sync daemon, which multicasts the local connections, with
 * the connections that have changed. A <em>scan</em> is one numbered pass that finds the changes in
 * the connection table. All senders share the scans, because a connection store serves only one
 * reader at a time.
 */
public interface ConnectionChangeSource {
  /**
   * One scan of the connection table.
   *
   * @param tableId identifies the scanned table; see {@link ConnectionStore#table}
   */
  record Scan(long tableId, long number) {}

  /**
   * Waits for a scan that is newer than {@code last}.
   *
   * @param last the caller's previous scan, or null to accept any scan
   * @return the newest scan, or null if there was none within the timeout
   */
  @Nullable Scan awaitScan(@Nullable Scan last, long timeoutMillis) throws InterruptedException;

  /**
   * Reads one page of the connections that changed after a scan; see {@link
   * ConnectionStore#readChanges}.
   */
  ConnectionStore.Page readChanges(long afterScan, long cursor);
}

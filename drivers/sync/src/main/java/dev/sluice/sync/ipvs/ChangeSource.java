package dev.sluice.sync.ipvs;

import dev.sluice.lvs.connection.ConnectionStore;
import org.jspecify.annotations.Nullable;

/**
 * Scans of this director's connections, and the changes that they found. All senders share them,
 * because a store serves one reader at a time.
 */
public interface ChangeSource {
  /**
   * One scan of the connections.
   *
   * @param table as {@link ConnectionStore#table}
   */
  record Scan(long table, long number) {}

  /**
   * Waits for a scan that is newer than this one.
   *
   * @param last null: any
   * @return the newest; null: there was none in this time
   */
  @Nullable Scan next(@Nullable Scan last, long patienceMillis) throws InterruptedException;

  /** Reads a page of changes, see {@link ConnectionStore#changed}. */
  ConnectionStore.Page changed(long after, long from);
}

package dev.sluice.sync.ipvs;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.sync.ConnectionTableAccess;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ConnectionChangeSource} that scans the connection table on the caller's thread, whenever
 * the caller waits for changes, and at most ten times a second. That is sufficient as long as
 * nobody else needs scans. The daemon creates it for the master role of the IPVS sync daemon. It is
 * thread-safe.
 */
public final class ConnectionChangePoller implements ConnectionChangeSource {
  /**
   * The interval between scans, which is half of the age that a change may have when it is sent.
   */
  private static final long INTERVAL_MILLIS = 100;

  /** A page without connections. The cursor -1 says that no further page follows. */
  private static final ConnectionStore.Page EMPTY_PAGE = new ConnectionStore.Page(List.of(), -1);

  private final ConnectionTableAccess connections;
  private long lastScanNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS);

  /** Creates a poller for this director's connections. */
  public ConnectionChangePoller(ConnectionTableAccess connections) {
    this.connections = connections;
  }

  @Override
  public synchronized @Nullable Scan awaitScan(@Nullable Scan last, long timeoutMillis)
      throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    while (true) {
      long nextScanNanos = lastScanNanos + TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS);
      for (long now = System.nanoTime(); nextScanNanos - now > 0; now = System.nanoTime()) {
        TimeUnit.NANOSECONDS.timedWait(this, nextScanNanos - now);
      }
      lastScanNanos = System.nanoTime();
      ConnectionStore store = connections.store();
      if (store != null) {
        return new Scan(store.table(), store.scan());
      }
      if (lastScanNanos - deadline >= 0) {
        return null;
      }
    }
  }

  @Override
  public synchronized ConnectionStore.Page readChanges(long afterScan, long cursor) {
    ConnectionStore store = connections.store();
    return store == null ? EMPTY_PAGE : store.readChanges(afterScan, cursor);
  }
}

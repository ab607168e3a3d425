package dev.sluice.sync.ipvs;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.sync.ConnectionAccess;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Scans the connections whenever its caller waits for changes: enough where nobody else needs
 * scans.
 */
public final class ChangePoller implements ChangeSource {
  /** Interval of scans: half the age that a change may have when it is sent. */
  private static final long INTERVAL_MILLIS = 100;

  private static final ConnectionStore.Page NOTHING = new ConnectionStore.Page(List.of(), -1);

  private final ConnectionAccess connections;
  private long lastNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS);

  /** Reads changes from this director's connections. */
  public ChangePoller(ConnectionAccess connections) {
    this.connections = connections;
  }

  @Override
  public synchronized @Nullable Scan next(@Nullable Scan last, long patienceMillis)
      throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMillis);
    while (true) {
      long due = lastNanos + TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS);
      for (long now = System.nanoTime(); due - now > 0; now = System.nanoTime()) {
        TimeUnit.NANOSECONDS.timedWait(this, due - now);
      }
      lastNanos = System.nanoTime();
      ConnectionStore store = connections.store();
      if (store != null) {
        return new Scan(store.table(), store.look());
      }
      if (lastNanos - end >= 0) {
        return null;
      }
    }
  }

  @Override
  public synchronized ConnectionStore.Page changed(long after, long from) {
    ConnectionStore store = connections.store();
    return store == null ? NOTHING : store.changed(after, from);
  }
}

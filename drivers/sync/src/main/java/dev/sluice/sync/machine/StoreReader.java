package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.Page;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.codec.Message.Round;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Scans and reads this director's connections for all links, one at a time. The plane may replace
 * its table at any moment: what was read meanwhile is discarded.
 */
public final class StoreReader {
  private final Supplier<@Nullable ConnectionStore> stores;
  private final LongSupplier clock;

  /** Fair: the scan must not wait until a whole snapshot is sent. */
  private final ReentrantLock reading = new ReentrantLock(true);

  private long scans;

  /** Reads the store that {@code stores} has at each moment; null: nothing forwards here. */
  public StoreReader(Supplier<@Nullable ConnectionStore> stores, LongSupplier clock) {
    this.stores = stores;
    this.clock = clock;
  }

  /**
   * A scan.
   *
   * @param number the scan's number among all scans of all tables
   * @param scan the scan's number in this table
   */
  public record Scan(long number, long table, long scan, long atNanos) {}

  /** Connections, and the time from which their idle times count. */
  record DatedPage(Page page, long atNanos) {}

  /** The number of the table that holds what was entered here; null: nothing forwards here. */
  @Nullable Long holding() {
    reading.lock();
    try {
      ConnectionStore store = stores.get();
      return store == null ? null : store.holding();
    } finally {
      reading.unlock();
    }
  }

  /** The size of our table; 0: unknown. */
  long slots() {
    ConnectionStore store = stores.get();
    return store == null ? 0 : store.slots();
  }

  /** See {@link ConnectionStore#lastEviction}. */
  int lastEviction() {
    reading.lock();
    try {
      ConnectionStore store = stores.get();
      return store == null ? 0 : store.lastEviction();
    } finally {
      reading.unlock();
    }
  }

  /** A page of a round; null: our tables are others. */
  @Nullable DatedPage page(Round round, long from) {
    reading.lock();
    try {
      ConnectionStore store = stores.get();
      if (store == null || store.table() != round.table()) {
        return null;
      }
      long at = clock.getAsLong();
      Page page = store.changed(round.after(), from);
      return isStill(round.table()) ? new DatedPage(page, at) : null;
    } finally {
      reading.unlock();
    }
  }

  /** Servers that were removed since the last round of this receiver. */
  List<SharedConnection.Server> removed(Round round) {
    reading.lock();
    try {
      ConnectionStore store = stores.get();
      return store == null || store.table() != round.table()
          ? List.of()
          : store.removed(round.after());
    } finally {
      reading.unlock();
    }
  }

  /** Connections that are only beginning, while addresses change hands. */
  DatedPage halfOpen(Round round) {
    reading.lock();
    try {
      ConnectionStore store = stores.get();
      long at = clock.getAsLong();
      List<SharedConnection> found =
          store == null || store.table() != round.table() ? List.of() : store.halfOpen();
      return new DatedPage(new Page(found, -1), at);
    } finally {
      reading.unlock();
    }
  }

  /** Whether a table was not replaced while it was read. */
  private boolean isStill(long table) {
    ConnectionStore store = stores.get();
    return store != null && store.table() == table;
  }

  /** Whether a scan would find nothing that cannot wait for the next sign of life. */
  public boolean isQuiet() {
    reading.lock();
    try {
      ConnectionStore store = stores.get();
      return store != null && store.isQuiet();
    } finally {
      reading.unlock();
    }
  }

  /** Finds what has changed; null: there is no table, or it was replaced meanwhile. */
  public @Nullable Scan scan() {
    reading.lock();
    try {
      ConnectionStore store = stores.get();
      if (store == null) {
        return null;
      }
      long table = store.table();
      long at = clock.getAsLong();
      long scan = store.look();
      return isStill(table) ? new Scan(++scans, table, scan, at) : null;
    } finally {
      reading.unlock();
    }
  }
}

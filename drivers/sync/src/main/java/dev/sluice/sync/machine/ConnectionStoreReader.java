package dev.sluice.sync.machine;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.Page;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.codec.SyncMessage.Round;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives all sync links serialized access to the local connection table, because a {@link
 * ConnectionStore} serves only one reader at a time.
 *
 * <p>The scanner thread calls {@link #scan} to find changes. Each sender thread then reads, page by
 * page, the changes that its peer lacks, and sends them as one {@link Round}. The data plane may
 * replace its table at any moment, so a scan or a page is discarded if the table was replaced while
 * it was read.
 */
public final class ConnectionStoreReader {
  private final Supplier<@Nullable ConnectionStore> storeSupplier;
  private final LongSupplier clock;

  /**
   * The lock is fair, so that a scan does not have to wait until a whole snapshot has been sent.
   */
  private final ReentrantLock lock = new ReentrantLock(true);

  private long scanCount;

  /**
   * Creates a reader. {@code storeSupplier} returns the current store, or null while no data plane
   * is loaded.
   */
  public ConnectionStoreReader(
      Supplier<@Nullable ConnectionStore> storeSupplier, LongSupplier clock) {
    this.storeSupplier = storeSupplier;
    this.clock = clock;
  }

  /**
   * One scan of the connection table for changes.
   *
   * @param number the scan's sequence number across all tables
   * @param tableScan the scan's sequence number within its table
   */
  public record Scan(long number, long tableId, long tableScan, long atNanos) {}

  /** A page of connections, and the time to which their idle times are relative. */
  record DatedPage(Page page, long atNanos) {}

  /**
   * Returns an ID that changes whenever inserted connections may have been lost; see {@link
   * ConnectionStore#contentsId}. Returns null if no data plane is loaded.
   */
  @Nullable Long localTableId() {
    lock.lock();
    try {
      ConnectionStore store = storeSupplier.get();
      return store == null ? null : store.contentsId();
    } finally {
      lock.unlock();
    }
  }

  /** See {@link ConnectionStore#tick}. */
  public void tick() {
    lock.lock();
    try {
      ConnectionStore store = storeSupplier.get();
      if (store != null) {
        store.tick();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Returns the size of the local connection table, or 0 if it is unknown. */
  long slots() {
    ConnectionStore store = storeSupplier.get();
    return store == null ? 0 : store.capacity();
  }

  /** See {@link ConnectionStore#stampClock}. */
  long stampClock() {
    ConnectionStore store = storeSupplier.get();
    return store == null ? 0 : store.stampClock();
  }

  /** See {@link ConnectionStore#advanceStampClock}. */
  void advanceStampClock(long reading) {
    ConnectionStore store = storeSupplier.get();
    if (store != null) {
      store.advanceStampClock(reading);
    }
  }

  /**
   * Returns a value that changes when a live connection is evicted; see {@link
   * ConnectionStore#lastEviction}.
   */
  int lastEviction() {
    lock.lock();
    try {
      ConnectionStore store = storeSupplier.get();
      return store == null ? 0 : store.lastEviction();
    } finally {
      lock.unlock();
    }
  }

  /** Reads a page of a round. Returns null if the round's table has been replaced. */
  @Nullable DatedPage readPage(Round round, long cursor) {
    lock.lock();
    try {
      ConnectionStore store = storeSupplier.get();
      if (store == null || store.table() != round.tableId()) {
        return null;
      }
      long nowNanos = clock.getAsLong();
      Page page = store.readChanges(round.afterScan(), cursor);
      return isCurrentTable(round.tableId()) ? new DatedPage(page, nowNanos) : null;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the servers that were removed since the receiver's previous round. */
  List<SyncedConnection.Server> readRemovedServers(Round round) {
    lock.lock();
    try {
      ConnectionStore store = storeSupplier.get();
      return store == null || store.table() != round.tableId()
          ? List.of()
          : store.removedServers(round.afterScan());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the connections whose handshake is in progress, as a single page. They are sent during
   * a handover, a planned move of VIPs, and with a snapshot, whose receiver has had no sync
   * records.
   */
  DatedPage readHalfOpen(Round round) {
    lock.lock();
    try {
      ConnectionStore store = storeSupplier.get();
      long nowNanos = clock.getAsLong();
      List<SyncedConnection> found =
          store != null
                  && store.table() == round.tableId()
                  && (round.isSnapshot() || store.isInHandover())
              ? store.halfOpen()
              : List.of();
      return new DatedPage(new Page(found, -1), nowNanos);
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether the given table is still the current one. */
  private boolean isCurrentTable(long tableId) {
    ConnectionStore store = storeSupplier.get();
    return store != null && store.table() == tableId;
  }

  /** Returns whether a scan would find only changes that can wait for the next heartbeat. */
  public boolean isQuiet() {
    lock.lock();
    try {
      ConnectionStore store = storeSupplier.get();
      return store != null && store.isQuiet();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Scans the table for changes. Returns null if there is no table, if it was replaced during the
   * scan, or if the scan needs more time.
   */
  public @Nullable Scan scan() {
    lock.lock();
    try {
      ConnectionStore store = storeSupplier.get();
      if (store == null) {
        return null;
      }
      long tableId = store.table();
      long nowNanos = clock.getAsLong();
      long scan = store.scan();
      return scan != 0 && isCurrentTable(tableId)
          ? new Scan(++scanCount, tableId, scan, nowNanos - store.scanAgeNanos())
          : null;
    } finally {
      lock.unlock();
    }
  }
}

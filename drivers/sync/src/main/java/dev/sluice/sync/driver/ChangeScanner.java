package dev.sluice.sync.driver;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.Page;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.ConnectionAccess;
import dev.sluice.sync.codec.Message.Round;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Scans this director's connections for changes, for all threads that send them; and lets these
 * threads read the connections, one at a time. Without receivers there are no scans. A store
 * numbers its scans ({@link ConnectionStore#look}).
 */
final class ChangeScanner implements Runnable {
  private final ConnectionAccess access;
  private final Runnable eachTurn;
  private final Consumer<RuntimeException> broken;

  /** Fair: the scan must not wait until a whole snapshot is sent. */
  private final ReentrantLock reading = new ReentrantLock(true);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition change = lock.newCondition();
  private int receivers;
  private boolean closed;
  private long number;
  private @Nullable Scan last;

  /**
   * Begins when it is run.
   *
   * @param eachTurn runs after each scan
   * @param broken gets the exception of a scan that failed
   */
  ChangeScanner(ConnectionAccess access, Runnable eachTurn, Consumer<RuntimeException> broken) {
    this.access = access;
    this.eachTurn = eachTurn;
    this.broken = broken;
  }

  /**
   * A scan.
   *
   * @param number the scan's number among all scans of all tables
   * @param scan the scan's number in this table
   */
  record Scan(long number, long table, long scan, long atNanos) {}

  // --- reading ----------------------------------------------------------------------------------

  /** The number of the table that holds what was entered here; null: nothing forwards here. */
  @Nullable Long holding() {
    reading.lock();
    try {
      ConnectionStore store = access.store();
      return store == null ? null : store.holding();
    } finally {
      reading.unlock();
    }
  }

  /** A page of a round; null: our tables are others. */
  @Nullable Page page(Round round, long from) {
    reading.lock();
    try {
      ConnectionStore store = access.store();
      if (store == null || store.table() != round.table()) {
        return null;
      }
      Page page = store.changed(round.after(), from);
      return isStill(round.table()) ? page : null;
    } finally {
      reading.unlock();
    }
  }

  /** Servers that were removed since the last round of this receiver. */
  List<SharedConnection.Server> removed(Round round) {
    reading.lock();
    try {
      ConnectionStore store = access.store();
      return store == null || store.table() != round.table()
          ? List.of()
          : store.removed(round.after());
    } finally {
      reading.unlock();
    }
  }

  /** Connections that are only beginning, while addresses change hands. */
  List<SharedConnection> halfOpen(Round round) {
    reading.lock();
    try {
      ConnectionStore store = access.store();
      return store == null || store.table() != round.table() ? List.of() : store.halfOpen();
    } finally {
      reading.unlock();
    }
  }

  /** Whether a table was not replaced while it was read. */
  private boolean isStill(long table) {
    ConnectionStore store = access.store();
    return store != null && store.table() == table;
  }

  private @Nullable Scan scan() {
    reading.lock();
    try {
      ConnectionStore store = access.store();
      if (store == null) {
        return null;
      }
      long table = store.table();
      long at = System.nanoTime();
      long scan = store.look();
      return isStill(table) ? new Scan(++number, table, scan, at) : null;
    } catch (RuntimeException e) {
      broken.accept(e);
      return null;
    } finally {
      reading.unlock();
    }
  }

  // --- scanning ----------------------------------------------------------------------------------

  /** Adds a receiver. Returns the number of the last scan. */
  long join() {
    lock.lock();
    try {
      receivers++;
      change.signalAll();
      return last == null ? 0 : last.number();
    } finally {
      lock.unlock();
    }
  }

  void leave() {
    lock.lock();
    try {
      receivers--;
    } finally {
      lock.unlock();
    }
  }

  /** Has those that wait in {@link #after} look at their {@code urgent} again. */
  void wake() {
    lock.lock();
    try {
      change.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for a scan after this one; null: there is none in that time, or something is urgent.
   *
   * @throws IOException scanning has ended
   */
  @Nullable Scan after(long seen, long nanos, BooleanSupplier urgent)
      throws IOException, InterruptedException {
    lock.lock();
    try {
      long left = nanos;
      while (!closed
          && left > 0
          && !urgent.getAsBoolean()
          && (last == null || last.number() <= seen)) {
        left = change.awaitNanos(left);
      }
      if (closed) {
        throw new IOException("synchronisation has stopped here");
      }
      return last == null || last.number() <= seen ? null : last;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void run() {
    try {
      while (awaitReceivers()) {
        long began = System.nanoTime();
        Scan scan = scan();
        long took = System.nanoTime() - began;
        eachTurn.run();
        if (!rest(scan, began + Timing.betweenScans(took))) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean awaitReceivers() throws InterruptedException {
    lock.lock();
    try {
      while (receivers == 0 && !closed) {
        change.await();
      }
      return !closed;
    } finally {
      lock.unlock();
    }
  }

  private boolean rest(@Nullable Scan scan, long until) throws InterruptedException {
    lock.lock();
    try {
      if (scan != null) {
        last = scan;
        change.signalAll();
      }
      for (long left = until - System.nanoTime(); left > 0 && !closed; ) {
        left = change.awaitNanos(left);
      }
      return !closed;
    } finally {
      lock.unlock();
    }
  }

  void close() {
    lock.lock();
    try {
      closed = true;
      change.signalAll();
    } finally {
      lock.unlock();
    }
  }
}

package dev.sluice.sync.driver;

import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.sync.machine.ConnectionStoreReader;
import dev.sluice.sync.machine.ConnectionStoreReader.Scan;
import dev.sluice.sync.machine.SyncTiming;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The task of the scanner thread, which periodically scans the data plane's connection table for
 * changes, and wakes the sender threads after each scan.
 *
 * <p>Each sender thread sends the changed connections to one other director, its <em>receiver</em>.
 * All senders share the scans. The scanner has three modes:
 *
 * <ul>
 *   <li>Without receivers, it only lets the store do its periodic work.
 *   <li>While connections change, it scans about ten times a second, or four times if sync records
 *       report every new connection, or there are many peers.
 *   <li>After some seconds without a change, it is idle: it only polls whether the table is quiet,
 *       and scans when a sender requests a scan for its heartbeat.
 * </ul>
 *
 * <p>{@link SyncDriver} starts the thread, and each {@link SyncSenderTask} waits in {@link
 * #awaitScanAfter}. The methods other than {@link #run} may be called from any thread.
 */
final class ConnectionChangeScanner implements Runnable {
  private final ConnectionStoreReader reader;
  private final BooleanSupplier mayRelyOnRecords;
  private final BooleanSupplier mustSaveRounds;
  private final Runnable onIteration;
  private final Consumer<RuntimeException> onFailure;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition senderWakeup = lock.newCondition();
  private final Condition scannerWakeup = lock.newCondition();
  private final AtomicBoolean scanRequested = new AtomicBoolean();
  private volatile long lastActiveNanos = System.nanoTime();
  private volatile long lastWokenNanos = lastActiveNanos;

  /** For the link of each receiver, whether it gets all sync records. */
  private final Map<Object, Boolean> receivers = new HashMap<>();

  private volatile boolean closed;

  private @Nullable Scan lastScan;

  /**
   * Creates a scanner, which does nothing until it is run.
   *
   * @param mayRelyOnRecords whether all services have sync records, and nobody waits for a scan
   * @param mustSaveRounds whether there are too many receivers for frequent scans
   * @param onIteration called on the scanner thread several times a second
   * @param onFailure receives the exception of a failed scan
   */
  ConnectionChangeScanner(
      ConnectionStoreReader reader,
      BooleanSupplier mayRelyOnRecords,
      BooleanSupplier mustSaveRounds,
      Runnable onIteration,
      Consumer<RuntimeException> onFailure) {
    this.onFailure = onFailure;
    this.reader = reader;
    this.mayRelyOnRecords = mayRelyOnRecords;
    this.mustSaveRounds = mustSaveRounds;
    this.onIteration = onIteration;
  }

  /** Scans the table. Returns null if no scan is needed, or none is possible. */
  private @Nullable Scan scanIfNeeded() {
    boolean requested = scanRequested.getAndSet(false);
    try {
      reader.tick();
      if (!hasReceivers()) {
        return null;
      }
      if (!reader.isQuiet()) {
        lastActiveNanos = System.nanoTime();
      }
      return requested || !isIdle() ? reader.scan() : null;
    } catch (RuntimeException e) {
      onFailure.accept(e);
      return null;
    }
  }

  /** Registers a receiver. Returns the number of the last scan, or 0 if there was none. */
  long addReceiver(Object link) {
    lock.lock();
    try {
      receivers.put(link, false);
      lastActiveNanos = System.nanoTime();
      scannerWakeup.signal();
      return lastScan == null ? 0 : lastScan.number();
    } finally {
      lock.unlock();
    }
  }

  void setLossless(Object link, boolean lossless) {
    lock.lock();
    try {
      receivers.replace(link, lossless);
    } finally {
      lock.unlock();
    }
  }

  void removeReceiver(Object link) {
    lock.lock();
    try {
      receivers.remove(link);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Reports that the state of this director or of a sync link has changed. Wakes the senders, and
   * records the time for {@link #wasWokenRecently}.
   */
  void wake() {
    lastWokenNanos = System.nanoTime();
    wakeSenders();
  }

  /**
   * Ends idle mode, and makes the threads that wait in {@link #awaitScanAfter} evaluate their
   * {@code urgent} condition again.
   */
  void wakeSenders() {
    lock.lock();
    try {
      lastActiveNanos = System.nanoTime();
      scannerWakeup.signal();
      senderWakeup.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for a scan that is newer than {@code lastSeenScan}.
   *
   * @param maxDelayNanos the time after which the caller needs a scan, even if nothing has changed
   * @return the scan, or null if there is none in time for a heartbeat, or if {@code urgent} is
   *     true
   * @throws IOException if the scanner is closed
   */
  @Nullable Scan awaitScanAfter(long lastSeenScan, long maxDelayNanos, BooleanSupplier urgent)
      throws IOException, InterruptedException {
    lock.lock();
    try {
      if (!awaitNewerScan(lastSeenScan, maxDelayNanos, urgent)) {
        scanRequested.set(true);
        scannerWakeup.signal();
        boolean _ = awaitNewerScan(lastSeenScan, SyncTiming.IDLE_POLL_INTERVAL_NANOS, urgent);
      }
      if (closed) {
        throw new IOException("synchronisation has stopped here");
      }
      return lastScan == null || lastScan.number() <= lastSeenScan ? null : lastScan;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until there is a newer scan, something is urgent, or the scanner is closed. Returns false
   * on timeout.
   */
  private boolean awaitNewerScan(long lastSeenScan, long nanos, BooleanSupplier urgent)
      throws InterruptedException {
    long remainingNanos = nanos;
    while (!closed
        && !urgent.getAsBoolean()
        && (lastScan == null || lastScan.number() <= lastSeenScan)) {
      if (remainingNanos <= 0) {
        return false;
      }
      remainingNanos = senderWakeup.awaitNanos(remainingNanos);
    }
    return true;
  }

  /** Returns whether {@link #wake} was called in the last few seconds. */
  boolean wasWokenRecently() {
    return System.nanoTime() - lastWokenNanos <= SyncTiming.IDLE_DELAY_NANOS;
  }

  boolean isIdle() {
    return System.nanoTime() - lastActiveNanos > SyncTiming.IDLE_DELAY_NANOS;
  }

  @Override
  public void run() {
    try (var watch = StallMonitor.watch("the scan of connection sync", StallMonitor.Kind.LOOP)) {
      while (!closed) {
        watch.dueAt(System.nanoTime());
        onIteration.run();
        long startNanos = System.nanoTime();
        Scan scan = scanIfNeeded();
        long durationNanos = System.nanoTime() - startNanos;
        watch.dueAt(startNanos + SyncTiming.IDLE_POLL_INTERVAL_NANOS);
        publishAndSleep(scan, startNanos, durationNanos);
        watch.idle();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean hasReceivers() {
    lock.lock();
    try {
      return !receivers.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Publishes a scan to the senders, and sleeps until the next iteration is due. */
  private void publishAndSleep(@Nullable Scan scan, long startNanos, long durationNanos)
      throws InterruptedException {
    lock.lock();
    try {
      if (scan != null) {
        lastScan = scan;
        senderWakeup.signalAll();
      }
      while (!closed && !(isIdle() && scanRequested.get())) {
        boolean recorded = !receivers.containsValue(false) && mayRelyOnRecords.getAsBoolean();
        long activeIntervalNanos =
            SyncTiming.scanInterval(durationNanos, recorded || mustSaveRounds.getAsBoolean());
        long remainingNanos =
            startNanos
                + (isIdle() ? SyncTiming.IDLE_POLL_INTERVAL_NANOS : activeIntervalNanos)
                - System.nanoTime();
        if (remainingNanos <= 0) {
          return;
        }
        long _ = scannerWakeup.awaitNanos(remainingNanos);
      }
    } finally {
      lock.unlock();
    }
  }

  boolean isClosed() {
    return closed;
  }

  void close() {
    lock.lock();
    try {
      closed = true;
      scannerWakeup.signal();
      senderWakeup.signalAll();
    } finally {
      lock.unlock();
    }
  }
}

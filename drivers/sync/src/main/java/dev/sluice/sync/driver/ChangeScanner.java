package dev.sluice.sync.driver;

import dev.sluice.sync.machine.StoreReader;
import dev.sluice.sync.machine.StoreReader.Scan;
import dev.sluice.sync.machine.Timing;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The thread that collects changes from the plane, and wakes the senders. While nothing changes, it
 * wakes them only when they ask. Without receivers it rests.
 */
final class ChangeScanner implements Runnable {
  private final StoreReader reader;
  private final Runnable eachTurn;
  private final Consumer<RuntimeException> broken;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition change = lock.newCondition();
  private final Condition work = lock.newCondition();
  private final AtomicBoolean wanted = new AtomicBoolean();
  private volatile long activeAt = System.nanoTime();
  private volatile long wokenAt = activeAt;
  private int receivers;
  private volatile boolean closed;

  private @Nullable Scan last;

  /**
   * Begins when it is run.
   *
   * @param eachTurn runs some times a second
   * @param broken gets the exception of a scan that failed
   */
  ChangeScanner(StoreReader reader, Runnable eachTurn, Consumer<RuntimeException> broken) {
    this.broken = broken;
    this.reader = reader;
    this.eachTurn = eachTurn;
  }

  /** Null: none is needed, or possible. */
  private @Nullable Scan scan() {
    boolean asked = wanted.getAndSet(false);
    try {
      if (!reader.isQuiet()) {
        activeAt = System.nanoTime();
      }
      return asked || !isIdle() ? reader.scan() : null;
    } catch (RuntimeException e) {
      broken.accept(e);
      return null;
    }
  }

  /** Adds a receiver. Returns the number of the last scan. */
  long join() {
    lock.lock();
    try {
      receivers++;
      activeAt = System.nanoTime();
      work.signal();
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

  /** A state has changed; see {@link #wakeSenders} and {@link #wasWokenRecently}. */
  void wake() {
    wokenAt = System.nanoTime();
    wakeSenders();
  }

  /** Ends idling, and has those that wait in {@link #after} look at their {@code urgent} again. */
  void wakeSenders() {
    lock.lock();
    try {
      activeAt = System.nanoTime();
      work.signal();
      change.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for a scan after this one; null: there is none in time for a sign of life, or something
   * is urgent.
   *
   * @param due the nanoseconds after which it needs one, even if nothing has changed
   * @throws IOException scanning has ended
   */
  @Nullable Scan after(long seen, long due, BooleanSupplier urgent)
      throws IOException, InterruptedException {
    lock.lock();
    try {
      if (!await(seen, due, urgent)) {
        wanted.set(true);
        work.signal();
        boolean _ = await(seen, Timing.IDLE_POLL, urgent);
      }
      if (closed) {
        throw new IOException("synchronisation has stopped here");
      }
      return last == null || last.number() <= seen ? null : last;
    } finally {
      lock.unlock();
    }
  }

  /** False: the time is over. */
  private boolean await(long seen, long nanos, BooleanSupplier urgent) throws InterruptedException {
    long left = nanos;
    while (!closed && !urgent.getAsBoolean() && (last == null || last.number() <= seen)) {
      if (left <= 0) {
        return false;
      }
      left = change.awaitNanos(left);
    }
    return true;
  }

  /** Whether {@link #wake} was called in the last seconds. */
  boolean wasWokenRecently() {
    return System.nanoTime() - wokenAt <= Timing.BEFORE_IDLING;
  }

  boolean isIdle() {
    return System.nanoTime() - activeAt > Timing.BEFORE_IDLING;
  }

  @Override
  public void run() {
    try {
      while (awaitReceivers()) {
        eachTurn.run();
        long began = System.nanoTime();
        Scan scan = scan();
        rest(scan, began, Timing.betweenScans(System.nanoTime() - began));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean awaitReceivers() throws InterruptedException {
    lock.lock();
    try {
      while (receivers == 0 && !closed) {
        work.await();
      }
      return !closed;
    } finally {
      lock.unlock();
    }
  }

  private void rest(@Nullable Scan scan, long began, long whileActive) throws InterruptedException {
    lock.lock();
    try {
      if (scan != null) {
        last = scan;
        change.signalAll();
      }
      while (!closed && !(isIdle() && wanted.get())) {
        long left = began + (isIdle() ? Timing.IDLE_POLL : whileActive) - System.nanoTime();
        if (left <= 0) {
          return;
        }
        long _ = work.awaitNanos(left);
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
      work.signal();
      change.signalAll();
    } finally {
      lock.unlock();
    }
  }
}

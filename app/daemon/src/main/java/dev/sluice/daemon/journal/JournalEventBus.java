package dev.sluice.daemon.journal;

import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The daemon's event bus. It carries each {@link JournalEvent} from any thread to a fixed list of
 * readers, such as the log, the event history and the notify scripts. The bus, "the journal" for
 * short, stores nothing itself, and is unrelated to journald.
 *
 * <p>Appending never blocks, because the VRRP loop appends events. If the bounded queue is full,
 * the event is dropped and counted. The journal's own thread delivers each event once to each
 * reader, in order. If a reader throws, the failure is logged, and the other readers still get the
 * event.
 */
public final class JournalEventBus implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(JournalEventBus.class.getName());
  private static final int CAPACITY = 65_536;

  private final BlockingQueue<Item> queue = new ArrayBlockingQueue<>(CAPACITY);
  private final AtomicLong lostCount = new AtomicLong();
  private final List<Reader> readers;
  private final Thread thread;

  /** Receives every event, on the journal's thread. */
  @FunctionalInterface
  public interface Reader {
    /** Handles one event. It must not block for long, because the other readers wait meanwhile. */
    void read(JournalEvent event);
  }

  /** An entry of the queue: an event, or a marker for which {@link JournalEventBus#flush} waits. */
  private sealed interface Item {
    record Event(JournalEvent event) implements Item {}

    record Marker(CountDownLatch reached) implements Item {}
  }

  /** Creates a journal and starts its thread. */
  public JournalEventBus(List<Reader> readers) {
    this.readers = List.copyOf(readers);
    // The supervisor restarts run() after a failure. The lambda is its "stopped" test, which is
    // never true, because close() ends the thread by an interrupt.
    thread = ThreadSupervisor.start("sluice-journal", () -> false, this::run);
  }

  /**
   * Appends an event without blocking, from any thread. If the queue is full, the event is dropped
   * and counted.
   */
  public void append(JournalEvent event) {
    if (!queue.offer(new Item.Event(event))) {
      lostCount.incrementAndGet();
    }
  }

  /** Waits until every reader has received all events appended so far, or the timeout expires. */
  public void flush(long timeoutMillis) {
    var marker = new Item.Marker(new CountDownLatch(1));
    try {
      long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
      if (queue.offer(marker, timeoutMillis, TimeUnit.MILLISECONDS)) {
        boolean _ = marker.reached().await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try (var watch = StallMonitor.watch("delivering events", StallMonitor.Kind.IO)) {
      while (true) {
        watch.idle();
        Item next = queue.take();
        watch.dueAt(System.nanoTime());
        switch (next) {
          case Item.Event(JournalEvent event) -> deliver(event);
          case Item.Marker(CountDownLatch reached) -> reached.countDown();
        }
      }
    } catch (InterruptedException e) {
      // close() stops the thread by interrupting it.
    }
  }

  private void deliver(JournalEvent event) {
    long missing = lostCount.getAndSet(0);
    if (missing > 0) {
      LOG.log(System.Logger.Level.ERROR, "{0} events were lost: the readers are too slow", missing);
    }
    for (Reader reader : readers) {
      try {
        reader.read(event);
      } catch (Throwable t) {
        // Even an Error must affect only this reader: without the journal, no notify script runs.
        ThreadSupervisor.failed("a journal reader at " + event, t);
      }
    }
  }

  /** Stops the journal after giving the readers up to one second for the queued events. */
  @Override
  public void close() {
    close(1000);
  }

  /** Stops the journal after giving the readers up to this much time for the queued events. */
  public void close(long timeoutMillis) {
    flush(timeoutMillis);
    thread.interrupt();
  }
}

package dev.sluice.bench.takeover;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * The single-threaded event loop that runs all clients and servers of a benchmark, and the {@link
 * DelayLine} between them. Every 2 ms it runs the queued calls, the due timers and the ready
 * channels. Such polling takes less CPU time than a wake-up for each packet.
 *
 * <p>Other threads use {@link #call} and {@link #execute}. An exception ends the loop, and every
 * later call throws it.
 */
final class TrafficLoop implements AutoCloseable {
  static final long MILLISECOND = 1_000_000;
  private static final long INTERVAL_NANOS = 2 * MILLISECOND;

  private record Timer(long dueNanos, Runnable task) {}

  private final Selector selector;
  private final Queue<Timer> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timer::dueNanos));
  private final Queue<Runnable> calls = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Void> ended;
  private volatile boolean closing;

  /** Starts the thread, which first runs {@code prepare}. */
  TrafficLoop(Runnable prepare) {
    try {
      selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ended =
        CompletableFuture.runAsync(
            () -> run(prepare), task -> Thread.ofPlatform().daemon().name("traffic").start(task));
  }

  private void run(Runnable prepare) {
    try (selector) {
      prepare.run();
      while (!closing) {
        LockSupport.parkNanos(INTERVAL_NANOS);
        runIteration();
      }
      for (SelectionKey key : selector.keys()) {
        key.channel().close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void runIteration() throws IOException {
    for (Runnable call = calls.poll(); call != null; call = calls.poll()) {
      call.run();
    }
    long now = System.nanoTime();
    while (!timers.isEmpty() && timers.element().dueNanos() <= now) {
      timers.remove().task().run();
    }
    int _ = selector.selectNow(key -> ((Runnable) key.attachment()).run());
  }

  /** For other threads: has the loop's thread compute something, and waits for it. */
  <T> T call(Supplier<T> task) {
    CompletableFuture<T> result = CompletableFuture.supplyAsync(task, calls::add);
    Object _ = CompletableFuture.anyOf(result, ended).join();
    if (!result.isDone()) {
      throw new IllegalStateException("the clients and servers have ended");
    }
    return result.join();
  }

  /** The same without a result. */
  void execute(Runnable task) {
    boolean _ =
        call(() -> {
          task.run();
          return true;
        });
  }

  void after(long nanos, Runnable task) {
    timers.add(new Timer(System.nanoTime() + nanos, task));
  }

  /** Runs a task in each turn. */
  void always(Runnable task) {
    task.run();
    after(1, () -> always(task));
  }

  /** Sets or replaces what a channel waits for. */
  void watch(SelectableChannel channel, int operations, Runnable onReady)
      throws ClosedChannelException {
    SelectionKey _ = channel.register(selector, operations, onReady);
  }

  @Override
  public void close() {
    closing = true;
    ended.join();
  }
}

package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdListener;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of the BFD driver, which detects failed neighbors by exchanging UDP packets with
 * them (RFC 5880). The daemon's {@code BfdService} starts it, passes the desired sessions to {@link
 * #apply}, and receives events through a {@link BfdListener}.
 *
 * <p>All sessions run in a {@link BfdEngine}, on one event loop thread named {@code bfd}, in the
 * network namespace of the thread that calls {@link #start}. Every method may be called from any
 * thread.
 */
public final class BfdDriver implements AutoCloseable {
  private static final long STOP_SECONDS = 5;

  /**
   * The minimum duration of a loop iteration under load. With hundreds of sessions, handling the
   * packets in one batch per millisecond costs less, and delays detection by no more than that.
   */
  private static final long MIN_ITERATION_NANOS = 1_000_000;

  /** The number of iterations that may run before the loop is rate-limited. */
  private static final int BURST_ITERATIONS = 32;

  private final EventLoop loop;
  private final BfdEngine engine;
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile BfdSnapshot lastSnapshot = BfdSnapshot.empty();

  private BfdDriver(EventLoop loop, BfdEngine engine) {
    this.loop = loop;
    this.engine = engine;
  }

  /**
   * Starts the BFD thread without sessions. No port is bound until a session needs it.
   *
   * @param listener receives all events, on the BFD thread
   * @throws dev.sluice.linux.SyscallException if no file descriptor is left
   */
  public static BfdDriver start(BfdListener listener) {
    EventLoop loop = EventLoop.open("bfd");
    loop.rateLimit(BURST_ITERATIONS, MIN_ITERATION_NANOS);
    BfdEngine engine;
    try {
      engine = BfdEngine.open(loop, listener);
    } catch (RuntimeException e) {
      loop.close();
      throw e;
    }
    BfdDriver driver = new BfdDriver(loop, engine);
    Thread thread = new Thread(driver::run, "bfd");
    // A driver that was never stopped must not keep the JVM from exiting.
    thread.setDaemon(true);
    thread.start();
    return driver;
  }

  private void run() {
    try {
      ThreadSupervisor.vital(() -> {
        engine.enterThread();
        loop.run();
      });
    } finally {
      try {
        engine.close();
        loop.close();
      } finally {
        ended.complete(null);
      }
    }
  }

  /**
   * Starts, updates and ends sessions to match the desired state. A session with unchanged
   * endpoints keeps its state and discriminators, even if all other settings change. A removed
   * session sends AdminDown to its peer.
   *
   * @return a future that completes when the BFD thread has applied the state
   */
  public CompletableFuture<Void> apply(BfdDesiredState desired) {
    return inLoop(() -> {
      engine.apply(desired);
      return null;
    });
  }

  /**
   * Passes a snapshot to {@code to} on the BFD thread, so that the snapshot is ordered with the
   * events. Does nothing after {@link #stop}.
   */
  public void requestSnapshot(Consumer<BfdSnapshot> to) {
    if (!stopping.get()) {
      loop.execute(() -> to.accept(engine.snapshot()));
    }
  }

  /**
   * Returns the state of all sessions. Returns the last known state if the driver has stopped, or
   * if the BFD thread does not respond within a second.
   */
  public BfdSnapshot snapshot() {
    if (loop.inLoop()) {
      return engine.snapshot();
    }
    if (stopping.get()) {
      return lastSnapshot;
    }
    try {
      BfdSnapshot current = inLoop(engine::snapshot).get(1, TimeUnit.SECONDS);
      lastSnapshot = current;
      return current;
    } catch (TimeoutException | ExecutionException e) {
      return lastSnapshot;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return lastSnapshot;
    }
  }

  private <T extends @Nullable Object> CompletableFuture<T> inLoop(Supplier<T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    if (stopping.get()) {
      result.completeExceptionally(new IllegalStateException("BFD is stopping"));
      return result;
    }
    loop.execute(() -> {
      try {
        result.complete(task.get());
      } catch (RuntimeException e) {
        result.completeExceptionally(e);
        throw e;
      }
    });
    return result;
  }

  /**
   * Ends all sessions and the BFD thread. The peers receive AdminDown, which they do not treat as a
   * failure.
   *
   * @return a future that completes when the thread has ended
   */
  public CompletableFuture<Void> stop() {
    if (stopping.compareAndSet(false, true)) {
      loop.execute(() -> {
        try {
          lastSnapshot = engine.snapshot();
          engine.stopAll(loop::stop);
        } catch (RuntimeException e) {
          loop.stop();
          throw e;
        }
      });
    }
    return ended.copy();
  }

  /** Calls {@link #stop}, and waits for the BFD thread to end. */
  @Override
  public void close() {
    try {
      stop().get(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      throw new IllegalStateException("the BFD thread did not end", e);
    }
  }
}

package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdListener;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.thread.Supervisor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs BFD: one thread with one event loop for all sessions, in the network namespace of the thread
 * that calls {@link #start}. Every method may be called from any thread.
 */
public final class BfdDriver implements AutoCloseable {
  private static final long STOP_SECONDS = 5;

  /**
   * With hundreds of sessions packets come all the time: taken together once a millisecond they
   * cost less, and detection is later by no more than that.
   */
  private static final long TURN_NANOS = 1_000_000;

  /** So many turns need no rest. */
  private static final int TURNS_WITHOUT_REST = 32;

  private final EventLoop loop;
  private final BfdEngine engine;
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile BfdSnapshot last = BfdSnapshot.empty();

  private BfdDriver(EventLoop loop, BfdEngine engine) {
    this.loop = loop;
    this.engine = engine;
  }

  /**
   * Starts the thread, with nothing to do yet: no port is taken before a session needs it.
   *
   * @param listener hears everything, on the BFD thread
   * @throws dev.sluice.linux.SyscallException no descriptor left
   */
  public static BfdDriver start(BfdListener listener) {
    EventLoop loop = EventLoop.open("bfd");
    loop.pace(TURNS_WITHOUT_REST, TURN_NANOS);
    BfdEngine engine;
    try {
      engine = BfdEngine.open(loop, listener);
    } catch (RuntimeException e) {
      loop.close();
      throw e;
    }
    BfdDriver driver = new BfdDriver(loop, engine);
    Thread thread = new Thread(driver::run, "bfd");
    // A forgotten driver must not hold up an exit.
    thread.setDaemon(true);
    thread.start();
    return driver;
  }

  private void run() {
    try {
      Supervisor.vital(() -> {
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
   * Makes these the running sessions. A session between the same ends goes on with its state and
   * discriminators, even if all else changes; one that is no longer wanted sends AdminDown to its
   * peer.
   *
   * @return completes when done
   */
  public CompletableFuture<Void> apply(BfdDesired desired) {
    return inLoop(() -> {
      engine.apply(desired);
      return null;
    });
  }

  /**
   * Gives the state of all sessions to {@code to}, on the BFD thread: between the events that came
   * before and those that come after. Nothing after the stop.
   */
  public void states(Consumer<BfdSnapshot> to) {
    if (!stopping.get()) {
      loop.execute(() -> to.accept(engine.snapshot()));
    }
  }

  /**
   * The state of all sessions; after the stop, or when the thread is held up, the last known one.
   */
  public BfdSnapshot snapshot() {
    if (loop.inLoop()) {
      return engine.snapshot();
    }
    if (stopping.get()) {
      return last;
    }
    try {
      BfdSnapshot now = inLoop(engine::snapshot).get(1, TimeUnit.SECONDS);
      last = now;
      return now;
    } catch (TimeoutException | ExecutionException e) {
      return last;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return last;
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
   * Ends all sessions: their peers get AdminDown, which is no failure.
   *
   * @return completes when all that is done
   */
  public CompletableFuture<Void> stop() {
    if (stopping.compareAndSet(false, true)) {
      loop.execute(() -> {
        try {
          last = engine.snapshot();
          engine.stopAll(loop::stop);
        } catch (RuntimeException e) {
          loop.stop();
          throw e;
        }
      });
    }
    return ended.copy();
  }

  /** Stops and waits. */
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

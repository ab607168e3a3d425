package dev.sluice.plane.xdp.sweep;

import dev.sluice.linux.thread.Supervisor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a plane's sweeps, one per tick. In the background, a sweep is timed to end shortly before
 * the next tick, which then has fresh results without waiting for them.
 */
public final class Sweeper implements AutoCloseable {
  private static final long LATEST_START_NANOS = 850_000_000;

  /** Null: work is done at once, on the caller's thread. */
  private @Nullable ScheduledExecutorService thread;

  private @Nullable Future<Boolean> pending;
  private volatile CompletableFuture<?> job = CompletableFuture.completedFuture(null);
  private boolean late = true;
  private volatile long lastNanos;
  private volatile boolean paused;

  /** From now on, works on a thread of its own. */
  public void background() {
    thread =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("sluice-sweep").daemon().factory());
  }

  /**
   * Starts the next sweep, unless the last one still runs.
   *
   * @param publish run on this thread after a sweep has ended, and before the next begins
   */
  public void tick(Runnable sweep, Runnable publish) {
    if (thread == null) {
      sweep.run();
      publish.run();
      return;
    }
    if (pending != null && !pending.isDone()) {
      late = true;
      return;
    }
    try {
      if (pending != null && pending.state() == Future.State.FAILED) {
        Supervisor.failed("sweeping the connection table", pending.exceptionNow());
      } else if (pending != null && pending.resultNow()) {
        publish.run();
      }
    } finally {
      long delay = late ? 0 : LATEST_START_NANOS - 2 * lastNanos;
      late = false;
      pending = thread.schedule(() -> run(sweep), delay, TimeUnit.NANOSECONDS);
    }
  }

  private synchronized boolean run(Runnable sweep) {
    if (paused) {
      return false;
    }
    long begin = System.nanoTime();
    try {
      sweep.run();
      return true;
    } catch (RuntimeException e) {
      Supervisor.failed("sweeping the connection table", e);
      return false;
    } finally {
      lastNanos = System.nanoTime() - begin;
    }
  }

  /** Runs other work on the tables between two sweeps. Even {@link #close} lets it end. */
  public void execute(Runnable work) {
    if (thread == null) {
      work.run();
    } else {
      job =
          CompletableFuture.runAsync(work, thread)
              .exceptionally(e -> {
                Supervisor.failed("working on the connection table", e);
                return null;
              });
    }
  }

  /** Waits for work under way, and starts no sweep until {@link #resume}. From any thread. */
  public void pause() {
    job.join();
    synchronized (this) {
      paused = true;
    }
  }

  public void resume() {
    paused = false;
  }

  /** Afterwards the tables may be unmapped. */
  @Override
  public void close() {
    pause();
    if (thread != null) {
      var _ = thread.shutdownNow();
    }
  }
}

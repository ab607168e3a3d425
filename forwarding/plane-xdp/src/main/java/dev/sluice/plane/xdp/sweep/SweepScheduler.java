package dev.sluice.plane.xdp.sweep;

import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.linux.thread.WatchedScheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a plane's sweeps of the connection tables on the thread {@code sluice-sweep}, at most one
 * for each tick of the core thread.
 *
 * <p>A sweep is timed to end shortly before the next tick. That tick can then publish recent
 * results without waiting. Sweeps and publications never overlap, so they can share state without
 * locks. Until {@link #startThread} is called, everything runs directly on the caller's thread, as
 * tests and benchmarks need it.
 */
public final class SweepScheduler implements AutoCloseable {
  /**
   * The delay from a tick to the start of its sweep, before twice the previous sweep's duration is
   * subtracted.
   */
  private static final long LATEST_START_NANOS = 850_000_000;

  /** The sweep thread, or null if work runs directly on the caller's thread. */
  private @Nullable ScheduledExecutorService executor;

  private @Nullable Future<Boolean> pendingSweep;
  private volatile CompletableFuture<?> pendingTask = CompletableFuture.completedFuture(null);

  /**
   * Whether the next sweep starts without delay, because it is the first one or the previous one
   * overran its tick.
   */
  private boolean late = true;

  private volatile long lastDurationNanos;
  private volatile boolean paused;

  /** Starts the sweep thread, on which all further work runs. */
  public void startThread() {
    executor =
        new WatchedScheduler(
            "the sweep of the connection table",
            StallMonitor.Kind.LOOP,
            Thread.ofPlatform().name("sluice-sweep").daemon().factory());
  }

  /**
   * Publishes the results of the previous sweep and schedules the next one. Does neither if the
   * previous sweep is still running.
   *
   * @param publish runs on the calling thread, after a sweep has ended and before the next one
   *     begins
   */
  public void tick(Runnable sweep, Runnable publish) {
    if (executor == null) {
      sweep.run();
      publish.run();
      return;
    }
    if (pendingSweep != null && !pendingSweep.isDone()) {
      late = true;
      return;
    }
    try {
      if (pendingSweep != null && pendingSweep.state() == Future.State.FAILED) {
        ThreadSupervisor.failed("sweeping the connection table", pendingSweep.exceptionNow());
      } else if (pendingSweep != null && pendingSweep.resultNow()) {
        publish.run();
      }
    } finally {
      long delay = late ? 0 : LATEST_START_NANOS - 2 * lastDurationNanos;
      late = false;
      pendingSweep = executor.schedule(() -> run(sweep), delay, TimeUnit.NANOSECONDS);
    }
  }

  private synchronized boolean run(Runnable sweep) {
    if (paused) {
      return false;
    }
    long startNanos = System.nanoTime();
    try {
      sweep.run();
      return true;
    } catch (RuntimeException e) {
      ThreadSupervisor.failed("sweeping the connection table", e);
      return false;
    } finally {
      lastDurationNanos = System.nanoTime() - startNanos;
    }
  }

  /**
   * Runs other work on the tables on the sweep thread, between two sweeps. Even {@link #close}
   * waits for this work to finish.
   */
  public void execute(Runnable work) {
    if (executor == null) {
      work.run();
    } else {
      pendingTask =
          CompletableFuture.runAsync(work, executor)
              .exceptionally(e -> {
                ThreadSupervisor.failed("working on the connection table", e);
                return null;
              });
    }
  }

  /**
   * Waits for running work to finish, and skips all sweeps until {@link #resume}. May be called on
   * any thread.
   */
  public void pause() {
    pendingTask.join();
    synchronized (this) {
      paused = true;
    }
  }

  public void resume() {
    paused = false;
  }

  /** Waits for running work and stops the thread. After that, the tables may be unmapped. */
  @Override
  public void close() {
    pause();
    if (executor != null) {
      var _ = executor.shutdownNow();
    }
  }
}

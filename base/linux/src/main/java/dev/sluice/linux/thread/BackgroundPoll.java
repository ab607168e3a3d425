package dev.sluice.linux.thread;

import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs a recurring task in the background, one run at a time, for a thread that must not block.
 *
 * <p>No failure ends the polling. The exception of a task goes to the {@link ThreadSupervisor}. If
 * a run cannot start, as when the host has no thread left, the exception goes to the caller, and
 * the next run is due after the usual interval.
 *
 * <p>The poll has no timer: one thread calls it regularly with the time, on the scale of {@link
 * System#nanoTime}. Only {@link #dueAt}, {@link #stop} and {@link #isStopped} may also be called on
 * other threads.
 */
public final class BackgroundPoll {
  private final Executor executor;
  private final Consumer<Throwable> failures;
  private long intervalNanos;
  private volatile long intervalStartNanos;
  private volatile boolean scheduled;
  private volatile boolean running;
  private volatile boolean stopped;

  /**
   * Creates a poll whose first run is due at once. Its work is reported as failing when the
   * failures form a {@link FailureStreak}.
   *
   * @param work the task's name in the log, such as "polling files"
   * @param intervalNanos the minimum time from the start of a run until the next run is due
   */
  public BackgroundPoll(String work, Executor executor, long intervalNanos) {
    this(executor, thrown -> ThreadSupervisor.failed(work, thrown), intervalNanos);
  }

  /** Creates a poll whose first failure already reports the thread as failing. */
  public BackgroundPoll(Executor executor, long intervalNanos) {
    this(executor, thrown -> ThreadSupervisor.died(Thread.currentThread(), thrown), intervalNanos);
  }

  private BackgroundPoll(Executor executor, Consumer<Throwable> failures, long intervalNanos) {
    this.executor = executor;
    this.failures = failures;
    this.intervalNanos = intervalNanos;
  }

  /**
   * Creates a poll that starts a thread with this name for each run. Its first failure is already
   * reported, because its runs may be too rare to form a {@link FailureStreak}.
   */
  public static BackgroundPoll onNewThreads(String name, long intervalNanos) {
    return new BackgroundPoll(Thread.ofPlatform().name(name).daemon()::start, intervalNanos);
  }

  /** Changes the interval, including the one that began with the last run. */
  public void setInterval(long nanos) {
    intervalNanos = nanos;
  }

  /** Makes the next run due at this time. */
  public void dueAt(long nanos) {
    intervalStartNanos = nanos - intervalNanos;
    scheduled = true;
  }

  /** Returns whether a run can start, because none is in progress and the poll has not stopped. */
  public boolean isIdle() {
    return !running && !stopped;
  }

  /** Returns whether a run can start and the interval has elapsed. */
  public boolean isDue(long nowNanos) {
    return isIdle() && (!scheduled || nowNanos - intervalStartNanos >= intervalNanos);
  }

  /** Starts the task if a run {@link #isDue is due}. */
  public void startIfDue(long nowNanos, Runnable task) {
    if (isDue(nowNanos)) {
      launch(nowNanos, task, () -> running = false);
    }
  }

  /**
   * Starts a task that has a result if the poll {@link #isIdle is idle}, whether or not a run is
   * due. The run lasts until the result is delivered, so the next run can depend on that result.
   *
   * @param fallback the result if the task throws
   * @param caller runs {@code results} on the thread that calls this poll
   */
  public <T> void start(
      long nowNanos, Supplier<T> task, T fallback, Executor caller, Consumer<T> results) {
    if (isIdle()) {
      var result = new AtomicReference<>(fallback);
      Runnable deliver =
          () -> {
            running = false;
            results.accept(Objects.requireNonNull(result.get()));
          };
      launch(nowNanos, () -> result.set(task.get()), () -> caller.execute(deliver));
    }
  }

  private void launch(long nowNanos, Runnable task, Runnable finish) {
    dueAt(nowNanos + intervalNanos);
    running = true;
    try {
      executor.execute(() -> run(task, finish));
    } catch (RuntimeException | Error e) {
      running = false; // No thread has started, so nothing else would end this run.
      throw e;
    }
  }

  private void run(Runnable task, Runnable finish) {
    try {
      task.run();
    } catch (Throwable thrown) {
      if (!stopped) {
        failures.accept(thrown);
      }
    } finally {
      finish.run();
    }
  }

  /**
   * Starts no further run. A run in progress continues, but its failure is not reported, because
   * what it reads may be closing.
   */
  public void stop() {
    stopped = true;
  }

  /** Returns whether {@link #stop} has been called. */
  public boolean isStopped() {
    return stopped;
  }
}

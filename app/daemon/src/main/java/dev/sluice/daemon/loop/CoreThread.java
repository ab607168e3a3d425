package dev.sluice.daemon.loop;

import dev.sluice.report.source.CoreExecutor;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Submits tasks to the core thread, the single thread that runs the director (the component that
 * makes the daemon's decisions) and owns the data plane. Their state needs no locks, because other
 * threads reach it through tasks: they either queue a task and continue ({@link #execute}), or
 * block for its result ({@link #callAndWait}, {@link #runAndWait}).
 *
 * <p>Thread-safe. The blocking methods must not be called on the core thread itself, which would
 * wait for its own queue.
 */
public final class CoreThread implements CoreExecutor {
  /** The thread's name. */
  public static final String NAME = "sluice-core";

  /** The timeout for a read-only query. */
  public static final long QUERY_TIMEOUT_MILLIS = 5_000;

  /** The timeout for a task that changes the configuration or the services. */
  public static final long CHANGE_TIMEOUT_MILLIS = 300_000;

  private final ScheduledExecutorService executor;

  /** Wraps an executor that has exactly one thread. */
  public CoreThread(ScheduledExecutorService executor) {
    this.executor = executor;
  }

  /** Queues a task and returns at once. A failure of the task is logged. */
  public void execute(Runnable task) {
    executor.execute(new FailureLoggingTask("a task of the core thread", task));
  }

  /**
   * Runs the tasks once a second. A task that fails prevents neither the other tasks nor its own
   * next run.
   */
  public void scheduleEverySecond(List<Runnable> housekeeping) {
    List<FailureLoggingTask> tasks =
        housekeeping.stream().map(task -> new FailureLoggingTask("housekeeping", task)).toList();
    var _ =
        executor.scheduleWithFixedDelay(() -> tasks.forEach(Runnable::run), 1, 1, TimeUnit.SECONDS);
  }

  /** Runs a task that has no result, and waits for it as {@link #callAndWait} does. */
  public void runAndWait(long timeoutMillis, Runnable task) {
    var _ = await(executor.submit(task), timeoutMillis);
  }

  /**
   * Runs a query and waits for its result. It uses the long {@link #CHANGE_TIMEOUT_MILLIS}, because
   * a long list is read with many queries, and a slow change such as a reload may run between two
   * of them.
   */
  @Override
  public <T> T call(Supplier<T> query) {
    return await(executor.submit(query::get), CHANGE_TIMEOUT_MILLIS);
  }

  @Override
  public <T> Supplier<T> submit(Supplier<T> query) {
    Future<T> future = executor.submit(query::get);
    return () -> await(future, CHANGE_TIMEOUT_MILLIS);
  }

  /**
   * Runs a task on the core thread and returns its result. An unchecked exception of the task is
   * rethrown on the calling thread.
   *
   * @throws CoreThreadBusyException if the task has not finished before the timeout
   */
  public <T> T callAndWait(long timeoutMillis, Callable<T> task) {
    return await(executor.submit(task), timeoutMillis);
  }

  /**
   * Waits for a future that the core thread completes. Failures and timeouts are handled as in
   * {@link #callAndWait}.
   */
  public static <T> T await(Future<T> future, long timeoutMillis) {
    try {
      return future.get(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException r) {
        throw r;
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    } catch (TimeoutException | CancellationException e) {
      // The executor cancels a task that arrives during its shutdown.
      throw new CoreThreadBusyException(e);
    }
  }

  /**
   * Polls a condition on the core thread every 50 ms until it is true or the timeout expires.
   * Returns normally in both cases. Unlike in the other methods, the timeout is in nanoseconds.
   */
  public void await(long timeoutNanos, BooleanSupplier condition) {
    long deadline = System.nanoTime() + timeoutNanos;
    try {
      for (long remainingNanos = timeoutNanos;
          remainingNanos > 0
              && !callAndWait(
                  TimeUnit.NANOSECONDS.toMillis(remainingNanos), condition::getAsBoolean);
          remainingNanos = deadline - System.nanoTime()) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
      }
    } catch (CoreThreadBusyException _) {
      // The timeout has expired.
    }
  }
}

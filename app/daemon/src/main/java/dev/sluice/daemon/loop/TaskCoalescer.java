package dev.sluice.daemon.loop;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Merges many requests to run a task into one run. All requests that arrive before a queued run
 * begins are served by that run; a request that arrives later queues another run. Thread-safe.
 */
public final class TaskCoalescer {
  private final Executor executor;
  private final Runnable task;
  private final AtomicBoolean scheduled = new AtomicBoolean();

  /** Creates a coalescer. The task does not run until {@link #requestRun} is called. */
  public TaskCoalescer(Executor executor, Runnable task) {
    this.executor = executor;
    this.task = task;
  }

  /** Ensures that a run of the task begins after this call. May be called on any thread. */
  public void requestRun() {
    if (!scheduled.getAndSet(true)) {
      executor.execute(() -> {
        scheduled.set(false);
        task.run();
      });
    }
  }
}

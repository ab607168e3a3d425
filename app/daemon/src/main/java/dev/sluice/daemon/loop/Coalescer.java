package dev.sluice.daemon.loop;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs a task after events, once for all events that occur before it begins. */
public final class Coalescer {
  private final Executor executor;
  private final Runnable task;
  private final AtomicBoolean awaited = new AtomicBoolean();

  /** Creates it; the task first runs after {@link #soon}. */
  public Coalescer(Executor executor, Runnable task) {
    this.executor = executor;
    this.task = task;
  }

  /** Requests a run that begins after this moment; from any thread. */
  public void soon() {
    if (!awaited.getAndSet(true)) {
      executor.execute(() -> {
        awaited.set(false);
        task.run();
      });
    }
  }
}

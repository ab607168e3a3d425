package dev.sluice.linux.thread;

import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded scheduled executor that reports the exceptions of its tasks to the {@link
 * ThreadSupervisor}. A plain executor only stores an exception in the task's future, so the failure
 * of a timer whose result nobody reads would go unnoticed.
 */
public final class SupervisedTimers extends WatchedScheduler {
  /** Creates an executor whose thread has this name and starts with the first task. */
  public SupervisedTimers(String name) {
    super(
        "the thread " + name,
        StallMonitor.Kind.IO,
        Thread.ofPlatform().name(name).daemon().factory());
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    super.afterExecute(task, thrown);
    if (task instanceof Future<?> result && result.state() == Future.State.FAILED) {
      ThreadSupervisor.failed("a timer", result.exceptionNow());
    }
  }
}

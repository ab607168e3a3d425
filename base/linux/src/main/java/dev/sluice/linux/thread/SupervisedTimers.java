package dev.sluice.linux.thread;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/** A thread for tasks whose results nobody reads. A plain executor would hide their failures. */
public final class SupervisedTimers extends ScheduledThreadPoolExecutor {
  /** Creates it; the thread starts with the first task. */
  public SupervisedTimers(String name) {
    super(1, Thread.ofPlatform().name(name).daemon().factory());
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    if (task instanceof Future<?> result && result.state() == Future.State.FAILED) {
      Supervisor.failed("a timer", result.exceptionNow());
    }
  }
}

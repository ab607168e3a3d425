package dev.sluice.linux.thread;

import java.util.concurrent.Delayed;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded scheduled executor that the {@link StallMonitor} watches. It is late while a
 * task runs, and while a task that is due has not started.
 *
 * <p>A task that arrives after the shutdown is dropped, like one that was still queued then, and
 * its future never completes. The daemon does not wait for all of its threads when it stops, so any
 * of them may still hand in a result.
 */
public class WatchedScheduler extends ScheduledThreadPoolExecutor {
  private final StallMonitor.Watch watch;

  /** Creates an executor whose thread starts with the first task. */
  @SuppressWarnings("this-escape") // The watch reads only the queue, which exists by then.
  public WatchedScheduler(String work, StallMonitor.Kind kind, ThreadFactory threads) {
    super(1, threads, new DiscardPolicy());
    watch =
        StallMonitor.watch(
            work,
            kind,
            _ ->
                getQueue().peek() instanceof Delayed next
                    ? -next.getDelay(TimeUnit.NANOSECONDS)
                    : 0);
  }

  @Override
  protected void beforeExecute(Thread thread, Runnable task) {
    watch.dueAt(System.nanoTime());
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    watch.idle();
  }

  @Override
  protected void terminated() {
    watch.close();
  }
}

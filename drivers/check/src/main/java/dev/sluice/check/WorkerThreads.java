package dev.sluice.check;

import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.RealTime;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A few threads for asymmetric cryptography and for reading /proc, which would hold up the loop.
 * They end when they have nothing to do. The gate limits how much work can wait for them.
 */
final class WorkerThreads implements AutoCloseable {
  private static final int MOST = 4;

  private static final ThreadFactory THREADS =
      Thread.ofPlatform().name("check-worker-", 0).daemon(true).factory();

  private final EventLoop loop;
  private final ThreadPoolExecutor threads;

  WorkerThreads(EventLoop loop) {
    this.loop = loop;
    int count = Math.clamp(Runtime.getRuntime().availableProcessors() - 1, 1, MOST);
    threads =
        new ThreadPoolExecutor(
            count,
            count,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            work ->
                THREADS.newThread(() -> {
                  boolean _ =
                      RealTime.ahead(-CheckEngine.AHEAD); // the loop starts them, and comes first
                  work.run();
                }));
    threads.allowCoreThreadTimeOut(true);
  }

  /** Runs the work in another thread, and then the rest in the loop, even if the work throws. */
  void run(Runnable work, Runnable then) {
    threads.execute(() -> {
      try {
        work.run();
      } finally {
        loop.execute(then);
      }
    });
  }

  @Override
  public void close() {
    threads.shutdown();
  }
}

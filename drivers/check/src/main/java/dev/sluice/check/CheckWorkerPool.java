package dev.sluice.check;

import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.ThreadScheduling;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A small thread pool for work that would stall the check thread: the asymmetric cryptography of
 * TLS handshakes, and reading /proc. Idle threads exit. The queue needs no bound, because {@link
 * AttemptLimiter} limits the number of attempts.
 */
final class CheckWorkerPool implements AutoCloseable {
  private static final int MAX_THREADS = 4;

  private static final ThreadFactory THREADS =
      Thread.ofPlatform().name("check-worker-", 0).daemon(true).factory();

  private final EventLoop loop;
  private final ThreadPoolExecutor threads;

  CheckWorkerPool(EventLoop loop) {
    this.loop = loop;
    int count = Math.clamp(Runtime.getRuntime().availableProcessors() - 1, 1, MAX_THREADS);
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
                      // Undo the raised priority that is inherited from the check thread, which
                      // must take precedence.
                      ThreadScheduling.lowerNiceBy(-CheckEngine.NICE_BOOST);
                  work.run();
                }));
    threads.allowCoreThreadTimeOut(true);
  }

  /**
   * Runs {@code work} on a worker thread, and afterwards {@code then} on the check thread, even if
   * the work throws.
   */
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

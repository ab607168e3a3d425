package dev.sluice.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Decides when the next scenario may begin. Scenarios alternate between starting daemons, which
 * takes a processor, and waiting for timers. Three always run. Further ones, up to the number in
 * junit-platform.properties, begin only while a processor is idle.
 */
final class Admission {
  private static final int ALWAYS = 3;
  private static final Duration WINDOW = Duration.ofMillis(400);
  private static final double IDLE_PROCESSORS = 0.8;

  /** The unit of /proc/stat, USER_HZ. */
  private static final long MILLIS_PER_TICK = 10;

  private static final AtomicInteger RUNNING = new AtomicInteger();

  /** Fair, so that scenarios begin in their order, and one at a time. */
  private static final Lock NEXT = new ReentrantLock(true);

  private Admission() {}

  /** Waits until a scenario may begin. It counts as running until JUnit closes its context. */
  static void enter(ExtensionContext scenario) throws InterruptedException {
    Await.enableThrottling();
    NEXT.lockInterruptibly();
    try {
      boolean idle = false;
      while (RUNNING.get() >= ALWAYS && !idle) {
        long before = idleMillis();
        Thread.sleep(WINDOW);
        idle = idleMillis() - before >= IDLE_PROCESSORS * WINDOW.toMillis();
      }
      RUNNING.incrementAndGet();
      AutoCloseable leave = RUNNING::decrementAndGet;
      scenario.getStore(ExtensionContext.Namespace.create(Admission.class)).put(scenario, leave);
    } finally {
      NEXT.unlock();
    }
  }

  /** The idle time of all processors, and that of the niced static checks: proc_stat(5). */
  private static long idleMillis() {
    try {
      String[] total = Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
      return (Long.parseLong(total[2]) + Long.parseLong(total[4])) * MILLIS_PER_TICK;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package dev.sluice.linux.thread;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Handles unexpected exceptions in the daemon's threads. Work that can start over ({@link
 * #restarting}) is rerun with exponential backoff. If work that cannot start over fails ({@link
 * #vital}), the process ends. Failures are logged and recorded by thread name, so that the status
 * can list the threads that are {@link #failing}.
 *
 * <p>The supervisor has no thread of its own; its methods run on the supervised thread.
 * Thread-safe.
 */
public final class ThreadSupervisor {
  private static final System.Logger LOG = System.getLogger(ThreadSupervisor.class.getName());
  private static final long STOP_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int ALWAYS_LOGGED = 8;
  private static final Map<String, FailureStreak> STREAKS = new ConcurrentHashMap<>();

  private static volatile Runnable crash = () -> {};

  private ThreadSupervisor() {}

  /** Sets the action that ends the process when {@link #vital} work fails. */
  public static void onVitalLoss(Runnable action) {
    crash = action;
  }

  /**
   * Runs work that cannot be restarted. If the work throws, the process ends before any cleanup
   * runs.
   */
  public static void vital(Runnable body) {
    try {
      body.run();
    } catch (Throwable thrown) {
      died(Thread.currentThread(), thrown);
      crash.run();
      throw thrown;
    }
  }

  /** Starts a daemon thread that runs {@link #restarting}. */
  public static Thread start(String name, BooleanSupplier stopped, Runnable body) {
    return Thread.ofPlatform().name(name).daemon().start(restarting(stopped, body));
  }

  /**
   * Returns a task that runs the body, and reruns it after a backoff whenever it throws.
   *
   * @param stopped if this becomes true during a backoff, the task ends without another attempt
   * @param body must be restartable, so it may close only what it has opened itself
   */
  public static Runnable restarting(BooleanSupplier stopped, Runnable body) {
    return () -> run(stopped, body);
  }

  /** Runs {@link #restarting} on the calling thread. */
  public static void run(BooleanSupplier stopped, Runnable body) {
    FailureStreak localStreak = FailureStreak.NONE;
    do {
      try {
        body.run();
        return;
      } catch (Throwable thrown) {
        localStreak = localStreak.plus(true, System.nanoTime());
        died(Thread.currentThread(), thrown);
      }
    } while (backOff(localStreak.backoffNanos(), stopped));
  }

  /**
   * Records and logs that a thread's work has ended with an exception. The thread is immediately
   * reported as {@link #failing}.
   */
  public static void died(Thread thread, Throwable thrown) {
    record(thread, true, "the thread " + thread.getName(), thrown);
  }

  /**
   * Records and logs an unexpected exception that the calling thread survives. After three in a
   * streak, the thread is reported as {@link #failing}. This method never throws.
   *
   * @param what the task's name for the log, such as "housekeeping"
   */
  public static void failed(String what, Throwable thrown) {
    record(Thread.currentThread(), false, what, thrown);
  }

  /** The threads that have died or kept failing within the last minute, by name. */
  public static SortedMap<String, FailureStreak> failing(long nowNanos) {
    var failing = new TreeMap<>(STREAKS);
    failing.values().removeIf(s -> s.isOver(nowNanos) || !(s.died() || s.isRepeated()));
    return failing;
  }

  private static void record(Thread thread, boolean fatal, String what, Throwable thrown) {
    try {
      long now = System.nanoTime();
      STREAKS.values().removeIf(streak -> streak.isOver(now));
      long count =
          STREAKS
              .compute(
                  thread.getName(),
                  (_, old) -> (old == null ? FailureStreak.NONE : old).plus(fatal, now))
              .count();
      // After the first few failures, log only at powers of two, so that a handler that fails for
      // each packet cannot fill the disk.
      if (count <= ALWAYS_LOGGED || Long.bitCount(count) == 1) {
        LOG.log(System.Logger.Level.ERROR, what + " failed", thrown);
      }
    } catch (Throwable _) {
      // Logging may fail too, for example for lack of a descriptor, and that must not end the
      // thread.
    }
  }

  /** Sleeps for the backoff. Returns false if the work was stopped in the meantime. */
  private static boolean backOff(long nanos, BooleanSupplier stopped) {
    long end = System.nanoTime() + nanos;
    while (!stopped.getAsBoolean()) {
      // An interrupt that the failure has left behind must not end the next attempt.
      boolean _ = Thread.interrupted();
      long left = end - System.nanoTime();
      if (left <= 0) {
        return true;
      }
      LockSupport.parkNanos(Math.min(left, STOP_POLL_NANOS));
    }
    return false;
  }
}

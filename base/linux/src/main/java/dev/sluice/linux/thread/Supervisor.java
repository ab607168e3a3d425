package dev.sluice.linux.thread;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Restarts the work of threads that die, and remembers their failures for the status. */
public final class Supervisor {
  private static final System.Logger LOG = System.getLogger(Supervisor.class.getName());
  private static final long STOP_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int ALWAYS_LOGGED = 8;
  private static final Map<String, FailureStreak> STREAKS = new ConcurrentHashMap<>();

  private static volatile Runnable crash = () -> {};

  private Supervisor() {}

  /** Sets how the process ends when a {@link #vital} thread is lost. */
  public static void onVitalLoss(Runnable action) {
    crash = action;
  }

  /** Runs work that cannot begin again. If it throws, the process ends before any clean-up. */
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
   * A task that runs the body until it returns, and again with back-off whenever it throws.
   *
   * @param stopped ends the back-off without another attempt
   * @param body must be able to begin again, so it closes only what it has opened itself
   */
  public static Runnable restarting(BooleanSupplier stopped, Runnable body) {
    return () -> run(stopped, body);
  }

  /** Runs {@link #restarting} on the calling thread. */
  public static void run(BooleanSupplier stopped, Runnable body) {
    FailureStreak own = FailureStreak.NONE;
    do {
      try {
        body.run();
        return;
      } catch (Throwable thrown) {
        own = own.plus(true, System.nanoTime());
        died(Thread.currentThread(), thrown);
      }
    } while (backOff(own.backoffNanos(), stopped));
  }

  /** Records and logs that a thread's work has ended with an exception. It is a problem at once. */
  public static void died(Thread thread, Throwable thrown) {
    record(thread, true, "the thread " + thread.getName(), thrown);
  }

  /**
   * Records and logs an unforeseen failure that the calling thread survives. Three of them in a row
   * are a problem. Never throws.
   *
   * @param what the task's name for the log: "housekeeping"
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
      // A handler that fails for each packet must not fill the disk.
      if (count <= ALWAYS_LOGGED || Long.bitCount(count) == 1) {
        LOG.log(System.Logger.Level.ERROR, what + " failed", thrown);
      }
    } catch (Throwable _) {
      // A log that fails, for lack of a descriptor perhaps, must not end the thread.
    }
  }

  /** Sleeps; returns whether the work is still wanted. */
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

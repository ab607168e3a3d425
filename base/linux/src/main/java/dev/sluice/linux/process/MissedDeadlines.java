package dev.sluice.linux.process;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Passes the delays of a thread with short timers to a thread that explains them. A pause of the
 * process can fall between the latter's own timers.
 */
public final class MissedDeadlines {
  private static final AtomicLong MAX_NANOS = new AtomicLong();

  private MissedDeadlines() {}

  /** Records how late a timer has fired. */
  public static void report(long lateNanos) {
    MAX_NANOS.accumulateAndGet(lateNanos, Math::max);
  }

  /** Returns the longest delay since the last call. */
  public static long take() {
    return MAX_NANOS.getAndSet(0);
  }
}

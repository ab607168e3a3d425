package dev.sluice.linux.thread;

import java.util.concurrent.TimeUnit;

/**
 * A series of failures of one thread, each less than a minute after the one before. {@link
 * ThreadSupervisor} uses it to compute the restart backoff, and to decide whether to report the
 * thread as failing.
 *
 * @param count the number of failures in the series
 * @param died whether one of the failures ended the thread's work, rather than just one of its
 *     tasks
 * @param lastNanos the time of the last failure, on the scale of {@link System#nanoTime}
 */
public record FailureStreak(long count, boolean died, long lastNanos) {
  /** No failure yet. */
  public static final FailureStreak NONE = new FailureStreak(0, false, 0);

  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long FIRST_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int REPEATED_THRESHOLD = 3;

  /** Returns the streak after another failure. */
  public FailureStreak plus(boolean fatal, long nowNanos) {
    return isOver(nowNanos)
        ? new FailureStreak(1, fatal, nowNanos)
        : new FailureStreak(count + 1, died || fatal, nowNanos);
  }

  /** Returns the delay before the next attempt, which doubles with each failure. */
  public long backoffNanos() {
    return Math.min(MAX_BACKOFF_NANOS, FIRST_BACKOFF_NANOS << Math.clamp(count - 1, 0, 16));
  }

  /** Returns whether the thread has failed often enough to be reported as a problem. */
  public boolean isRepeated() {
    return count >= REPEATED_THRESHOLD;
  }

  boolean isOver(long nowNanos) {
    return count == 0 || nowNanos - lastNanos >= QUIET_NANOS;
  }
}

package dev.sluice.linux.thread;

import java.util.concurrent.TimeUnit;

/**
 * Failures of one thread, each less than a minute after the one before.
 *
 * @param died whether one of them ended the thread's work, rather than one of its tasks
 */
public record FailureStreak(long count, boolean died, long lastNanos) {
  /** No failure yet. */
  public static final FailureStreak NONE = new FailureStreak(0, false, 0);

  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long FIRST_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int REPEATED = 3;

  /** The streak after another failure. */
  public FailureStreak plus(boolean fatal, long nowNanos) {
    return isOver(nowNanos)
        ? new FailureStreak(1, fatal, nowNanos)
        : new FailureStreak(count + 1, died || fatal, nowNanos);
  }

  /** The pause before the next attempt; it doubles with each failure. */
  public long backoffNanos() {
    return Math.min(MAX_BACKOFF_NANOS, FIRST_BACKOFF_NANOS << Math.clamp(count - 1, 0, 16));
  }

  /** Whether the failures are more than a mishap. */
  public boolean isRepeated() {
    return count >= REPEATED;
  }

  boolean isOver(long nowNanos) {
    return count == 0 || nowNanos - lastNanos >= QUIET_NANOS;
  }
}

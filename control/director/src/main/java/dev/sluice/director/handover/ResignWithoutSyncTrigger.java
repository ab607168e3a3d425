package dev.sluice.director.handover;

import dev.sluice.director.port.ClockReading;
import java.util.function.BooleanSupplier;

/**
 * Limits how often a master resigns (sends an advert with priority 0) without knowing whether a
 * backup exists.
 *
 * <p>Without connection sync there are no health reports, so a master that forwards nothing can
 * find a backup only by resigning. The backoff doubles after each attempt, because two directors
 * with the same fault would otherwise keep passing the VIP back and forth. {@link StepDownPolicy}
 * owns the trigger and calls it on the core thread.
 */
final class ResignWithoutSyncTrigger {
  /** The backoff is capped, because only another attempt finds a backup that has come back. */
  private static final long MAX_BACKOFF_NANOS = 60 * ClockReading.SECOND;

  private long nextAttemptAt;
  private long backoffNanos = StepDownPolicy.RETRY_INTERVAL_NANOS;
  private boolean due;

  /** Resets the backoff once the fault has ended. */
  void resetBackoff() {
    nextAttemptAt = 0;
    backoffNanos = StepDownPolicy.RETRY_INTERVAL_NANOS;
  }

  /**
   * Decides whether the next attempt to step down resigns without a known backup. {@link #isDue}
   * keeps that result for the whole attempt.
   *
   * @param needed whether a master has cause to resign. It is called only after the backoff,
   *     because it scans the services
   */
  void prepareAttempt(BooleanSupplier needed, ClockReading now) {
    due = now.nanos() >= nextAttemptAt && needed.getAsBoolean();
  }

  void onResigned(ClockReading now) {
    nextAttemptAt = now.nanos() + backoffNanos;
    backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
  }

  /** Returns whether the current attempt resigns without a known backup. */
  boolean isDue() {
    return due;
  }
}

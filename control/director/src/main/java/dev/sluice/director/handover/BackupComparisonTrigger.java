package dev.sluice.director.handover;

import dev.sluice.director.port.ClockReading;

/**
 * Schedules the periodic comparison with a backup, for the two reasons for stepping down that only
 * a health report can confirm.
 *
 * <ul>
 *   <li>All directors have a forwarding fault, but the backup may forward more services ({@link
 *       VipMovePolicy#SHARED_FAULT}).
 *   <li>This master has an outdated configuration ({@link VipMovePolicy#OUTDATED}).
 * </ul>
 *
 * <p>The two share one timer, because one report serves both. {@link StepDownPolicy} owns the
 * trigger and calls it on the core thread.
 */
final class BackupComparisonTrigger {
  /** Only a new report shows that a backup with the same fault has begun to forward more. */
  private static final long SHARED_FAULT_INTERVAL_NANOS = 30 * ClockReading.SECOND;

  private final ConditionTimer timer = new ConditionTimer();
  private boolean configOutdated;
  private boolean due;

  void update(boolean forwardingFault, boolean configOutdated, ClockReading now) {
    this.configOutdated = configOutdated;
    timer.update(
        forwardingFault || configOutdated, now.nanos() + StepDownPolicy.GRACE_PERIOD_NANOS);
  }

  /** Fixes whether the next attempt includes the comparison. */
  void prepareAttempt(ClockReading now) {
    due = timer.hasExpired(now);
  }

  /** Schedules the next comparison. */
  void onAttempted(ClockReading now) {
    timer.restart(
        now.nanos()
            + (configOutdated ? StepDownPolicy.RETRY_INTERVAL_NANOS : SHARED_FAULT_INTERVAL_NANOS));
  }

  /** Returns whether the current attempt includes the comparison. */
  boolean isDue() {
    return due;
  }

  boolean isConfigOutdated() {
    return configOutdated;
  }
}

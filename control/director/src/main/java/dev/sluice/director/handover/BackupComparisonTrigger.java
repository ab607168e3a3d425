package dev.sluice.director.handover;

import dev.sluice.director.port.ClockReading;

/**
 * Schedules when a VRRP master compares itself with a backup, to decide whether it should step down
 * and hand its VIPs to that backup. The comparison needs the backup's health report, its list of
 * working services and servers, which is sent only on request. Three reasons for stepping down need
 * such a comparison:
 *
 * <ul>
 *   <li>All directors have a forwarding fault, but the backup may forward more services ({@link
 *       VipMovePolicy#SHARED_FAULT}).
 *   <li>This master has an outdated configuration ({@link VipMovePolicy#OUTDATED}).
 *   <li>This master is impaired ({@link VipMovePolicy#STALE_CHECKS}, {@link
 *       VipMovePolicy#MISSING_OBJECT}).
 * </ul>
 *
 * <p>They share one timer, because one report serves all. {@link StepDownPolicy} owns the trigger
 * and calls it on the core thread.
 */
final class BackupComparisonTrigger {
  /**
   * The time between two comparisons while all directors have a fault. They are repeated because
   * only a new report shows that the backup has begun to forward more.
   */
  private static final long SHARED_FAULT_INTERVAL_NANOS = 30 * ClockReading.SECOND;

  private final ConditionTimer timer = new ConditionTimer();
  private boolean configOutdated;
  private boolean impaired;
  private boolean due;

  void update(boolean forwardingFault, boolean configOutdated, boolean impaired, ClockReading now) {
    if (impaired && !this.impaired) {
      timer.restart(now.nanos() + StepDownPolicy.GRACE_PERIOD_NANOS);
    }
    this.impaired = impaired;
    this.configOutdated = configOutdated;
    timer.update(
        forwardingFault || configOutdated || impaired,
        now.nanos() + StepDownPolicy.GRACE_PERIOD_NANOS);
  }

  /**
   * Decides whether the next attempt to step down includes the comparison. {@link #isDue} keeps
   * that result for the whole attempt.
   */
  void prepareAttempt(ClockReading now) {
    due = timer.hasExpired(now);
  }

  /** Schedules the next comparison. */
  void onAttempted(ClockReading now) {
    timer.restart(
        now.nanos()
            + (configOutdated || impaired
                ? StepDownPolicy.RETRY_INTERVAL_NANOS
                : SHARED_FAULT_INTERVAL_NANOS));
  }

  /** Returns whether the current attempt includes the comparison. */
  boolean isDue() {
    return due;
  }

  boolean isConfigOutdated() {
    return configOutdated;
  }
}

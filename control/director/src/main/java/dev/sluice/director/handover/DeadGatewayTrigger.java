package dev.sluice.director.handover;

import dev.sluice.director.port.ClockReading;

/**
 * Decides when a gateway that does not respond becomes a reason for a VRRP master to step down,
 * that is, to hand its VIPs to a backup.
 *
 * <p>The backup probably uses the same gateway, and may look healthy only because it has not
 * noticed the failure yet. The master therefore waits until every director must have noticed it.
 * {@link StepDownPolicy} owns the trigger and calls it on the core thread.
 */
final class DeadGatewayTrigger {
  /**
   * Directors notice a dead gateway when their ARP entries expire, which happens up to 45 s apart.
   */
  private static final long DETECTION_SKEW_NANOS = 50 * ClockReading.SECOND;

  private final ConditionTimer timer = new ConditionTimer();
  private boolean due;

  void update(boolean cannotForward, ClockReading now) {
    timer.update(cannotForward, now.nanos() + DETECTION_SKEW_NANOS);
    due = timer.hasExpired(now);
  }

  /**
   * Returns whether this director has been unable to forward for so long that it may step down even
   * if the only cause is a dead gateway.
   */
  boolean isDue() {
    return due;
  }
}

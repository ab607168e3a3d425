package dev.sluice.director.floating;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.director.port.ClockReading;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the periodic check that this director is permitted to move a floating IP, and holds the
 * result.
 *
 * <p>The probe is a {@code CHECK} call to the cloud provider, which changes nothing. It reveals a
 * bad API token before a failover depends on it, and a VRRP backup does not preempt until a probe
 * has passed. A probe cannot see every fault, so after a real move (a {@code TAKE} call) has
 * failed, passing probes are not trusted for a while.
 *
 * <p>A <em>term</em> is one uninterrupted period as VRRP master. It has failed if the director gave
 * the role up because it could not move the address. {@link FloatingAddressReconciler} owns the
 * instance and uses it on the core thread.
 */
final class CloudPermissionProbe {
  /**
   * The time between routine probes. A token may expire or be revoked at any time, but each probe
   * costs an API call.
   */
  private static final long PROBE_INTERVAL_NANOS = 600 * ClockReading.SECOND;

  /**
   * When the next probe is due. {@code Long.MIN_VALUE} requests a probe at the next opportunity,
   * even if the rate limit is nearly used up.
   */
  private long nextProbeNanos = Long.MIN_VALUE;

  private boolean passed;

  /**
   * The API failure because of which this director gave up the MASTER role, or null if there was
   * none or the fault is over.
   */
  private @Nullable Refused failedMove;

  /**
   * The time from which a passing probe clears {@link #failedMove}. Until then it does not, because
   * the probe may be blind to the fault.
   */
  private long trustProbesFromNanos;

  private int failedTerms;

  /**
   * Returns whether a probe should run now.
   *
   * @param lowQuota whether the rate limit is nearly used up, in which case routine probes are
   *     skipped
   */
  boolean shouldProbe(boolean lowQuota, long now) {
    return now >= nextProbeNanos
        && !(lowQuota && passed && failedMove == null && nextProbeNanos != Long.MIN_VALUE);
  }

  /** Schedules a probe for the next opportunity. */
  void probeAgain() {
    nextProbeNanos = Long.MIN_VALUE;
  }

  void onPassed(long now) {
    passed = true;
    failedMove = now >= trustProbesFromNanos ? null : failedMove;
    nextProbeNanos =
        Math.min(
            now + PROBE_INTERVAL_NANOS,
            failedMove == null ? ClockReading.NEVER : trustProbesFromNanos);
  }

  void onRefused(FloatingIpOperation call, Refused refused, long retryAt) {
    boolean denied = refused.reason() == Reason.DENIED;
    if (call == FloatingIpOperation.CHECK) {
      passed = false;
      nextProbeNanos = retryAt;
    } else if (call == FloatingIpOperation.READ && denied) {
      // An operator will replace the denied API token. The new token may be read-only, so a
      // successful read is not enough, and a probe has to pass again.
      passed = false;
      probeAgain();
    }
    if (call != FloatingIpOperation.TAKE
        && failedMove != null
        && failedMove.reason() == refused.reason()) {
      // Reads or probes fail for the same reason as the move did, so a probe will also see when the
      // fault ends.
      trustProbesFromNanos = Long.MIN_VALUE;
      nextProbeNanos = Math.min(nextProbeNanos, retryAt);
    }
  }

  /**
   * Records that a term as MASTER has ended without the address. Passing probes are distrusted for
   * a backoff that doubles with each failed term. If the move was denied and the provider cannot
   * test a move without making it (a dry run), a passing probe proves nothing, and probes are
   * distrusted indefinitely.
   */
  void onFailedTerm(Refused failure, FloatingAddress settings, long now) {
    failedMove = failure;
    long backoff =
        Math.min(
            settings.interval().toNanos() << Math.min(failedTerms++, 10), PROBE_INTERVAL_NANOS);
    trustProbesFromNanos =
        failure.reason() == Reason.DENIED && !settings.provider().hasDryRun()
            ? ClockReading.NEVER
            : now + backoff;
    probeAgain();
  }

  /** Schedules a probe and trusts its result, because a reload may have fixed the fault. */
  void onReload() {
    trustProbesFromNanos = Long.MIN_VALUE;
    probeAgain();
  }

  /**
   * Records a successful move. A probe must still pass, because a move does not prove all that a
   * probe does, such as that AWS delivers the packets.
   */
  void onMoved() {
    failedMove = null;
    failedTerms = 0;
    if (!passed) {
      probeAgain();
    }
  }

  boolean hasPassed() {
    return passed;
  }

  @Nullable Refused failedMove() {
    return failedMove;
  }
}

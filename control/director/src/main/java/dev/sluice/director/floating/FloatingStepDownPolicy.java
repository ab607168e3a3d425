package dev.sluice.director.floating;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse.Holder;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.director.port.ClockReading;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a VRRP master that cannot take a floating IP from the cloud provider should give up
 * its role, so that another director can serve the address. The host to which the provider has
 * assigned the address is its <em>holder</em>.
 *
 * <p>The master first <em>resigns</em>: it sends an advert with priority 0. If a backup then takes
 * over, the master has <em>stepped down</em>. If none does, it stays MASTER and resigns again 5 to
 * 10 seconds later. After a step-down, the next resignation waits for a backoff that doubles each
 * time.
 *
 * <p>The master resigns at once if the provider denies the move, and after a timeout for other
 * lasting failures, provided that another director may hold the address. If the provider has not
 * named another holder, stepping down is <em>speculative</em>, and is done only a few times.
 *
 * <p>{@link FloatingAddressReconciler} has one policy for each address, and uses it on the core
 * thread.
 */
final class FloatingStepDownPolicy {
  /**
   * How long a master keeps trying to take the address before it steps down. An outage of the API
   * may pass, and the former master serves the clients meanwhile.
   */
  private static final long TAKE_TIMEOUT_NANOS = 10 * ClockReading.SECOND;

  /**
   * The maximum time between two resignations of a master that no backup has replaced. A backup
   * sends no adverts, so only resigning again shows whether one has appeared.
   */
  private static final long MAX_RETRY_INTERVAL_NANOS = 10 * ClockReading.SECOND;

  private static final long MIN_RETRY_INTERVAL_NANOS = 5 * ClockReading.SECOND;

  /**
   * The limit on speculative step-downs. Two directors that both get no response from the provider
   * would otherwise pass the role back and forth forever.
   */
  private static final int MAX_SPECULATIVE_STEP_DOWNS = 4;

  /**
   * The count of step-downs is reset if the successor stayed MASTER this long, because it then did
   * not simply pass the role back.
   */
  private static final long RESET_AFTER_NANOS = 600 * ClockReading.SECOND;

  private int stepDownCount;
  private long lastStepDownNanos;
  private long nextAttemptNanos = Long.MIN_VALUE;

  /** Whether another router has been MASTER since the provider last named the holder. */
  private boolean holderStale;

  /**
   * The API failure because of which this director has resigned since it last became MASTER, or
   * null if it has not resigned.
   */
  private @Nullable Refused cause;

  void onOtherMaster() {
    holderStale = true;
  }

  void onHolderKnown() {
    holderStale = false;
  }

  /**
   * Returns whether the provider has confirmed this director as the holder since another router was
   * last MASTER.
   */
  boolean isSurelyHeldLocally(FloatingAddressReconciler reconciler) {
    return !holderStale && reconciler.holder() != null && reconciler.mayBeHeldLocally();
  }

  /**
   * Returns whether this master should resign now: its moves keep failing, and another director may
   * hold the address. The timeout counts from {@code unconfirmedSince()}, the time at which this
   * director became master or found that it had lost the address.
   */
  boolean shouldStepDown(FloatingAddressReconciler reconciler, long now) {
    Refused refused = reconciler.failures.persistent(FloatingIpOperation.TAKE);
    if (refused == null
        || reconciler.role() != FloatingAddressReconciler.Role.MASTER
        || now < nextAttemptNanos
        || (refused.reason() != Reason.DENIED
            && now - TAKE_TIMEOUT_NANOS < reconciler.unconfirmedSince())) {
      return false;
    }
    // The provider's last response, or null if there was none. Its holder() is null if the address
    // is unassigned.
    Holder read = reconciler.holder();
    if (read == null || reconciler.mayBeHeldLocally()) {
      // The address may still be here. Step down speculatively, and only if another router has been
      // MASTER since the last response, and so may have taken it.
      return holderStale && recentStepDowns(reconciler) < MAX_SPECULATIVE_STEP_DOWNS;
    }
    // Step down only if the holder may be another director, which can then serve the address.
    return read.holder() != null
        && (reconciler.settings().peerIds().isEmpty()
            || reconciler.settings().peerIds().contains(read.holder()));
  }

  /**
   * Records a resignation. If no backup takes over, the next one follows after half the time for
   * which the address has been missing, within the limits of the retry interval.
   */
  void onResigned(FloatingAddressReconciler reconciler, long now) {
    cause = reconciler.failures.persistent(FloatingIpOperation.TAKE);
    stepDownCount = recentStepDowns(reconciler);
    nextAttemptNanos =
        now
            + Math.clamp(
                (now - Math.min(now, reconciler.unconfirmedSince())) / 2,
                MIN_RETRY_INTERVAL_NANOS,
                MAX_RETRY_INTERVAL_NANOS);
  }

  /**
   * Returns the number of step-downs, or 0 if the last one was more than {@link #RESET_AFTER_NANOS}
   * before the current wait for the address began.
   */
  private int recentStepDowns(FloatingAddressReconciler reconciler) {
    return reconciler.unconfirmedSince() - RESET_AFTER_NANOS > lastStepDownNanos
        ? 0
        : stepDownCount;
  }

  /**
   * Records that this director is no longer MASTER. If it stepped down because of this address, the
   * backoff before the next resignation doubles, from 5 up to 320 seconds. The periodic test of the
   * permission to move the address ({@link CloudPermissionProbe}) is informed as well, so that this
   * director does not preempt again at once.
   */
  void onLeftMaster(FloatingAddressReconciler reconciler, long now) {
    if (cause != null) {
      reconciler.permissionProbe.onFailedTerm(cause, reconciler.settings(), now);
      lastStepDownNanos = now;
      nextAttemptNanos = now + (MIN_RETRY_INTERVAL_NANOS << Math.min(stepDownCount++, 6));
    }
    cause = null;
  }

  /**
   * Cancels the backoff, so that an operator's next attempt after a reload does not have to wait.
   */
  void onReload() {
    nextAttemptNanos = Long.MIN_VALUE;
  }

  /** Records that the address has moved to this director. */
  void onAddressAcquired() {
    holderStale = false;
    cause = null;
  }

  @Nullable Refused cause() {
    return cause;
  }
}

package dev.sluice.director.floating;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.config.model.address.FloatingAddress.ProviderKind;
import dev.sluice.director.port.ClockReading;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Schedules the API calls for all floating IPs of one cloud provider account, which share a rate
 * limit.
 *
 * <p>Each address decides by itself which call it needs next, and when. This record batches the
 * reads, honors the provider's retry-after time for all addresses, and lets moves go first while
 * the rate limit is exhausted. {@link FloatingAddressManager} calls it on the core thread.
 *
 * @param reconcilers one reconciler for each floating IP of the account
 */
record CloudApiCallScheduler(List<FloatingAddressReconciler> reconcilers) {
  /**
   * Starts the calls that are due. When one read is due, the other reads for that provider start
   * with it, so that a single API request can serve them all.
   */
  void reconcile(LongSupplier callIds, long now) {
    if (now < nextDeadline()) {
      return;
    }
    List<FloatingAddressReconciler> allowed = allowedToCall();
    Set<ProviderKind> providersToRead =
        allowed.stream()
            .filter(reconciler ->
                reconciler.nextCall() == FloatingIpOperation.READ
                    && now >= reconciler.nextDeadline())
            .map(reconciler -> reconciler.settings().provider())
            .collect(Collectors.toSet());
    for (FloatingAddressReconciler reconciler : allowed) {
      if (now >= reconciler.nextDeadline()
          || (reconciler.nextCall() == FloatingIpOperation.READ
              && providersToRead.contains(reconciler.settings().provider()))) {
        reconciler.startCall(callIds);
      }
    }
  }

  /**
   * Returns the time of the next call. A retry-after time that the provider has given for one
   * address applies to all.
   */
  long nextDeadline() {
    long deadline = ClockReading.NEVER;
    for (FloatingAddressReconciler reconciler : allowedToCall()) {
      deadline = Math.min(deadline, reconciler.nextDeadline());
    }
    for (FloatingAddressReconciler reconciler : reconcilers) {
      deadline = Math.max(deadline, reconciler.failures.retryAfterNanos());
    }
    return deadline;
  }

  /**
   * Returns the addresses that may call the provider. While a move is waiting for the rate limit,
   * these are only the addresses that may still have to move here.
   */
  private List<FloatingAddressReconciler> allowedToCall() {
    return reconcilers.stream().anyMatch(CloudApiCallScheduler::isThrottled)
        ? reconcilers.stream()
            .filter(reconciler ->
                reconciler.nextCall() == FloatingIpOperation.TAKE
                    || (reconciler.role() == FloatingAddressReconciler.Role.MASTER
                        && reconciler.mayBeHeldElsewhere()))
            .toList()
        : reconcilers;
  }

  private static boolean isThrottled(FloatingAddressReconciler reconciler) {
    Refused last = reconciler.failures.last(FloatingIpOperation.TAKE);
    // The next call is null while one is running, so this stays true during the retry.
    return reconciler.role() == FloatingAddressReconciler.Role.MASTER
        && reconciler.nextCall() != FloatingIpOperation.READ
        && last != null
        && last.reason() == Reason.RATE_LIMITED;
  }
}

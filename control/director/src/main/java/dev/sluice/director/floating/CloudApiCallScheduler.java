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
 * limit. A floating IP is an address that the provider moves between hosts. The main calls are
 * {@code READ}, which asks which host has an address, and {@code TAKE}, which moves the address to
 * this host.
 *
 * <p>Each address's reconciler decides by itself which call it needs next, and when. This record
 * batches the reads, and honors the provider's retry-after time for all addresses. If the provider
 * has refused a {@code TAKE} because of the rate limit, routine calls pause, so that they do not
 * use up the calls that the failover needs. {@link FloatingAddressManager} calls this record on the
 * core thread.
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
   * Returns the reconcilers that may call the provider, which are normally all. While a {@code
   * TAKE} waits for the rate limit, only two kinds may call: those whose next call is a {@code
   * TAKE}, and those of a VRRP master whose address may still be assigned to another host.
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

  /**
   * Returns whether the rate limit has refused a master's last {@code TAKE}, and the retry is still
   * to come or in progress.
   */
  private static boolean isThrottled(FloatingAddressReconciler reconciler) {
    Refused last = reconciler.failures.last(FloatingIpOperation.TAKE);
    // The test is "not READ" instead of "TAKE", because nextCall() returns null while a call is in
    // progress. The address must still count as throttled while its TAKE is being retried.
    return reconciler.role() == FloatingAddressReconciler.Role.MASTER
        && reconciler.nextCall() != FloatingIpOperation.READ
        && last != null
        && last.reason() == Reason.RATE_LIMITED;
  }
}

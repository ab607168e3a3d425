/**
 * Keeps floating IPs, which a cloud provider moves between hosts through its API, assigned to the
 * VRRP master. The classes only decide when to call the provider; the daemon makes the calls.
 * Everything runs on the core thread.
 *
 * <p>{@link FloatingAddressManager} receives the VRRP states and the API responses, and passes them
 * to one {@link FloatingAddressReconciler} per address. The reconciler polls who holds the address,
 * and takes the address if this director is the master. {@link CloudApiCallScheduler} starts the
 * calls within the rate limit of each account.
 *
 * <p>Four helpers handle what can go wrong: {@link CloudApiFailureTracker} (backoff after errors),
 * {@link FloatingIpLossTracker} (two masters that take the address from each other), {@link
 * CloudPermissionProbe} (missing permission) and {@link FloatingStepDownPolicy} (stepping down).
 * {@link FloatingAddressGroup} presents their results to the handover rules, and {@link
 * FloatingAddressProblems} to the operator.
 */
@NullMarked
package dev.sluice.director.floating;

import org.jspecify.annotations.NullMarked;

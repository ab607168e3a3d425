package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.PlannedVipMove;
import dev.sluice.vrrp.Seniority;
import org.jspecify.annotations.Nullable;

/**
 * The conditions outside VRRP, called holds, that keep one instance from preempting or taking over.
 * This record is part of the {@link InstanceState}, and is that instance's share of the {@code
 * VrrpTakeoverHolds} that the daemon sets for all instances.
 *
 * @param connectionsWaitNanos the maximum time for which preemption waits while the peers'
 *     connections are still being replicated to this host, or 0 if they have arrived
 * @param sharesConnections whether the instance's connections are synchronized with the peers
 * @param unforwardedAddress an address of the instance whose traffic this host cannot forward, with
 *     the reason; null if there is none. Such an address makes the instance ineligible: it does not
 *     preempt, and is the last backup to take over.
 * @param groupIneligible whether a member of the instance's sync group has such an address
 * @param preemptionBlocker why the instance must not preempt a live master, or null if it may
 * @param move the planned move of addresses (handover) in which the instance takes part, or null if
 *     there is none
 * @param stopping whether the instance stays BACKUP because the daemon is about to stop
 * @param seniority what breaks the tie with another master that has the same priority
 */
public record InstanceTakeoverHolds(
    long connectionsWaitNanos,
    boolean sharesConnections,
    @Nullable String unforwardedAddress,
    boolean groupIneligible,
    @Nullable String preemptionBlocker,
    @Nullable PlannedVipMove move,
    boolean stopping,
    Seniority seniority) {
  static final InstanceTakeoverHolds NONE =
      new InstanceTakeoverHolds(0, false, null, false, null, null, false, Seniority.NONE);

  InstanceTakeoverHolds withConnectionsWait(long nanos) {
    return new InstanceTakeoverHolds(
        nanos,
        sharesConnections,
        unforwardedAddress,
        groupIneligible,
        preemptionBlocker,
        move,
        stopping,
        seniority);
  }

  InstanceTakeoverHolds withSharesConnections(boolean shares) {
    return new InstanceTakeoverHolds(
        connectionsWaitNanos,
        shares,
        unforwardedAddress,
        groupIneligible,
        preemptionBlocker,
        move,
        stopping,
        seniority);
  }

  InstanceTakeoverHolds withUnforwardedAddress(@Nullable String description) {
    return new InstanceTakeoverHolds(
        connectionsWaitNanos,
        sharesConnections,
        description,
        groupIneligible,
        preemptionBlocker,
        move,
        stopping,
        seniority);
  }

  InstanceTakeoverHolds withGroupIneligible(boolean ineligible) {
    return new InstanceTakeoverHolds(
        connectionsWaitNanos,
        sharesConnections,
        unforwardedAddress,
        ineligible,
        preemptionBlocker,
        move,
        stopping,
        seniority);
  }

  InstanceTakeoverHolds withPreemptionBlocker(@Nullable String reason) {
    return new InstanceTakeoverHolds(
        connectionsWaitNanos,
        sharesConnections,
        unforwardedAddress,
        groupIneligible,
        reason,
        move,
        stopping,
        seniority);
  }

  InstanceTakeoverHolds withMove(@Nullable PlannedVipMove handover) {
    return new InstanceTakeoverHolds(
        connectionsWaitNanos,
        sharesConnections,
        unforwardedAddress,
        groupIneligible,
        preemptionBlocker,
        handover,
        stopping,
        seniority);
  }

  InstanceTakeoverHolds withStopping() {
    return new InstanceTakeoverHolds(
        connectionsWaitNanos,
        sharesConnections,
        unforwardedAddress,
        groupIneligible,
        preemptionBlocker,
        move,
        true,
        seniority);
  }

  InstanceTakeoverHolds withSeniority(Seniority next) {
    return new InstanceTakeoverHolds(
        connectionsWaitNanos,
        sharesConnections,
        unforwardedAddress,
        groupIneligible,
        preemptionBlocker,
        move,
        stopping,
        next);
  }

  /** Returns, as a phrase, why the instance is ineligible to preempt. */
  String ineligibilityReason() {
    return "this director cannot serve "
        + (unforwardedAddress != null ? unforwardedAddress : "an address of the sync group");
  }
}

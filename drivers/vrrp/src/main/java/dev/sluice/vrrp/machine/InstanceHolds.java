package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.PlannedMove;
import org.jspecify.annotations.Nullable;

/**
 * What keeps one instance from preempting.
 *
 * @param connectionsWaitNanos while the connections of other directors are still on their way here:
 *     so long a living master stays; 0: they are here
 * @param sharesConnections whether the instance's connections are synchronized with the peers
 * @param unforwarded an address of the instance that this director cannot forward, and why; null:
 *     there is none
 * @param groupBarred whether a member of its sync group has such an address
 * @param unfit why it leaves a living master in place; null: it need not
 * @param move the handover that it is part of; null: none
 * @param stopping whether it stays BACKUP because the daemon is about to stop
 */
public record InstanceHolds(
    long connectionsWaitNanos,
    boolean sharesConnections,
    @Nullable String unforwarded,
    boolean groupBarred,
    @Nullable String unfit,
    @Nullable PlannedMove move,
    boolean stopping) {
  static final InstanceHolds NONE = new InstanceHolds(0, false, null, false, null, null, false);

  InstanceHolds awaitingConnections(long nanos) {
    return new InstanceHolds(
        nanos, sharesConnections, unforwarded, groupBarred, unfit, move, stopping);
  }

  InstanceHolds sharingConnections(boolean shares) {
    return new InstanceHolds(
        connectionsWaitNanos, shares, unforwarded, groupBarred, unfit, move, stopping);
  }

  InstanceHolds withUnforwarded(@Nullable String what) {
    return new InstanceHolds(
        connectionsWaitNanos, sharesConnections, what, groupBarred, unfit, move, stopping);
  }

  InstanceHolds withGroupBarred(boolean barred) {
    return new InstanceHolds(
        connectionsWaitNanos, sharesConnections, unforwarded, barred, unfit, move, stopping);
  }

  InstanceHolds withUnfit(@Nullable String why) {
    return new InstanceHolds(
        connectionsWaitNanos, sharesConnections, unforwarded, groupBarred, why, move, stopping);
  }

  InstanceHolds during(@Nullable PlannedMove handover) {
    return new InstanceHolds(
        connectionsWaitNanos,
        sharesConnections,
        unforwarded,
        groupBarred,
        unfit,
        handover,
        stopping);
  }

  InstanceHolds forStop() {
    return new InstanceHolds(
        connectionsWaitNanos, sharesConnections, unforwarded, groupBarred, unfit, move, true);
  }

  /** The reason for the bar, as a sentence part. */
  String barWords() {
    return "this director cannot serve "
        + (unforwarded != null ? unforwarded : "an address of the sync group");
  }
}

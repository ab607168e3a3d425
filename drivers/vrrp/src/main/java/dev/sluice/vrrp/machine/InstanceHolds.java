package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.PlannedMove;
import org.jspecify.annotations.Nullable;

/**
 * What keeps one instance from preempting.
 *
 * @param connectionsWaitNanos while the connections of other directors are still on their way here:
 *     so long a living master stays; 0: they are here
 * @param unforwarded an address of the instance that this director cannot forward, and why; null:
 *     there is none
 * @param groupBarred whether a member of its sync group has such an address
 * @param unfit why it leaves a living master in place; null: it need not
 * @param move the handover that it is part of; null: none
 */
public record InstanceHolds(
    long connectionsWaitNanos,
    @Nullable String unforwarded,
    boolean groupBarred,
    @Nullable String unfit,
    @Nullable PlannedMove move) {
  static final InstanceHolds NONE = new InstanceHolds(0, null, false, null, null);

  InstanceHolds awaitingConnections(long nanos) {
    return new InstanceHolds(nanos, unforwarded, groupBarred, unfit, move);
  }

  InstanceHolds withUnforwarded(@Nullable String what) {
    return new InstanceHolds(connectionsWaitNanos, what, groupBarred, unfit, move);
  }

  InstanceHolds withGroupBarred(boolean barred) {
    return new InstanceHolds(connectionsWaitNanos, unforwarded, barred, unfit, move);
  }

  InstanceHolds withUnfit(@Nullable String why) {
    return new InstanceHolds(connectionsWaitNanos, unforwarded, groupBarred, why, move);
  }

  InstanceHolds during(@Nullable PlannedMove handover) {
    return new InstanceHolds(connectionsWaitNanos, unforwarded, groupBarred, unfit, handover);
  }

  /** The reason for the bar, as a sentence part. */
  String barWords() {
    return "this director cannot serve "
        + (unforwarded != null ? unforwarded : "an address of the sync group");
  }
}

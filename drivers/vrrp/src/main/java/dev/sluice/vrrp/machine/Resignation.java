package dev.sluice.vrrp.machine;

import org.jspecify.annotations.Nullable;

/**
 * The part of an {@link InstanceState} which says that the instance gives up the master role to
 * another router.
 *
 * <p>A MASTER with a resignation sends priority 0, and keeps serving its addresses until a
 * successor's advert arrives; {@link ResignRules} has the rules. If an operator has commanded the
 * resignation, it persists in the other states as a <em>standby</em>: the instance does not preempt
 * a live master, as with {@code nopreempt}. A MASTER that cannot forward resigns without a command,
 * and that resignation ends when the instance leaves MASTER.
 *
 * @param deadlineNanos when a MASTER without a successor withdraws its resignation
 * @param successor the first advert of another master since the resignation began, or null if there
 *     was none
 * @param commanded whether an operator has requested the resignation
 */
public record Resignation(
    long deadlineNanos, VrrpMachineEvent.@Nullable AdvertReceived successor, boolean commanded) {
  /** The value for an instance that is on standby and is not MASTER. */
  static final Resignation STANDBY = new Resignation(VrrpTimers.NONE, null, true);
}

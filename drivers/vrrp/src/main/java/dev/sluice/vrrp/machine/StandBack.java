package dev.sluice.vrrp.machine;

import org.jspecify.annotations.Nullable;

/**
 * An operator's order to leave the mastership to another router. A MASTER with it offers its
 * addresses, and serves them until a successor speaks; in all other states the router stands back:
 * it leaves a living master in place, as with {@code nopreempt}. A MASTER that cannot forward makes
 * the same offer without an order, and that ends with its mastership.
 *
 * @param untilNanos when a MASTER that nobody relieves takes the offer back
 * @param successor the first other master that a MASTER heard since; null: none yet
 * @param ordered whether an operator asked for it
 */
public record StandBack(
    long untilNanos, MachineEvent.@Nullable AdvertSeen successor, boolean ordered) {
  /** Of a router that is not MASTER. */
  static final StandBack ORDERED = new StandBack(VrrpTimers.NONE, null, true);
}

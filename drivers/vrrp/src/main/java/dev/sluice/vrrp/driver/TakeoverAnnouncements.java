package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.kernel.DelayedRemovals;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.InstanceState;

/**
 * Has the new master of a tracked program announce its addresses twice more. The former master
 * sends resets from them after our first announcement, so its ARP requests and, with a virtual MAC,
 * its frames may draw clients back to it.
 */
final class TakeoverAnnouncements {
  /** Most resets are over by then. */
  private static final long FIRST_NANOS = 200_000_000L;

  private static final long LAST_NANOS = DelayedRemovals.TIMEOUT_NANOS + FIRST_NANOS;

  private TakeoverAnnouncements() {}

  /** To be called when an instance has become MASTER. */
  static void schedule(VrrpEngine engine, RunningInstance instance) {
    if (instance.trackers().stream().anyMatch(tracked -> tracked.source() == Source.PROGRAM)) {
      engine.loop.timer(() -> announce(engine, instance)).after(FIRST_NANOS);
      engine.loop.timer(() -> announce(engine, instance)).after(LAST_NANOS);
    }
  }

  private static void announce(VrrpEngine engine, RunningInstance instance) {
    if (!instance.equals(engine.instances.get(instance.name())) || engine.lifecycle.isStopping()) {
      return;
    }
    InstanceState state = engine.router.state(instance.name());
    // A master that is leaving, or has stalled, would draw its successor's clients here.
    if (state.kind() == VrrpState.MASTER
        && !state.offering()
        && !engine.lifecycle.isWaking(instance)) {
      engine.announceOnce(instance.name());
    }
  }
}

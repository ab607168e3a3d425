package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.kernel.DelayedRemovalQueue;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.InstanceState;

/**
 * Schedules two additional rounds of gratuitous ARP (GARP) after an instance that tracks a program
 * ({@code vrrp_track_program}) has become MASTER.
 *
 * <p>The former master keeps the virtual addresses for a moment after the takeover, in order to
 * reset the program's connections. Its ARP requests and, with a virtual MAC, its frames can then
 * draw clients back to it, after the new master's first GARP. The additional rounds correct that.
 *
 * <p>{@link ActionExecutor} calls this class on the VRRP thread.
 */
final class TakeoverGarpScheduler {
  /** The former master has usually sent its resets by this time. */
  private static final long FIRST_DELAY_NANOS = 200_000_000L;

  /**
   * By this time, the former master has removed the addresses even if its resets are unfinished.
   */
  private static final long SECOND_DELAY_NANOS =
      DelayedRemovalQueue.TIMEOUT_NANOS + FIRST_DELAY_NANOS;

  private TakeoverGarpScheduler() {}

  /**
   * Schedules the two rounds for an instance that has just become MASTER, if it tracks a program.
   */
  static void schedule(VrrpEventLoop engine, RunningInstance instance) {
    if (instance.trackers().stream().anyMatch(tracked -> tracked.source() == Source.PROGRAM)) {
      engine.loop.timer(() -> sendIfStillMaster(engine, instance)).after(FIRST_DELAY_NANOS);
      engine.loop.timer(() -> sendIfStillMaster(engine, instance)).after(SECOND_DELAY_NANOS);
    }
  }

  private static void sendIfStillMaster(VrrpEventLoop engine, RunningInstance instance) {
    if (!instance.equals(engine.instances.get(instance.name())) || engine.lifecycle.isStopping()) {
      return;
    }
    InstanceState state = engine.router.state(instance.name());
    // A master that is resigning has a successor, from which GARP would draw clients away.
    if (state.kind() != VrrpState.MASTER || state.isResigning()) {
      return;
    }
    if (engine.lifecycle.isRecoveringFromStall(instance)) {
      // The round waits until this master knows whether it has a successor, too.
      engine.loop.timer(() -> sendIfStillMaster(engine, instance)).after(FIRST_DELAY_NANOS);
    } else {
      engine.sendGarpOnce(instance.name());
    }
  }
}

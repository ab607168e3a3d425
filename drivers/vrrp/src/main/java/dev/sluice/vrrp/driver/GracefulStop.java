package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.MasterHandover;
import dev.sluice.vrrp.machine.VrrpTimers;

/**
 * The last moment of the daemon's VRRP: every MASTER has said that it leaves, and with {@code
 * fast_release} its addresses stay until another router speaks. The state machines get no more
 * events but their end.
 */
final class GracefulStop {
  private final VrrpEngine engine;
  private final Runnable over;
  private final MasterHandover handover = new MasterHandover();
  private boolean finished;

  /** {@code over} is run once, when the last address has gone. */
  GracefulStop(VrrpEngine engine, Runnable over) {
    this.engine = engine;
    this.over = over;
  }

  /** Every MASTER says that it leaves. */
  void begin() {
    long now = engine.loop.nowNanos();
    for (RunningInstance instance : engine.instances.values()) {
      if (instance.socket != null
          && engine.router.state(instance.name()).kind() == VrrpState.MASTER) {
        engine.port.send(instance, 0);
        engine.announcer.drop(instance);
        handover.leaves(instance.name(), InstanceSettings.fastRelease(instance.config), now);
      }
    }
    tick(now);
  }

  /** Another router speaks. */
  void heard(RunningInstance instance, int priority) {
    handover.heard(instance.name(), priority, engine.loop.nowNanos());
  }

  long deadlineNanos() {
    return handover.deadlineNanos();
  }

  void tick(long nowNanos) {
    for (String instance : handover.due(nowNanos)) {
      engine.keeper.release(instance, "the daemon stops");
    }
    if (!finished && handover.deadlineNanos() == VrrpTimers.NONE) {
      finished = true;
      engine.afterwards(over);
    }
  }
}

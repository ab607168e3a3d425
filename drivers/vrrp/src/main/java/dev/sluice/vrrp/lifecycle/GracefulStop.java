package dev.sluice.vrrp.lifecycle;

import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.MasterHandover;
import dev.sluice.vrrp.machine.VrrpTimers;

/**
 * The last moment of the daemon's VRRP: every MASTER has said that it leaves, and with {@code
 * fast_release} or in a handover its addresses stay until another router speaks. The state machines
 * get no more events but their end.
 */
final class GracefulStop<I extends ManagedInstance> {
  private final Dispatcher<I> machines;
  private final Runnable over;
  private final MasterHandover handover;
  private boolean finished;

  /** {@code over} is run once, when the last address is released. */
  GracefulStop(Dispatcher<I> machines, long successorNanos, Runnable over) {
    this.handover = new MasterHandover(successorNanos);
    this.machines = machines;
    this.over = over;
  }

  /** Every MASTER says that it leaves. */
  void begin(long nowNanos) {
    for (I instance : machines.instances.values()) {
      if (machines.isMaster(instance) && machines.advertise(instance, 0)) {
        machines.perform(instance, new Action.DropAnnouncements());
        var settings = instance.plan().settings();
        handover.leaves(
            instance.name(), settings.fastRelease(), settings.advertIntervalNanos(), nowNanos);
      }
      instance.muted = true;
    }
    tick(nowNanos);
  }

  void onAdvert(I instance, int priority, long nowNanos) {
    handover.heard(instance.name(), priority, nowNanos);
  }

  long deadlineNanos() {
    return handover.deadlineNanos();
  }

  void tick(long nowNanos) {
    for (String name : handover.due(nowNanos)) {
      I instance = machines.instances.get(name);
      if (instance != null) {
        machines.objects.release(instance, "the daemon is stopping");
      }
    }
    for (String name : handover.unanswered(nowNanos)) {
      I instance = machines.instances.get(name);
      if (instance != null && machines.isMaster(instance)) {
        instance.muted = false;
        boolean _ = machines.advertise(instance, 0);
        instance.muted = true;
      }
    }
    if (!finished && handover.deadlineNanos() == VrrpTimers.NONE) {
      finished = true;
      over.run();
    }
  }
}

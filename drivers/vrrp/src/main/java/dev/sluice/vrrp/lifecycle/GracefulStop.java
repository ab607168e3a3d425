package dev.sluice.vrrp.lifecycle;

import dev.sluice.vrrp.machine.GracefulStopTimers;
import dev.sluice.vrrp.machine.VrrpAction;
import dev.sluice.vrrp.machine.VrrpTimers;

/**
 * Hands the virtual addresses over to other routers while the daemon stops.
 *
 * <p>Every MASTER resigns by sending priority 0, and then sends no regular adverts. It normally
 * releases its addresses at once. If a successor is expected promptly, the master instead keeps its
 * addresses until the successor's advert arrives or a timeout expires, so that no client packets
 * are lost. That is the case if the daemon knows that a peer is about to take over, and with {@code
 * fast_release}, which makes a backup take over immediately on priority 0. {@link
 * GracefulStopTimers} computes these times.
 *
 * <p>{@link VrrpLifecycle} creates this object when the stop begins. From then on it routes adverts
 * and timers here instead of to the state machines, which only await their final stop event. All
 * calls come from the VRRP thread.
 */
final class GracefulStop<I extends ManagedInstance> {
  private final VrrpEventDispatcher<I> dispatcher;
  private final Runnable onFinished;
  private final GracefulStopTimers timers;
  private boolean finished;

  /**
   * Prepares the stop.
   *
   * @param successorTimeoutNanos how long the addresses wait for a successor even without {@code
   *     fast_release}
   * @param onFinished runs once, when the last address has been released
   */
  GracefulStop(VrrpEventDispatcher<I> dispatcher, long successorTimeoutNanos, Runnable onFinished) {
    this.timers = new GracefulStopTimers(successorTimeoutNanos);
    this.dispatcher = dispatcher;
    this.onFinished = onFinished;
  }

  /** Sends priority 0 for every MASTER, and mutes all instances. */
  void begin(long nowNanos) {
    for (I instance : dispatcher.instances.values()) {
      if (dispatcher.isMaster(instance) && dispatcher.sendAdvert(instance, 0)) {
        dispatcher.perform(instance, new VrrpAction.CancelGarp());
        var settings = instance.plan().settings();
        timers.onResigned(
            instance.name(), settings.fastRelease(), settings.advertIntervalNanos(), nowNanos);
      }
      instance.muted = true;
    }
    tick(nowNanos);
  }

  void onAdvert(I instance, int priority, long nowNanos) {
    timers.onAdvert(instance.name(), priority, nowNanos);
  }

  long deadlineNanos() {
    return timers.deadlineNanos();
  }

  /**
   * Releases the addresses whose wait is over, repeats priority 0 where no successor has appeared,
   * and detects the end of the stop.
   */
  void tick(long nowNanos) {
    for (String name : timers.pollReleases(nowNanos)) {
      I instance = dispatcher.instances.get(name);
      if (instance != null) {
        // Removes the instance's addresses, routes and rules from the kernel.
        dispatcher.objects.release(instance, "the daemon is stopping");
      }
    }
    for (String name : timers.pollRepeats(nowNanos)) {
      I instance = dispatcher.instances.get(name);
      if (instance != null && dispatcher.isMaster(instance)) {
        instance.muted = false;
        boolean _ = dispatcher.sendAdvert(instance, 0);
        instance.muted = true;
      }
    }
    if (!finished && timers.deadlineNanos() == VrrpTimers.NONE) {
      finished = true;
      onFinished.run();
    }
  }
}

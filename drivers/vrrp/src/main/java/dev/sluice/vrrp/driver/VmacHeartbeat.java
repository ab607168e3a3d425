package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import org.jspecify.annotations.Nullable;

/**
 * A watchdog heartbeat for masters that use a virtual MAC. If the VRRP thread stalls, the kernel
 * keeps answering ARP from the virtual MAC, which would draw clients away from the next master.
 * This class keeps extending a deadline through {@link VrrpListener#virtualMacOverdueAt}. If the
 * deadline passes, the data plane (sluice's forwarding code in the kernel) silences the virtual
 * MAC.
 *
 * <p>The deadline must expire before any backup can take over, so it follows the MASTER instance
 * with the fastest failover. Each advert of that instance extends the deadline. With {@code
 * fast_failover}, backups detect a failure by BFD long before the next advert is due, so a timer
 * also extends the deadline between adverts.
 *
 * <p>{@link VrrpEventLoop} owns this object, and uses it only on the VRRP thread.
 */
final class VmacHeartbeat {
  /**
   * The minimum time in which BFD can detect a failure. Its detection time is 3 × 50 ms, counted
   * from a packet that may already be 50 ms old.
   */
  private static final long BFD_TIMEOUT_NANOS = 100_000_000L;

  private final EventLoop loop;
  private final VrrpListener listener;
  private final VrrpLifecycle<RunningInstance> lifecycle;
  private final EventLoop.Timer timer;
  private @Nullable RunningInstance fastestInstance;

  VmacHeartbeat(EventLoop loop, VrrpListener listener, VrrpLifecycle<RunningInstance> lifecycle) {
    this.loop = loop;
    this.listener = listener;
    this.lifecycle = lifecycle;
    this.timer = loop.timer(this::onTimer);
  }

  void onAdvert(RunningInstance instance, int priority) {
    if (priority == 0 || !instance.hasVirtualMac()) {
      onAdvertsStopped(instance);
    } else if (fastestInstance == null
        || fastestInstance == instance
        || timeoutNanos(instance) < timeoutNanos(fastestInstance)) {
      fastestInstance = instance;
      extendDeadline(instance);
    }
  }

  /**
   * Cancels the deadline if it follows this instance, which has stopped sending adverts. Any other
   * MASTER with a virtual MAC sets a new deadline with its next advert.
   */
  void onAdvertsStopped(RunningInstance instance) {
    if (fastestInstance == instance) {
      fastestInstance = null;
      listener.virtualMacOverdueAt(0);
    }
  }

  private void onTimer() {
    if (fastestInstance != null && !lifecycle.isRecoveringFromStall(fastestInstance)) {
      extendDeadline(fastestInstance);
    }
  }

  private void extendDeadline(RunningInstance instance) {
    listener.virtualMacOverdueAt(loop.nowNanos() + timeoutNanos(instance));
    if (instance.config().timing().fastFailover()) {
      timer.after(BFD_TIMEOUT_NANOS / 2);
    }
  }

  private static long timeoutNanos(RunningInstance instance) {
    VrrpInstance.Timing timing = instance.config().timing();
    long twoAdverts = 2 * timing.advertInterval().toNanos();
    return timing.fastFailover() ? Math.min(twoAdverts, BFD_TIMEOUT_NANOS) : twoAdverts;
  }
}

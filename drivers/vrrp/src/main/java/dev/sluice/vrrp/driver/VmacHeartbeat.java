package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import org.jspecify.annotations.Nullable;

/**
 * Keeps moving {@link VrrpListener#virtualMacOverdueAt} ahead while an instance with a virtual MAC
 * is MASTER. The deadline must pass before a backup can take over, so the instance with the fastest
 * failover sets the pace.
 */
final class VmacHeartbeat {
  /** BFD detects a failure no sooner: 3 × 50 ms after a packet that may be 50 ms old. */
  private static final long BFD_PATIENCE_NANOS = 100_000_000L;

  private final EventLoop loop;
  private final VrrpListener listener;
  private final VrrpLifecycle<RunningInstance> lifecycle;
  private final EventLoop.Timer timer;
  private @Nullable RunningInstance fastest;

  VmacHeartbeat(EventLoop loop, VrrpListener listener, VrrpLifecycle<RunningInstance> lifecycle) {
    this.loop = loop;
    this.listener = listener;
    this.lifecycle = lifecycle;
    this.timer = loop.timer(this::betweenAdverts);
  }

  void onAdvert(RunningInstance instance, int priority) {
    if (priority == 0 || !instance.hasVirtualMac()) {
      onSilence(instance);
    } else if (fastest == null
        || fastest == instance
        || patienceNanos(instance) < patienceNanos(fastest)) {
      fastest = instance;
      beat(instance);
    }
  }

  /** An instance sends no more adverts. Another MASTER takes its place with its next one. */
  void onSilence(RunningInstance instance) {
    if (fastest == instance) {
      fastest = null;
      listener.virtualMacOverdueAt(0);
    }
  }

  private void betweenAdverts() {
    if (fastest != null && !lifecycle.isWaking(fastest)) {
      beat(fastest);
    }
  }

  private void beat(RunningInstance instance) {
    listener.virtualMacOverdueAt(loop.nowNanos() + patienceNanos(instance));
    if (instance.config().timing().fastFailover()) {
      timer.after(BFD_PATIENCE_NANOS / 2);
    }
  }

  private static long patienceNanos(RunningInstance instance) {
    VrrpInstance.Timing timing = instance.config().timing();
    long twoAdverts = 2 * timing.advertInterval().toNanos();
    return timing.fastFailover() ? Math.min(twoAdverts, BFD_PATIENCE_NANOS) : twoAdverts;
  }
}

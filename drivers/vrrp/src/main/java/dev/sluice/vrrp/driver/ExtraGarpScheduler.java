package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.kernel.KernelObjectManager;
import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.objects.KernelObject;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Implements {@code garp_extra_if}: periodically queues gratuitous ARP (GARP) for a master's
 * addresses on virtual MAC devices.
 *
 * <p>Adverts normally keep a virtual MAC in the switches' forwarding tables. A virtual MAC device
 * that does not carry the adverts may send no frames at all, so its entry would age out.
 *
 * <p>{@link VrrpEventLoop} owns this object, and calls {@link #tick} on the VRRP thread.
 */
final class ExtraGarpScheduler {
  private final GarpSender garpSender;
  private final KernelObjectManager kernelObjects;
  private final VmacManager vmacs;

  /** The time of the next GARP for each MASTER that has {@code garp_extra_if}. */
  private final Map<RunningInstance, Long> nextSendNanos = new LinkedHashMap<>();

  private boolean includeAdvertDevice;

  ExtraGarpScheduler(GarpSender garpSender, KernelObjectManager kernelObjects, VmacManager vmacs) {
    this.garpSender = garpSender;
    this.kernelObjects = kernelObjects;
    this.vmacs = vmacs;
  }

  /** Sets whether the device that carries the adverts gets periodic GARP as well. */
  void includeAdvertDevice(boolean enabled) {
    includeAdvertDevice = enabled;
  }

  /** Starts or stops an instance's periodic GARP after a state change, a reload or its removal. */
  void reschedule(RunningInstance instance, VrrpState state, long nowNanos) {
    long interval = intervalNanos(instance);
    if (state != VrrpState.MASTER || interval == 0) {
      nextSendNanos.remove(instance);
    } else {
      nextSendNanos.putIfAbsent(instance, nowNanos + interval);
    }
  }

  private static long intervalNanos(RunningInstance instance) {
    return instance.config().held().garpExtraInterfaceSeconds() * 1_000_000_000L;
  }

  long deadlineNanos() {
    long deadline = VrrpTimers.NONE;
    for (long sendAtNanos : nextSendNanos.values()) {
      deadline = Math.min(deadline, sendAtNanos);
    }
    return deadline;
  }

  void tick(long nowNanos) {
    if (nextSendNanos.isEmpty()) {
      return;
    }
    for (Map.Entry<RunningInstance, Long> entry : nextSendNanos.entrySet()) {
      if (entry.getValue() <= nowNanos) {
        RunningInstance instance = entry.getKey();
        entry.setValue(nowNanos + intervalNanos(instance));
        enqueueGarps(instance, nowNanos);
      }
    }
  }

  private void enqueueGarps(RunningInstance instance, long nowNanos) {
    for (KernelObject object : instance.objects()) {
      if (object instanceof KernelObject.Address address) {
        String device = instance.deviceFor(address.config());
        int ifindex = kernelObjects.ifindex(address);
        if (device != null
            && ifindex != 0
            && vmacs.names().contains(device)
            && (includeAdvertDevice || !device.equals(instance.advertDevice))) {
          garpSender.enqueue(instance, ifindex, address.config().address(), 1, nowNanos);
        }
      }
    }
  }
}

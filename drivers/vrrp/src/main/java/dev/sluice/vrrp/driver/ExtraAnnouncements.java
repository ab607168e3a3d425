package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.driver.kernel.ObjectKeeper;
import dev.sluice.vrrp.machine.VrrpTimers;
import dev.sluice.vrrp.objects.KernelObject;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * {@code garp_extra_if}: where adverts leave by another device than the one with a virtual MAC, no
 * frame of that MAC would keep the switches' tables fresh. So its addresses are announced again and
 * again while the instance is MASTER.
 */
final class ExtraAnnouncements {
  private final Announcer announcer;
  private final ObjectKeeper keeper;
  private final Vmacs vmacs;

  /** The times at which the masters that want it are due. */
  private final Map<RunningInstance, Long> dueNanos = new LinkedHashMap<>();

  private boolean everyDevice;

  ExtraAnnouncements(Announcer announcer, ObjectKeeper keeper, Vmacs vmacs) {
    this.announcer = announcer;
    this.keeper = keeper;
    this.vmacs = vmacs;
  }

  /** Whether the device that carries the adverts is meant, too. */
  void everyDevice(boolean yes) {
    everyDevice = yes;
  }

  /** An instance has changed its state or its settings, or has gone. */
  void reconsider(RunningInstance instance, VrrpState state, long nowNanos) {
    long period = periodNanos(instance);
    if (state != VrrpState.MASTER || period == 0) {
      dueNanos.remove(instance);
    } else {
      dueNanos.putIfAbsent(instance, nowNanos + period);
    }
  }

  private static long periodNanos(RunningInstance instance) {
    return instance.config().held().garpExtraInterfaceSeconds() * 1_000_000_000L;
  }

  long deadlineNanos() {
    long deadline = VrrpTimers.NONE;
    for (long due : dueNanos.values()) {
      deadline = Math.min(deadline, due);
    }
    return deadline;
  }

  void tick(long nowNanos) {
    if (dueNanos.isEmpty()) {
      return;
    }
    for (Map.Entry<RunningInstance, Long> entry : dueNanos.entrySet()) {
      if (entry.getValue() <= nowNanos) {
        RunningInstance instance = entry.getKey();
        entry.setValue(nowNanos + periodNanos(instance));
        announce(instance, nowNanos);
      }
    }
  }

  private void announce(RunningInstance instance, long nowNanos) {
    for (KernelObject object : instance.objects()) {
      if (object instanceof KernelObject.Address address) {
        String device = instance.device(address.config());
        int ifindex = keeper.ifindex(address);
        if (device != null
            && ifindex != 0
            && vmacs.names().contains(device)
            && (everyDevice || !device.equals(instance.advertDevice))) {
          announcer.announce(instance, ifindex, address.config().address(), 1, nowNanos);
        }
      }
    }
  }
}

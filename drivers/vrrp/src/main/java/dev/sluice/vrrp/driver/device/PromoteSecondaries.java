package dev.sluice.vrrp.driver.device;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * {@code promote_secondaries}: when the first address of a subnet goes, the kernel makes the next
 * one the first and does not remove them all. Devices have it for which an instance asks, and those
 * where an address of the machine would go with one of ours. The former settings are restored.
 */
public final class PromoteSecondaries {
  private final VrrpListener listener;
  private final Interfaces interfaces;
  private final Set<String> changed = new LinkedHashSet<>();

  /** Devices where an address of the machine came after one of ours. */
  private final Set<String> sheltering = new LinkedHashSet<>();

  public PromoteSecondaries(VrrpListener listener, Interfaces interfaces) {
    this.listener = listener;
    this.interfaces = interfaces;
  }

  /** Makes these the devices for which it is asked. */
  public void configure(Collection<String> devices) {
    for (String device : List.copyOf(changed)) {
      if (!devices.contains(device) && !sheltering.contains(device)) {
        changed.remove(device);
        TemporarySysctls.giveBack(name(device));
      }
    }
    devices.forEach(this::set);
  }

  /**
   * An address is there: when it is the machine's and stands behind one of ours, as when the
   * network is set up again under a MASTER, it must not go with that.
   *
   * @param ours whether an address is one of ours
   */
  public void appeared(InterfaceAddress address, Predicate<InterfaceAddress> ours) {
    if (address.ipv4()
        && (address.flags() & InterfaceAddress.SECONDARY) != 0
        && !ours.test(address)
        && interfaces
            .first(
                address.ifindex(),
                first ->
                    (first.flags() & InterfaceAddress.SECONDARY) == 0
                        && first.sameSubnet(address)
                        && ours.test(first))
            .isPresent()) {
      String device = interfaces.name(address.ifindex());
      sheltering.add(device);
      set(device);
    }
  }

  /** A device may have been deleted and created again, with the kernel's own setting. */
  public void linkChanged(String device) {
    if (changed.contains(device)) {
      set(device);
    }
  }

  /** Restores all, when our addresses have gone. */
  public void close() {
    sheltering.clear();
    configure(List.of());
  }

  private void set(String device) {
    if (Sysctl.read(name(device)).isPresent()) {
      try {
        changed.add(device);
        TemporarySysctls.borrow(name(device), "1");
      } catch (SyscallException e) {
        listener.on(
            new VrrpEvent.Warning("", "promote_secondaries on " + device + ": " + e.getMessage()));
      }
    }
  }

  private static String name(String device) {
    return Sysctl.of("ipv4", device, "promote_secondaries");
  }
}

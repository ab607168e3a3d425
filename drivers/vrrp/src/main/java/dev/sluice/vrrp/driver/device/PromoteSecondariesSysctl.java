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
 * Manages the {@code promote_secondaries} sysctl of network devices. Without that setting, removing
 * the primary IPv4 address of a subnet also removes all its secondary addresses. With it, the
 * kernel promotes the next address to primary.
 *
 * <p>The sysctl is enabled where an instance's configuration asks for it. It is also enabled where
 * one of the host's own addresses is secondary to a virtual address, and would be lost at a
 * failover. The original values are restored when they are no longer needed.
 *
 * <p>{@code VrrpEventLoop} owns this object, and uses it only on the VRRP thread.
 */
public final class PromoteSecondariesSysctl {
  private final VrrpListener listener;
  private final InterfaceTable interfaces;
  private final Runnable requestRepair;
  private final Set<String> enabledDevices = new LinkedHashSet<>();

  /** The devices on which a host address was found to be secondary to a virtual address. */
  private final Set<String> protectedDevices = new LinkedHashSet<>();

  /** Creates the object. {@code requestRepair} must schedule a call of {@link #enableMissing}. */
  public PromoteSecondariesSysctl(
      VrrpListener listener, InterfaceTable interfaces, Runnable requestRepair) {
    this.requestRepair = requestRepair;
    this.listener = listener;
    this.interfaces = interfaces;
  }

  /**
   * Enables the sysctl on the given devices. Restores it on all others, except where it protects a
   * host address.
   */
  public void configure(Collection<String> devices) {
    for (String device : List.copyOf(enabledDevices)) {
      if (!devices.contains(device) && !protectedDevices.contains(device)) {
        TemporarySysctls.revert(sysctlName(device));
        enabledDevices.remove(device);
      }
    }
    devices.forEach(this::enable);
  }

  /**
   * Enables the sysctl on an address's device if the address belongs to the host and is secondary
   * to an address that sluice manages. This happens when the network is reconfigured while an
   * instance is MASTER.
   *
   * @param isManaged tests whether sluice has added an address
   */
  public void onAddressAdded(InterfaceAddress address, Predicate<InterfaceAddress> isManaged) {
    if (address.ipv4()
        && (address.flags() & InterfaceAddress.SECONDARY) != 0
        && !isManaged.test(address)
        && interfaces
            .firstAddress(
                address.ifindex(),
                primary ->
                    (primary.flags() & InterfaceAddress.SECONDARY) == 0
                        && primary.sameSubnet(address)
                        && isManaged.test(primary))
            .isPresent()) {
      String device = interfaces.name(address.ifindex());
      protectedDevices.add(device);
      enable(device);
    }
  }

  /** Sets the sysctl again if it is needed, because a recreated device has the kernel's default. */
  public void onLinkChanged(String device) {
    if (enabledDevices.contains(device)) {
      enable(device);
    }
  }

  /** Restores the sysctl on all devices. Call it after the virtual addresses have been removed. */
  public void close() {
    protectedDevices.clear();
    configure(List.of());
  }

  /** Sets the sysctl on all devices that need it and lack it. */
  public void enableMissing() {
    List.copyOf(enabledDevices).forEach(this::enable);
  }

  private void enable(String device) {
    enabledDevices.add(device);
    try {
      TemporarySysctls.set(sysctlName(device), "1");
    } catch (SyscallException e) {
      if (e.isTransient()) {
        requestRepair.run();
      } else {
        listener.on(
            new VrrpEvent.Warning("", "promote_secondaries on " + device + ": " + e.getMessage()));
      }
    }
  }

  private static String sysctlName(String device) {
    return Sysctl.of("ipv4", device, "promote_secondaries");
  }
}

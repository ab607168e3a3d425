package dev.sluice.config.model;

import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Adds the VIPs that were allocated to Kubernetes Services to a configuration, as if the file
 * listed them. They are added to the VRRP instance that the {@code kubernetes} block names, or else
 * to the {@code announce} block.
 */
public final class KubernetesVipMerger {
  private KubernetesVipMerger() {}

  /**
   * Returns the configuration with these addresses added.
   *
   * @param devices the device for each address that does not belong on the instance's own interface
   * @param down the devices that must not be tracked, because a device that is down on all
   *     directors would put all of them into FAULT
   */
  public static Configuration addTo(
      Configuration file,
      List<InetAddress> addresses,
      Map<InetAddress, String> devices,
      Set<String> down) {
    Kubernetes cluster = file.kubernetes();
    if (cluster == null || addresses.isEmpty()) {
      return file;
    }
    Announce announce = file.announce();
    if (cluster.instance() == null && announce != null) {
      boolean backup = file.site() != null && file.site().backup();
      List<Announce.Address> all = new ArrayList<>(announce.addresses());
      addresses.forEach(address -> all.add(new Announce.Address(address, backup)));
      return file.with(announce.withAddresses(all));
    }
    return file.with(
        file.vrrpInstances().stream()
            .map(i -> i.name().equals(cluster.instance()) ? with(i, addresses, devices, down) : i)
            .toList());
  }

  /**
   * Adds the addresses as excluded addresses, because an advert holds at most 255 addresses and
   * must list the same ones on all routers.
   */
  private static VrrpInstance with(
      VrrpInstance instance,
      List<InetAddress> addresses,
      Map<InetAddress, String> devices,
      Set<String> down) {
    VrrpInstance.Held held = instance.held();
    // An instance without an interface names the device with each address.
    String device =
        instance.device() != null || held.addresses().isEmpty()
            ? null
            : held.addresses().getFirst().device();
    List<VirtualAddress> excluded = new ArrayList<>(held.excludedAddresses());
    for (InetAddress address : addresses) {

      String addressDevice = devices.containsKey(address) ? devices.get(address) : device;
      int bits = Addresses.width(address);
      VirtualAddress one =
          addressDevice != null && down.contains(addressDevice)
              ? VirtualAddress.untracked(address, bits)
              : VirtualAddress.of(address, bits);
      excluded.add(addressDevice == null ? one : one.on(addressDevice));
    }
    return instance.with(held.withExcluded(excluded));
  }
}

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
 * Adds the addresses of a cluster's Services to the instance or {@code announce} that carries them.
 */
public final class CarriedAddresses {
  private CarriedAddresses() {}

  /**
   * The configuration as if the file had these addresses, too.
   *
   * @param devices of those that do not go on the instance's own interface
   * @param down devices that are not tracked: down on all directors, they would fault all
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

  /** They stay out of adverts: those hold 255 addresses, and have to agree on all routers. */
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

      String its = devices.containsKey(address) ? devices.get(address) : device;
      int bits = Addresses.width(address);
      VirtualAddress one =
          its != null && down.contains(its)
              ? VirtualAddress.untracked(address, bits)
              : VirtualAddress.of(address, bits);
      excluded.add(its == null ? one : one.on(its));
    }
    return instance.with(held.withExcluded(excluded));
  }
}

package dev.sluice.director.plan;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.VipsOnServers;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable.MarkRule;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Lists the VIPs for the plane, each with what full NAT must know to use it as a local address. */
final class PlaneAddresses {
  private PlaneAddresses() {}

  /** Returns the addresses of all VRRP instances, with their devices. */
  static List<PlaneSpec.VirtualAddress> of(Configuration from, List<MarkRule> rules) {
    var onServers = new VipsOnServers(from);
    List<VirtualServer.Key> fullNat = onServers.fullNatServices();
    var all = new ArrayList<PlaneSpec.VirtualAddress>();
    for (VrrpInstance instance : from.vrrpInstances()) {
      Set<VirtualServer.Key> movesWith =
          fullNat.isEmpty() ? Set.of() : servicesAt(movingWith(instance, from), fullNat, rules);
      for (VirtualAddress vip : addresses(instance).toList()) {
        String device = vip.device() == null ? instance.interfaceName() : vip.device();
        if (device != null) {
          Set<VirtualServer.Key> unusableFor = onServers.fullNatServicesBehind(vip.address());
          all.add(new PlaneSpec.VirtualAddress(device, vip.address(), unusableFor, movesWith));
        }
      }
    }
    return all;
  }

  /** Returns the addresses of an instance and of the other members of its sync group. */
  private static Set<InetAddress> movingWith(VrrpInstance instance, Configuration from) {
    Set<String> names = new HashSet<>(Set.of(instance.name()));
    from.syncGroups().stream()
        .filter(group -> group.members().contains(instance.name()))
        .forEach(group -> names.addAll(group.members()));
    Set<InetAddress> moving = new HashSet<>();
    from.vrrpInstances().stream()
        .filter(member -> names.contains(member.name()))
        .flatMap(PlaneAddresses::addresses)
        .forEach(vip -> moving.add(vip.address()));
    return moving;
  }

  /** Returns those of the services that clients reach only at these addresses. */
  private static Set<VirtualServer.Key> servicesAt(
      Set<InetAddress> addresses, List<VirtualServer.Key> services, List<MarkRule> rules) {
    Set<VirtualServer.Key> found = new HashSet<>();
    for (VirtualServer.Key service : services) {
      Set<InetAddress> own = MarkRules.addressesOf(rules, service);
      if (!own.isEmpty() && addresses.containsAll(own)) {
        found.add(service);
      }
    }
    return found;
  }

  private static Stream<VirtualAddress> addresses(VrrpInstance instance) {
    return Stream.concat(
        instance.held().addresses().stream(), instance.held().excludedAddresses().stream());
  }
}

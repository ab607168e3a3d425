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

/**
 * Builds the list of VRRP addresses (VIPs) that the data plane gets with its settings, as part of
 * the {@link ServicePlan}.
 *
 * <p>The data plane needs the list because full NAT may use a VIP as the source address of its
 * connections to the real servers. To choose one, it needs two sets of full-NAT services for each
 * VIP:
 *
 * <ul>
 *   <li>The services that must not use the VIP. A server that also gets this VIP's packets by
 *       direct routing or through a tunnel has the VIP on its loopback, and discards packets that
 *       come from it.
 *   <li>The services whose own VIPs always fail over together with this VIP. The servers reply to
 *       the source address, so after a failover their replies reach the new master only if that
 *       address has moved too. An announced service is never among them, because its clients also
 *       arrive at a VRRP backup.
 * </ul>
 */
final class PlaneVipListBuilder {
  private PlaneVipListBuilder() {}

  /**
   * Returns the addresses of all VRRP instances, with their devices.
   *
   * @param rules the {@code match} lines, which give the addresses of firewall-mark services
   */
  static List<PlaneSpec.VirtualAddress> of(Configuration configuration, List<MarkRule> rules) {
    var onServers = new VipsOnServers(configuration);
    List<VirtualServer.Key> fullNat = onServers.fullNatServices();
    var all = new ArrayList<PlaneSpec.VirtualAddress>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      Set<VirtualServer.Key> movesWith =
          fullNat.isEmpty()
              ? Set.of()
              : servicesAt(addressesMovingWith(instance, configuration), fullNat, rules);
      for (VirtualAddress vip : addresses(instance).toList()) {
        String device = vip.device() == null ? instance.interfaceName() : vip.device();
        if (device != null) {
          Set<VirtualServer.Key> unusableFor = onServers.fullNatServicesBehind(vip.address());
          boolean announced = configuration.announces(vip.address());
          all.add(
              new PlaneSpec.VirtualAddress(
                  device, vip.address(), announced, unusableFor, movesWith));
        }
      }
    }
    return all;
  }

  /**
   * Returns the addresses of an instance and of the other members of its sync group. Announced
   * addresses are left out, because they stay on every director.
   */
  private static Set<InetAddress> addressesMovingWith(
      VrrpInstance instance, Configuration configuration) {
    Set<String> names = new HashSet<>(Set.of(instance.name()));
    configuration.syncGroups().stream()
        .filter(group -> group.members().contains(instance.name()))
        .forEach(group -> names.addAll(group.members()));
    Set<InetAddress> moving = new HashSet<>();
    configuration.vrrpInstances().stream()
        .filter(member -> names.contains(member.name()))
        .flatMap(PlaneVipListBuilder::addresses)
        .filter(vip -> !configuration.announces(vip.address()))
        .forEach(vip -> moving.add(vip.address()));
    return moving;
  }

  /** Returns those of the services that clients reach only at these addresses. */
  private static Set<VirtualServer.Key> servicesAt(
      Set<InetAddress> addresses, List<VirtualServer.Key> services, List<MarkRule> rules) {
    Set<VirtualServer.Key> found = new HashSet<>();
    for (VirtualServer.Key service : services) {
      Set<InetAddress> serviceAddresses = FirewallMarkRules.addressesOf(rules, service);
      if (!serviceAddresses.isEmpty() && addresses.containsAll(serviceAddresses)) {
        found.add(service);
      }
    }
    return found;
  }

  /**
   * Returns the addresses that an instance has as MASTER, including those that its adverts do not
   * list.
   */
  private static Stream<VirtualAddress> addresses(VrrpInstance instance) {
    return Stream.concat(
        instance.held().addresses().stream(), instance.held().excludedAddresses().stream());
  }
}

package dev.sluice.daemon.vrrp;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.plan.ServiceGroups;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says which connections are stranded when this director gives up a VIP.
 *
 * @param byInstance the VIPs of the instances that track a program, themselves or by their group
 * @param all those VIPs, and the ones that the last reload has removed from such instances
 * @param services the keys of the virtual servers
 */
record ProgramAddresses(
    Map<String, Set<InetAddress>> byInstance,
    Set<InetAddress> all,
    Set<VirtualServer.Key> services) {
  static final ProgramAddresses NONE = new ProgramAddresses(Map.of(), Set.of(), Set.of());

  /** The addresses after a start or a reload. */
  ProgramAddresses next(Configuration file) {
    Map<String, Set<InetAddress>> tracking = new HashMap<>();
    Set<InetAddress> addresses = new HashSet<>();
    byInstance.values().forEach(addresses::addAll);
    for (VrrpInstance instance : file.vrrpInstances()) {
      if (!file.programsOf(instance).isEmpty()) {
        tracking.put(instance.name(), addressesOf(instance));
      } else {
        addresses.removeAll(addressesOf(instance));
      }
    }
    tracking.values().forEach(addresses::addAll);
    return addresses.isEmpty() ? NONE : new ProgramAddresses(tracking, addresses, servicesOf(file));
  }

  private static Set<InetAddress> addressesOf(VrrpInstance instance) {
    return Stream.of(instance.held().addresses(), instance.held().excludedAddresses())
        .flatMap(List::stream)
        .map(vip -> vip.address())
        .collect(Collectors.toSet());
  }

  /** The keys of the virtual servers of a file. */
  static Set<VirtualServer.Key> servicesOf(Configuration file) {
    return Stream.concat(
            file.virtualServers().stream().map(VirtualServer::key),
            file.selectedServices().stream()
                .flatMap(selected ->
                    selected.selector() instanceof SelectedService.Selector.Mark mark
                        ? Stream.of(VirtualServer.Key.ofMark(mark.mark(), mark.ipVersion()))
                        : ServiceGroups.members(file, selected).stream()))
        .collect(Collectors.toSet());
  }

  /** The VIPs of those of these instances that track a program. */
  Set<InetAddress> of(List<String> instances) {
    return instances.stream()
        .flatMap(name -> byInstance.getOrDefault(name, Set.of()).stream())
        .collect(Collectors.toSet());
  }

  /**
   * Whether a virtual server has this address and port. Where the directors are also its real
   * servers, the next master forwards such a connection back to this machine.
   */
  boolean isForwarded(InetSocketAddress local) {
    return isAt(services, local);
  }

  /** Whether one of these virtual servers has this address and TCP port. */
  static boolean isAt(Set<VirtualServer.Key> services, InetSocketAddress local) {
    return Stream.of(local.getPort(), 0)
        .map(port -> new VirtualServer.Key(local.getAddress(), port, Protocol.TCP))
        .anyMatch(services::contains);
  }

  /** Whether a firewall mark selects a virtual server, which may then have any address and port. */
  boolean hasMarkedService() {
    return services.stream().anyMatch(key -> key.mark() != 0);
  }
}

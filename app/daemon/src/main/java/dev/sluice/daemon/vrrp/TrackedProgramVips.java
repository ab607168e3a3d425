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
 * The VIPs that are served by a tracked program ({@code vrrp_track_program}), such as a proxy that
 * runs on the director. A connection to such a program ends on this host, and is stranded when the
 * VIP moves, unless a virtual server forwards it. {@link StrandedConnectionResetter} uses this
 * immutable record to select the connections that it resets.
 *
 * @param byInstance the VIPs of each instance that tracks a program, directly or through its sync
 *     group
 * @param all these VIPs, plus those that the last reload has removed from such instances
 * @param services the keys of all virtual servers
 */
record TrackedProgramVips(
    Map<String, Set<InetAddress>> byInstance,
    Set<InetAddress> all,
    Set<VirtualServer.Key> services) {
  static final TrackedProgramVips NONE = new TrackedProgramVips(Map.of(), Set.of(), Set.of());

  /** Returns the addresses that apply after a start or a reload with this configuration. */
  TrackedProgramVips next(Configuration configuration) {
    Map<String, Set<InetAddress>> tracking = new HashMap<>();
    Set<InetAddress> addresses = new HashSet<>();
    byInstance.values().forEach(addresses::addAll);
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      if (!configuration.programsOf(instance).isEmpty()) {
        tracking.put(instance.name(), addressesOf(instance));
      } else {
        addresses.removeAll(addressesOf(instance));
      }
    }
    tracking.values().forEach(addresses::addAll);
    return addresses.isEmpty()
        ? NONE
        : new TrackedProgramVips(tracking, addresses, servicesOf(configuration));
  }

  private static Set<InetAddress> addressesOf(VrrpInstance instance) {
    return Stream.of(instance.held().addresses(), instance.held().excludedAddresses())
        .flatMap(List::stream)
        .map(vip -> vip.address())
        .collect(Collectors.toSet());
  }

  /** Returns the keys of a configuration's virtual servers. */
  static Set<VirtualServer.Key> servicesOf(Configuration configuration) {
    return Stream.concat(
            configuration.virtualServers().stream().map(VirtualServer::key),
            configuration.selectedServices().stream()
                .flatMap(selected ->
                    selected.selector() instanceof SelectedService.Selector.Mark mark
                        ? Stream.of(VirtualServer.Key.ofMark(mark.mark(), mark.ipVersion()))
                        : ServiceGroups.members(configuration, selected).stream()))
        .collect(Collectors.toSet());
  }

  /** Returns the VIPs of those of the given instances that track a program. */
  Set<InetAddress> vipsOf(List<String> instances) {
    return instances.stream()
        .flatMap(name -> byInstance.getOrDefault(name, Set.of()).stream())
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether a virtual server has this address and port. Such a connection is not stranded:
   * where the directors are also the real servers, the next master forwards it back to this host.
   */
  boolean isForwarded(InetSocketAddress local) {
    return matchesAny(services, local);
  }

  /**
   * Returns whether one of these virtual servers has this address and TCP port. A virtual server
   * with port 0 matches every port.
   */
  static boolean matchesAny(Set<VirtualServer.Key> services, InetSocketAddress local) {
    return Stream.of(local.getPort(), 0)
        .map(port -> new VirtualServer.Key(local.getAddress(), port, Protocol.TCP))
        .anyMatch(services::contains);
  }

  /**
   * Returns whether any virtual server is selected by a firewall mark, and may therefore cover any
   * address and port.
   */
  boolean hasMarkedService() {
    return services.stream().anyMatch(key -> key.mark() != 0);
  }
}

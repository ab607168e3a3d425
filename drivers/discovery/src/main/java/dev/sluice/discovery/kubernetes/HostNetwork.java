package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.Kubernetes;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The subnets and occupied addresses on the director's networks. {@link KubernetesAddressPolicy}
 * uses them to choose the interface for a Kubernetes Service's address, and to avoid allocating an
 * address that is taken.
 *
 * @param subnets the interfaces in each subnet
 * @param occupied the addresses of directors and gateways, each with a description of its user
 */
public record HostNetwork(Map<Net, List<String>> subnets, Map<InetAddress, String> occupied) {
  /** A network without any known subnet or address. */
  public static final HostNetwork UNKNOWN = new HostNetwork(Map.of(), Map.of());

  /** Returns the subnet of an interface's address. */
  static Net subnet(InetAddress address, int bits) {
    return new Net(Kubernetes.Range.of(new Net(address, bits)).first(), bits);
  }

  /** Returns a copy that also has the subnets that only {@code other} knows. */
  HostNetwork withMissingSubnetsFrom(HostNetwork other) {

    Map<Net, List<String>> nets = new HashMap<>(other.subnets);
    nets.putAll(subnets);
    return new HostNetwork(nets, occupied);
  }

  /** Returns a copy without the subnets of interfaces that no longer exist. */
  HostNetwork retainInterfaces(Set<String> interfaces) {
    Map<Net, List<String>> nets = new HashMap<>(subnets);
    nets.values().removeIf(names -> !interfaces.containsAll(names));
    return new HostNetwork(nets, occupied);
  }

  /**
   * Returns the part that overlaps the address pools, so that an unrelated change, such as a
   * container's new interface, does not change the plan.
   */
  HostNetwork restrictedToPools(Kubernetes settings) {

    Map<Net, List<String>> nets = new HashMap<>(subnets);
    nets.keySet()
        .removeIf(net ->
            settings.pools().stream()
                .flatMap(pool -> pool.ranges().stream())
                .noneMatch(range -> range.contains(net.address()) || net.contains(range.first())));
    Map<InetAddress, String> taken = new HashMap<>(occupied);
    taken.keySet().removeIf(address -> settings.poolOf(address) == null);
    return new HostNetwork(nets, taken);
  }

  /** Returns the interfaces of the smallest subnet that contains the address. */
  List<String> interfacesOf(InetAddress address) {
    return subnets.entrySet().stream()
        .filter(e -> e.getKey().contains(address))
        .max(Comparator.comparingInt(e -> e.getKey().bits()))
        .map(Map.Entry::getValue)
        .orElse(List.of());
  }
}

package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The limits that the director's configuration and network put on a Kubernetes cluster: which
 * addresses Services may get, on which interface an address goes, and which addresses may be real
 * servers. The daemon builds a scope with {@link #of}, and adds the host's network with {@link
 * #withHostNetwork}.
 *
 * @param settings the {@code kubernetes} block
 * @param reserved the addresses that the configuration file uses itself. No Service gets them, and
 *     no pod or node is accepted with them
 * @param tiers the tiers of the director's site, or null if there are none
 * @param network the peers, gateways and subnets that the file names, and after {@link
 *     #withHostNetwork} also those of the host
 * @param carrierInterface the interface of the VRRP instance that carries the Services' addresses,
 *     or null if there is none
 */
public record KubernetesAddressPolicy(
    Kubernetes settings,
    Set<InetAddress> reserved,
    Site.@Nullable Tiers tiers,
    HostNetwork network,
    @Nullable String carrierInterface) {

  /** Returns the scope of a configuration, or null if it has no {@code kubernetes} block. */
  public static @Nullable KubernetesAddressPolicy of(
      Configuration file, Set<InetAddress> serviceAddresses) {
    Kubernetes settings = file.kubernetes();
    if (settings == null) {
      return null;
    }
    Set<InetAddress> reserved = new HashSet<>(serviceAddresses);
    reserved.addAll(settings.localAddresses());
    file.statics().addresses().forEach(a -> reserved.add(a.address()));
    for (VrrpInstance instance : file.vrrpInstances()) {
      instance.held().addresses().forEach(a -> reserved.add(a.address()));
      instance.held().excludedAddresses().forEach(a -> reserved.add(a.address()));
    }
    if (file.announce() != null) {
      file.announce().addresses().forEach(a -> reserved.add(a.address()));
    }
    return new KubernetesAddressPolicy(
        settings,
        Set.copyOf(reserved),
        file.site() == null ? null : file.site().tiers(),
        networkOf(file),
        file.vrrpInstances().stream()
            .filter(i -> i.name().equals(settings.instance()))
            .findFirst()
            .map(VrrpInstance::interfaceName)
            .orElse(null));
  }

  private static HostNetwork networkOf(Configuration file) {
    Map<InetAddress, String> occupied = new HashMap<>();
    Map<Net, List<String>> subnets = new HashMap<>();
    if (file.connectionSync() != null) {
      file.connectionSync().peers().forEach(peer -> occupied.put(peer, "a director"));
    }
    for (VrrpInstance instance : file.vrrpInstances()) {
      VrrpInstance.Transport transport = instance.transport();
      transport.unicastPeers().forEach(peer -> occupied.put(peer.address(), "a director"));
      Stream.concat(
              Stream.ofNullable(transport.unicastSource()),
              Stream.ofNullable(transport.multicastSource()))
          .forEach(local -> occupied.put(local, "a director"));
      // Take these routes and addresses from the file, because only a master has them in the
      // kernel.
      instance.held().routes().stream()
          .flatMap(route -> route.nextHops().stream())
          .flatMap(hop -> Stream.ofNullable(hop.gateway()))
          .forEach(gateway -> occupied.put(gateway, "a gateway"));
      Stream.of(instance.held().addresses(), instance.held().excludedAddresses())
          .flatMap(List::stream)
          .forEach(a -> {
            String device = a.device() == null ? instance.interfaceName() : a.device();
            if (device != null) {
              subnets
                  .computeIfAbsent(
                      HostNetwork.subnet(a.address(), a.prefixLength()), _ -> new ArrayList<>())
                  .add(device);
            }
          });
    }
    return new HostNetwork(subnets, occupied);
  }

  /** Returns this scope with the host's subnets and occupied addresses added. */
  public KubernetesAddressPolicy withHostNetwork(HostNetwork host) {
    HostNetwork both = network.withMissingSubnetsFrom(host);
    Map<InetAddress, String> occupied = new HashMap<>(host.occupied());
    occupied.putAll(network.occupied());
    return new KubernetesAddressPolicy(
        settings, reserved, tiers, new HostNetwork(both.subnets(), occupied), carrierInterface);
  }

  /**
   * Returns the interface for a Service's address, or null for the default, which is the VRRP
   * instance's interface or its virtual MAC device.
   */
  @Nullable String device(InetAddress address) {
    Kubernetes.Pool pool = settings.poolOf(address);
    List<String> fitting =
        pool != null && pool.device() != null
            ? List.of(pool.device())
            : network.interfacesOf(address);
    return settings.instance() == null
            || fitting.isEmpty()
            || fitting.stream().anyMatch(name -> name.equals(carrierInterface))
        ? null
        : fitting.getFirst();
  }

  /**
   * Returns why no Service can have the address, as the end of a sentence, or null if the address
   * is allowed.
   */
  @Nullable String refusal(InetAddress address) {
    if (settings.poolOf(address) == null) {
      return "is in no pool of the director";
    }

    if (network.occupied().containsKey(address)) {
      return "is used by " + network.occupied().get(address);
    }
    return reserved.contains(address) ? "is used by the director's configuration file" : null;
  }

  /** Returns whether clients may be forwarded to this address of a node or pod. */
  boolean allowsServer(InetAddress address) {
    return !address.isAnyLocalAddress()
        && !address.isLoopbackAddress()
        && !address.isLinkLocalAddress()
        && !address.isMulticastAddress()
        && !reserved.contains(address);
  }
}

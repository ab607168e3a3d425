package dev.sluice.config.model;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the VIPs that a service with full NAT cannot use as its default local address.
 *
 * <p>A server that gets a VIP's packets by direct routing or through a tunnel has that VIP on its
 * loopback. It discards packets that come from the VIP, so full NAT must send from another address.
 * The rule applies to a whole service as soon as one of its servers has the VIP, so that it also
 * covers the servers that are added at run time.
 */
public final class VipsOnServers {
  /**
   * For each network of VIPs, the addresses or discovery sources of the servers that have those
   * VIPs on their loopback.
   */
  private final Map<Net, Set<Object>> holders = new HashMap<>();

  private final List<FullNatService> fullNat = new ArrayList<>();

  private record FullNatService(List<VirtualServer.Key> keys, Set<Object> servers) {}

  /** Reads the services of a configuration. */
  public VipsOnServers(Configuration configuration) {
    configuration.virtualServers().forEach(service -> addFullNat(service, List.of(service.key())));
    configuration.selectedServices().forEach(s -> addFullNat(s.service(), configuration.keysOf(s)));
    if (fullNat.isEmpty()) {
      return;
    }
    configuration.virtualServers().forEach(service -> addHolders(service, host(service.address())));
    for (SelectedService selected : configuration.selectedServices()) {
      configuration.keysOf(selected).stream()
          .filter(key -> key.mark() == 0)
          .forEach(key -> addHolders(selected.service(), host(key.address())));
      for (MarkMatch match : selected.matches()) {
        MarkMatch.Net destination = match.destination();
        if (destination != null) {
          addHolders(selected.service(), new Net(destination.address(), destination.bits()));
        }
      }
    }
  }

  /** Returns whether one of this service's full NAT servers has the VIP on its loopback. */
  public boolean isOnServerOf(VirtualServer service, InetAddress vip) {
    return overlap(holdersOf(vip), servers(service, ForwardingMethod.FULLNAT::equals));
  }

  /** Returns all services with full NAT. */
  public List<VirtualServer.Key> fullNatServices() {
    return fullNat.stream().flatMap(service -> service.keys().stream()).toList();
  }

  /** Returns the services with a full NAT server that has this VIP on its loopback. */
  public Set<VirtualServer.Key> fullNatServicesBehind(InetAddress vip) {
    Set<Object> withVip = holdersOf(vip);
    Set<VirtualServer.Key> keys = new HashSet<>();
    for (FullNatService service : withVip.isEmpty() ? List.<FullNatService>of() : fullNat) {
      if (overlap(withVip, service.servers())) {
        keys.addAll(service.keys());
      }
    }
    return keys;
  }

  private Set<Object> holdersOf(InetAddress vip) {
    Set<Object> all = new HashSet<>();
    holders.forEach((network, servers) -> {
      if (network.contains(vip)) {
        all.addAll(servers);
      }
    });
    return all;
  }

  private static boolean overlap(Set<Object> some, Set<Object> others) {
    return others.stream().anyMatch(some::contains);
  }

  private void addFullNat(VirtualServer service, List<VirtualServer.Key> keys) {
    Set<Object> servers = servers(service, ForwardingMethod.FULLNAT::equals);
    if (!servers.isEmpty()) {
      fullNat.add(new FullNatService(keys, servers));
    }
  }

  private void addHolders(VirtualServer service, Net vips) {
    Set<Object> servers = servers(service, method -> !method.translates());
    if (!servers.isEmpty()) {
      holders.computeIfAbsent(vips, _ -> new HashSet<>()).addAll(servers);
    }
  }

  private static Set<Object> servers(VirtualServer service, Predicate<ForwardingMethod> method) {
    Set<Object> all = new HashSet<>();
    for (var server : service.realServers()) {
      if (method.test(server.forwarding().method())) {
        all.add(server.address());
      }
    }
    for (var source : service.sources()) {
      if (method.test(source.template().forwarding().method())) {
        all.add(source.origin());
      }
    }
    VirtualServer.SorryServer sorry = service.pool().sorryServer();
    if (sorry != null && method.test(sorry.forwarding().method())) {
      all.add(sorry.address());
    }
    return all;
  }

  private static Net host(InetAddress address) {
    return new Net(address, address instanceof Inet6Address ? 128 : 32);
  }
}

package dev.sluice.plane.xdp.service;

import dev.sluice.config.FullNatPortRange;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;

/**
 * Computes how many of the local ports of full NAT are in use, and how many exist, for each real
 * server and protocol. The number in use is derived from the servers' connection counters. As in
 * {@code datapath/fnat/lport_assign.h}, which allocates the ports, a server that belongs to several
 * services has one set of ports on each local address for all of them.
 */
final class LocalPortUsage {
  private LocalPortUsage() {}

  /** A server and protocol, whose connections draw from one set of local ports. */
  private record PortSpace(RealKey server, Protocol protocol) {}

  /** The numbers of used and of existing ports. */
  record Usage(long used, long total) {}

  static List<DataPlane.LocalPorts> compute(
      List<PlaneService> services,
      LocalAddressTable localAddresses,
      Function<Set<VirtualServer.Key>, List<DataPlane.ServiceCounters>> counters,
      IntUnaryOperator halfClosed) {
    Map<VirtualServer.Key, PlaneService> fullNatServices =
        services.stream()
            .filter(s -> s.fullNat && !s.removed)
            .collect(Collectors.toMap(s -> s.key, s -> s));
    Map<PortSpace, Map<VirtualServer.Key, Long>> used = new LinkedHashMap<>();
    Map<PortSpace, Map<VirtualServer.Key, List<InetAddress>>> addressesByService =
        new LinkedHashMap<>();
    for (DataPlane.ServiceCounters c :
        fullNatServices.isEmpty()
            ? List.<DataPlane.ServiceCounters>of()
            : counters.apply(fullNatServices.keySet())) {
      PlaneService service = fullNatServices.get(c.key());
      if (service == null) {
        continue;
      }
      for (DataPlane.RealCounters r : c.reals()) {
        PlaneService.Real real = service.reals.get(r.key());
        if (real != null
            && real.method == ForwardingMethod.FULLNAT
            && !SynProxyNatAdapter.isProxiedNat(real.fullNat)) {
          PortSpace portSpace = new PortSpace(r.key(), c.key().protocol());
          // The port of a closed TCP connection can be reused, but a half-closed connection still
          // holds its port.
          long inactive =
              c.key().protocol() == Protocol.TCP ? halfClosed.applyAsInt(real.index) : r.inactive();
          used.computeIfAbsent(portSpace, _ -> new HashMap<>())
              .merge(service.key, r.active() + inactive, Long::sum);
          addressesByService
              .computeIfAbsent(portSpace, _ -> new HashMap<>())
              .put(service.key, localAddresses.addressesOf(real.index));
        }
      }
    }
    int portsPerAddress = used.isEmpty() ? 0 : FullNatPortRange.ofThisNamespace().count();
    List<DataPlane.LocalPorts> result = new ArrayList<>();
    used.forEach((portSpace, counts) -> {
      var serviceAddresses = addressesByService.getOrDefault(portSpace, Map.of());
      Usage usage = fullest(counts, serviceAddresses, portsPerAddress);
      result.add(
          new DataPlane.LocalPorts(
              portSpace.server, portSpace.protocol, serviceAddresses, usage.used, usage.total));
    });
    return result;
  }

  /**
   * Returns the usage of the set of local addresses that is closest to running out of ports: either
   * the addresses of all services, or those of one service. A service cannot use the free ports of
   * an address that only other services have.
   */
  static Usage fullest(
      Map<VirtualServer.Key, Long> connections,
      Map<VirtualServer.Key, List<InetAddress>> addresses,
      int portsPerAddress) {
    Map<Set<InetAddress>, Long> byAddresses = new HashMap<>();
    addresses.forEach((service, own) ->
        byAddresses.merge(Set.copyOf(own), connections.getOrDefault(service, 0L), Long::sum));
    Set<InetAddress> all =
        byAddresses.keySet().stream().flatMap(Set::stream).collect(Collectors.toSet());
    Usage fullest = usage(all, byAddresses, portsPerAddress);
    for (Set<InetAddress> some : byAddresses.keySet()) {
      Usage usage = usage(some, byAddresses, portsPerAddress);
      if (usage.used * fullest.total > fullest.used * usage.total) {
        fullest = usage;
      }
    }
    return fullest;
  }

  /** Counts the connections of the services that have no local address outside {@code some}. */
  private static Usage usage(
      Set<InetAddress> some, Map<Set<InetAddress>, Long> byAddresses, int portsPerAddress) {
    long total = (long) portsPerAddress * some.size();
    long count =
        byAddresses.entrySet().stream()
            .filter(e -> some.containsAll(e.getKey()))
            .mapToLong(Map.Entry::getValue)
            .sum();
    // Connections that did not get a port have entries too, so the count can exceed the total.
    return new Usage(Math.min(count, total), total);
  }
}

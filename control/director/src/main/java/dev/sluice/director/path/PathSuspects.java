package dev.sluice.director.path;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.path.PathScope.Network;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Kind;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides from the clients which probes are worth running. Anybody can forge a SYN, so failed
 * clients prove nothing. But a served client disproves a fault.
 */
final class PathSuspects {
  private final VipOwnershipTable addresses;
  private final PathScope scope;
  private Set<VirtualServer.Key> served = Set.of();
  private Set<Network> servedNetworks = Set.of();
  private final Set<Network> deserted = new HashSet<>();

  /** The services whose clients the plane refuses, because no server takes them. */
  private Set<VirtualServer.Key> serverless = Set.of();

  private final Set<VirtualServer.Key> failing = new LinkedHashSet<>();

  PathSuspects(VipOwnershipTable addresses, PathScope scope) {
    this.addresses = addresses;
    this.scope = scope;
  }

  void on(DirectorInput.Clients clients) {
    served = clients.served();
    failing.addAll(clients.unserved());
    Set<Network> next = new HashSet<>();
    served.forEach(service -> networksOf(service).forEach(next::add));
    servedNetworks.stream().filter(network -> !next.contains(network)).forEach(deserted::add);
    servedNetworks = next;
  }

  /** Returns the services that lose their last server with this table. */
  List<VirtualServer.Key> onTable(ServiceTable table) {
    Set<VirtualServer.Key> before = serverless;
    serverless = new LinkedHashSet<>();
    table.services().stream()
        .filter(service -> service.reals().stream().noneMatch(real -> real.weight() > 0))
        .forEach(service -> serverless.add(service.key()));
    List<VirtualServer.Key> lost = serverless.stream().filter(s -> !before.contains(s)).toList();
    failing.addAll(lost);
    return lost;
  }

  boolean isServerless(VirtualServer.Key service) {
    return serverless.contains(service);
  }

  /** Returns the probes of the services that have had failed clients since the last call. */
  List<PathProbe> takeProbes() {
    List<PathProbe> probes =
        failing.stream()
            .filter(service -> isServedHere(service) && networksOf(service).findAny().isPresent())
            .flatMap(PathSuspects::probesOf)
            .toList();
    failing.clear();
    return probes;
  }

  /** Returns the probes of forwarding whose services have just served a client. */
  Stream<PathProbe> forwarding() {
    return served.stream()
        .filter(service -> networksOf(service).findAny().isPresent())
        .flatMap(PathSuspects::probesOf)
        .filter(probe -> probe.kind() == Kind.FORWARDING);
  }

  boolean isServedHere(VirtualServer.Key service) {
    return addresses.serving(service).isHere();
  }

  private static Stream<PathProbe> probesOf(VirtualServer.Key service) {
    boolean takesSyn = service.protocol() == Protocol.TCP && service.port() != 0;
    return (takesSyn ? Stream.of(Kind.CHECKS, Kind.FORWARDING) : Stream.of(Kind.CHECKS))
        .map(kind -> new PathProbe(kind, service));
  }

  /**
   * Returns the networks whose clients have just vanished, and those without adverts. A busy one is
   * probed only until a neighbor has answered, for the peers to ask or as a baseline.
   */
  List<Network> takeNetworks(Predicate<Network> knowsNeighbors) {
    List<Network> networks =
        scope.networks().stream()
            .filter(n ->
                servedNetworks.contains(n)
                    ? (n.untested() || n.isRouted()) && !knowsNeighbors.test(n)
                    : n.untested() || deserted.contains(n))
            .toList();
    deserted.clear();
    return networks;
  }

  /** Returns whether a client has just been served on the path that a probe tests. */
  boolean isDisproved(PathProbe probe) {
    return probe.kind() == Kind.NEIGHBORS
        ? servedNetworks.contains(scope.networkOf(probe.subject().address()))
        : served.contains(probe.subject()) && !isServerless(probe.subject());
  }

  /** Returns the VIPs that a probe's failure moves. */
  List<InetAddress> vipsOf(PathProbe probe) {
    if (probe.kind() == Kind.NEIGHBORS) {
      Network network = scope.networkOf(probe.subject().address());
      return network == null ? List.of() : network.vips();
    }
    return vipsOf(probe.subject()).filter(vip -> scope.networkOf(vip) != null).toList();
  }

  private Stream<InetAddress> vipsOf(VirtualServer.Key service) {
    return service.mark() == 0
        ? Stream.of(service.address())
        : addresses.addressesOf(service).stream();
  }

  private Stream<Network> networksOf(VirtualServer.Key service) {
    return vipsOf(service).map(scope::networkOf).filter(Objects::nonNull);
  }
}

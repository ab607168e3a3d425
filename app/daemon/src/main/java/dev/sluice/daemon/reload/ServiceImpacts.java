package dev.sluice.daemon.reload;

import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.loss.ServiceImpact.Kind;
import dev.sluice.api.status.FailureReason;
import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.MarkRule;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Works out the {@link ServiceImpact} of another configuration on each running service. */
public final class ServiceImpacts {
  private final ServicePlan before;
  private final ServicePlan next;
  private final Map<VirtualServer.Key, VirtualServer> servicesBefore;
  private final Map<VirtualServer.Key, VirtualServer> servicesNext;
  private final Map<InetAddress, Set<String>> placesBefore;
  private final Map<InetAddress, Set<String>> placesNext;
  private final List<MarkRule> newRules;

  /** For each server address or source, the first service to which the change adds it. */
  private final Map<Object, VirtualServer.Key> arrivals = new HashMap<>();

  private ServiceImpacts(
      ServicePlan before, ServicePlan next, Predicate<VirtualServer.Key> duplicated) {
    this.before = before;
    this.next = next;
    servicesBefore = Departures.services(before);
    servicesNext = Departures.services(next);
    placesBefore = places(before);
    placesNext = places(next);
    Set<MarkRule> known = Set.copyOf(before.rules());
    newRules = next.rules().stream().filter(rule -> !known.contains(rule)).toList();
    if (!servicesNext.keySet().containsAll(servicesBefore.keySet())) {
      servicesNext.forEach((key, service) -> findArrivals(key, service, duplicated.test(key)));
    }
  }

  /**
   * One impact for each service of {@code before}, in its order.
   *
   * @param duplicated selects the services to which the change gives a second block
   */
  public static List<ServiceImpact> between(
      ServicePlan before, ServicePlan next, Predicate<VirtualServer.Key> duplicated) {
    var impacts = new ServiceImpacts(before, next, duplicated);
    List<ServiceImpact> all = new ArrayList<>();
    impacts.servicesBefore.forEach((key, old) -> all.add(impacts.of(key, old)));
    return all;
  }

  /** A block that is mistyped onto another service may bring only servers that this had already. */
  private void findArrivals(VirtualServer.Key key, VirtualServer service, boolean duplicated) {
    Set<Object> had =
        Stream.ofNullable(servicesBefore.get(key))
            .flatMap(ServiceImpacts::servers)
            .collect(Collectors.toSet());
    servers(service)
        .filter(s -> duplicated || !had.contains(s))
        .forEach(s -> arrivals.putIfAbsent(s, key));
  }

  /** Ports are left out, because a mistyped port is usually mistyped for the servers, too. */
  private static Stream<Object> servers(VirtualServer service) {
    return Stream.concat(
        service.realServers().stream().map(server -> server.address()),
        service.sources().stream().map(source -> source.origin().name()));
  }

  private ServiceImpact of(VirtualServer.Key key, VirtualServer old) {
    VirtualServer service = servicesNext.get(key);
    if (service == null) {
      VirtualServer.Key other =
          servers(old).map(arrivals::get).filter(Objects::nonNull).findFirst().orElse(null);
      return other == null
          ? new ServiceImpact(key.toString(), old.name(), Kind.REMOVED, "", null, List.of())
          : new ServiceImpact(
              key.toString(),
              old.name(),
              Kind.MOVED,
              "its servers reappear in " + other,
              null,
              List.of());
    }
    String rerouted = key.mark() == 0 ? addressChange(key) : matchChange(key);
    return new ServiceImpact(
        key.toString(),
        old.name(),
        rerouted == null ? Kind.KEPT : Kind.REROUTED,
        Objects.requireNonNullElse(rerouted, ""),
        headers(old).equals(headers(service))
            ? null
            : "proxy_protocol has changed, and sluice cannot see whether the servers expect that;"
                + " send a request to find out",
        risks(old, service));
  }

  private static List<FailureReason> risks(VirtualServer old, VirtualServer service) {
    ConnectionLimits was = old.limits();
    ConnectionLimits is = service.limits();
    List<FailureReason> risks = new ArrayList<>();
    if (!was.allow().equals(is.allow()) || !was.deny().equals(is.deny())) {
      risks.add(FailureReason.DENIED);
    }
    if (was.newConnections() != is.newConnections()
        || was.newConnectionsPerClient() != is.newConnectionsPerClient()) {
      risks.add(FailureReason.LIMIT);
    }
    // Servers that are only added or only removed leave the others reachable as before.
    Set<Target> had = targets(old);
    Set<Target> has = targets(service);
    if (!was.synProxy().equals(is.synProxy()) || !(had.containsAll(has) || has.containsAll(had))) {
      risks.addAll(List.of(FailureReason.REFUSED, FailureReason.UNANSWERED, FailureReason.OTHER));
    }
    return risks;
  }

  /** Where and how a service forwards to one of its servers. */
  private record Target(InetAddress address, int port, Forwarding forwarding) {}

  private static Set<Target> targets(VirtualServer service) {
    return service.writtenServers().stream()
        .map(server -> new Target(server.address(), server.port(), server.forwarding()))
        .collect(Collectors.toSet());
  }

  private @Nullable String addressChange(VirtualServer.Key key) {
    Set<String> was = placesBefore.getOrDefault(key.address(), Set.of());
    Set<String> is = placesNext.getOrDefault(key.address(), Set.of());
    if (!is.containsAll(was)) {
      return "its address %s was %s and is now %s"
          .formatted(
              Addresses.text(key.address()),
              String.join(" and ", was),
              is.isEmpty() ? "in no vrrp_instance or announce block" : String.join(" and ", is));
    }
    return newRules.stream()
        .filter(rule -> mayTake(rule, key))
        .findFirst()
        .map(rule -> "a new match line of fwmark " + rule.mark() + " covers its address")
        .orElse(null);
  }

  private static boolean mayTake(MarkRule rule, VirtualServer.Key key) {
    return rule.ipVersion() == (key.ipv6() ? 6 : 4)
        && (rule.destination() == null || rule.destination().contains(key.address()))
        && (rule.protocol() == null || rule.protocol() == key.protocol())
        && rule.destinationPorts().first() <= key.port()
        && key.port() <= rule.destinationPorts().last();
  }

  private @Nullable String matchChange(VirtualServer.Key key) {
    List<MarkRule> rules =
        before.rules().stream()
            .filter(rule -> VirtualServer.Key.ofMark(rule.mark(), rule.ipVersion()).equals(key))
            .toList();
    if (!rules.stream().allMatch(next.rules()::contains)) {
      return "its match lines have changed";
    }
    return placesBefore.entrySet().stream()
        .filter(e -> !placesNext.getOrDefault(e.getKey(), Set.of()).containsAll(e.getValue()))
        .map(Map.Entry::getKey)
        .filter(address -> rules.isEmpty() || rules.stream().anyMatch(r -> covers(r, address)))
        .findFirst()
        .map(address -> "the virtual address " + Addresses.text(address) + " has moved or is gone")
        .orElse(null);
  }

  private static boolean covers(MarkRule rule, InetAddress address) {
    return rule.destination() == null || rule.destination().contains(address);
  }

  /** How a configuration draws the clients of each virtual address to this director. */
  private static Map<InetAddress, Set<String>> places(ServicePlan plan) {
    Map<InetAddress, Set<String>> places = new HashMap<>();
    for (var held : plan.plane().virtualAddresses()) {
      boolean virtualMac = plan.owners().ofVirtualMacs().contains(held.address());
      places
          .computeIfAbsent(held.address(), _ -> new TreeSet<>())
          .add("on " + held.device() + (virtualMac ? " with a virtual MAC" : ""));
    }
    plan.owners()
        .byAddress()
        .keySet()
        .forEach(a -> places.computeIfAbsent(a, _ -> new TreeSet<>(Set.of("in a vrrp_instance"))));
    plan.owners()
        .announced()
        .forEach(a -> places.computeIfAbsent(a, _ -> new TreeSet<>()).add("announced"));
    return places;
  }

  /** The PROXY headers that the servers of a service receive. */
  private static Set<?> headers(VirtualServer service) {
    return service.writtenServers().stream()
        .map(server -> server.forwarding())
        .filter(forwarding -> forwarding.method() == ForwardingMethod.FULLNAT)
        .map(forwarding -> forwarding.fullNat().tells())
        .filter(delivery -> delivery.isHeader())
        .collect(Collectors.toSet());
  }
}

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

/**
 * Compares two configurations, and determines the {@link ServiceImpact} of the change on each
 * running service: whether the service is kept, is reached by another route, is removed, or appears
 * to have moved because its servers turn up in another service. It also lists the kinds of failure
 * that the changed settings could cause.
 *
 * <p>Traffic counters alone cannot show such harm, because clients that no longer reach a service
 * are not counted anywhere. {@link ClientLossMonitor} and {@code apply --all} therefore combine the
 * impacts with the counters to decide whether a change has lost clients. This class does no I/O.
 */
public final class ServiceImpactAnalyzer {
  private final PlanDifference plans;
  private final Map<InetAddress, Set<String>> vipLocationsBefore;
  private final Map<InetAddress, Set<String>> vipLocationsNext;
  private final List<MarkRule> newRules;

  /** For each server address or discovery source, the first service to which the change adds it. */
  private final Map<Object, VirtualServer.Key> newServiceByServer = new HashMap<>();

  private ServiceImpactAnalyzer(PlanDifference plans, Predicate<VirtualServer.Key> duplicated) {
    this.plans = plans;
    vipLocationsBefore = vipLocations(plans.before);
    vipLocationsNext = vipLocations(plans.next);
    Set<MarkRule> known = Set.copyOf(plans.before.rules());
    newRules = plans.next.rules().stream().filter(rule -> !known.contains(rule)).toList();
    if (plans.running.stream().anyMatch(service -> service.pool() == null)) {
      plans.planned.forEach(service -> recordAddedServers(service, duplicated.test(service.key())));
    }
  }

  /**
   * Returns one impact for each running service.
   *
   * @param duplicated selects the services for which the change adds a second {@code
   *     virtual_server} block
   */
  public static List<ServiceImpact> find(
      PlanDifference plans, Predicate<VirtualServer.Key> duplicated) {
    var impacts = new ServiceImpactAnalyzer(plans, duplicated);
    return plans.running.stream().map(s -> impacts.impactOn(s.key(), s.old(), s.pool())).toList();
  }

  /**
   * Records the servers that the change adds to a service. If a removed service's servers turn up
   * in this way, its address was probably mistyped. The mistyped address may be that of an existing
   * service, which then has a second block ({@code duplicated}). That block may contain only
   * servers that the service already had, so all servers of such a service count as added.
   */
  private void recordAddedServers(PlanDifference.Planned service, boolean duplicated) {
    Set<Object> oldServers =
        Stream.ofNullable(service.old())
            .flatMap(ServiceImpactAnalyzer::servers)
            .collect(Collectors.toSet());
    servers(service.pool())
        .filter(s -> duplicated || !oldServers.contains(s))
        .forEach(s -> newServiceByServer.putIfAbsent(s, service.key()));
  }

  /**
   * Returns the addresses of a service's servers and the names of its discovery sources. Ports are
   * omitted, because a mistyped service port is usually mistyped for the servers too.
   */
  private static Stream<Object> servers(VirtualServer service) {
    return Stream.concat(
        service.realServers().stream().map(server -> server.address()),
        service.sources().stream().map(source -> source.origin().name()));
  }

  private ServiceImpact impactOn(
      VirtualServer.Key key, VirtualServer old, @Nullable VirtualServer service) {
    if (service == null) {
      VirtualServer.Key other =
          servers(old)
              .map(newServiceByServer::get)
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(null);
      return other == null
          ? new ServiceImpact(
              key.toString(), old.name(), Kind.REMOVED, "", null, List.of(), true, null)
          : new ServiceImpact(
              key.toString(),
              old.name(),
              Kind.MOVED,
              "its servers reappear in " + other,
              null,
              List.of(),
              true,
              null);
    }
    String rerouted = key.mark() == 0 ? addressChange(key) : matchChange(key);
    return new ServiceImpact(
        key.toString(),
        old.name(),
        rerouted == null ? Kind.KEPT : Kind.REROUTED,
        Objects.requireNonNullElse(rerouted, ""),
        old.equals(service) || proxyHeaders(old).equals(proxyHeaders(service))
            ? null
            : "proxy_protocol has changed, and sluice cannot see whether the servers expect that;"
                + " send a request to find out",
        risks(key, old, service),
        !old.equals(service),
        null);
  }

  /** Returns the kinds of client failure that the service's changed settings could cause. */
  private List<FailureReason> risks(
      VirtualServer.Key key, VirtualServer old, VirtualServer service) {
    ConnectionLimits oldLimits = old.limits();
    ConnectionLimits newLimits = service.limits();
    List<FailureReason> risks = new ArrayList<>();
    if (!oldLimits.allow().equals(newLimits.allow())
        || !oldLimits.deny().equals(newLimits.deny())) {
      risks.add(FailureReason.DENIED);
    }
    if (oldLimits.newConnections() != newLimits.newConnections()
        || oldLimits.newConnectionsPerClient() != newLimits.newConnectionsPerClient()) {
      risks.add(FailureReason.LIMIT);
    }
    if (!oldLimits.synProxy().equals(newLimits.synProxy())
        || plans.changesLocalAddresses(key, service)
        || (!old.equals(service) && replacesServers(targets(old), targets(service)))) {
      risks.addAll(List.of(FailureReason.REFUSED, FailureReason.UNANSWERED, FailureReason.OTHER));
    }
    return risks;
  }

  /** If servers are only added or only removed, the other servers stay reachable as before. */
  private static boolean replacesServers(Set<Target> before, Set<Target> after) {
    return !before.containsAll(after) && !after.containsAll(before);
  }

  /** The address, port and forwarding method with which a service reaches one of its servers. */
  private record Target(InetAddress address, int port, Forwarding forwarding) {}

  private static Set<Target> targets(VirtualServer service) {
    return service.serversAndTemplates().stream()
        .map(server -> new Target(server.address(), server.port(), server.forwarding()))
        .collect(Collectors.toSet());
  }

  /**
   * Describes how the change affects the way in which clients reach a service that has an address.
   * Returns null if it does not affect it.
   */
  private @Nullable String addressChange(VirtualServer.Key key) {
    Set<String> oldLocations = vipLocationsBefore.getOrDefault(key.address(), Set.of());
    Set<String> newLocations = vipLocationsNext.getOrDefault(key.address(), Set.of());
    if (!newLocations.containsAll(oldLocations)) {
      return "its address %s was %s and is now %s"
          .formatted(
              Addresses.text(key.address()),
              String.join(" and ", oldLocations),
              newLocations.isEmpty()
                  ? "in no vrrp_instance or announce block"
                  : String.join(" and ", newLocations));
    }
    return newRules.stream()
        .filter(rule -> mayCapture(rule, key))
        .findFirst()
        .map(rule -> "a new match line of fwmark " + rule.mark() + " covers its address")
        .orElse(null);
  }

  private static boolean mayCapture(MarkRule rule, VirtualServer.Key key) {
    return rule.ipVersion() == (key.ipv6() ? 6 : 4)
        && (rule.destination() == null || rule.destination().contains(key.address()))
        && (rule.protocol() == null || rule.protocol() == key.protocol())
        && rule.destinationPorts().first() <= key.port()
        && key.port() <= rule.destinationPorts().last();
  }

  /**
   * Describes how the change affects which packets reach a firewall-mark service. Returns null if
   * it does not affect that.
   */
  private @Nullable String matchChange(VirtualServer.Key key) {
    List<MarkRule> rules =
        plans.before.rules().stream()
            .filter(rule -> VirtualServer.Key.ofMark(rule.mark(), rule.ipVersion()).equals(key))
            .toList();
    if (!rules.stream().allMatch(plans.next.rules()::contains)) {
      return "its match lines have changed";
    }
    return vipLocationsBefore.entrySet().stream()
        .filter(e -> !vipLocationsNext.getOrDefault(e.getKey(), Set.of()).containsAll(e.getValue()))
        .map(Map.Entry::getKey)
        .filter(address -> rules.isEmpty() || rules.stream().anyMatch(r -> covers(r, address)))
        .findFirst()
        .map(address -> "the virtual address " + Addresses.text(address) + " has moved or is gone")
        .orElse(null);
  }

  private static boolean covers(MarkRule rule, InetAddress address) {
    return rule.destination() == null || rule.destination().contains(address);
  }

  /**
   * Returns, for each VIP, how the configuration attracts its clients to this director: on an
   * interface, in a VRRP instance, or by announcing a route.
   */
  private static Map<InetAddress, Set<String>> vipLocations(ServicePlan plan) {
    Map<InetAddress, Set<String>> locations = new HashMap<>();
    for (var vip : plan.plane().virtualAddresses()) {
      boolean virtualMac = plan.owners().ofVirtualMacs().contains(vip.address());
      locations
          .computeIfAbsent(vip.address(), _ -> new TreeSet<>())
          .add("on " + vip.device() + (virtualMac ? " with a virtual MAC" : ""));
    }
    plan.owners()
        .byAddress()
        .keySet()
        .forEach(
            a -> locations.computeIfAbsent(a, _ -> new TreeSet<>(Set.of("in a vrrp_instance"))));
    plan.owners()
        .announced()
        .forEach(a -> locations.computeIfAbsent(a, _ -> new TreeSet<>()).add("announced"));
    return locations;
  }

  /** Returns the kinds of PROXY protocol header that the servers of a service receive. */
  private static Set<?> proxyHeaders(VirtualServer service) {
    return service.serversAndTemplates().stream()
        .map(server -> server.forwarding())
        .filter(forwarding -> forwarding.method() == ForwardingMethod.FULLNAT)
        .map(forwarding -> forwarding.fullNat().tells())
        .filter(delivery -> delivery.isHeader())
        .collect(Collectors.toSet());
  }
}

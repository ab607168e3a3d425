package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.config.model.service.ServiceMemory;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Wording;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The address allocations and virtual servers that result from one snapshot of a Kubernetes
 * cluster. The constructor runs {@link ServiceAddressAllocator} and {@link
 * KubernetesServiceMapper}. It recomputes only what differs from the previous plan, and reuses the
 * objects of unchanged virtual servers.
 *
 * <p>The daemon's {@code KubernetesService} builds a new plan on the core thread after each change.
 * A plan is immutable.
 */
public final class KubernetesPlan {
  private static final int MAX_NAMES = 50;

  private final KubernetesAddressPolicy scope;
  private final KubernetesSnapshot cluster;
  private final List<ServiceAddressAllocation> allocations;
  private final Map<String, Mapped> byService = new LinkedHashMap<>();
  private final KubernetesServiceMapper mapper;

  /**
   * The Services that do not fit into the heap, with the number of servers that each would have.
   */
  private final Map<String, Long> oversized = new LinkedHashMap<>();

  private final Set<InetAddress> inUseElsewhere;

  /** Addresses that a node and a Service both claim. */
  private final Set<InetAddress> disputed;

  private final Map<InetAddress, String> devices;
  private final Map<VirtualServer.Key, KubernetesServiceIdentity> owners;

  private record Mapped(
      ServiceAddressAllocation allocation,
      List<EndpointSlice> slices,
      List<VirtualServer> servers,
      long bytes) {}

  /**
   * Computes the plan.
   *
   * @param inUseElsewhere addresses that other hosts on the network use
   * @param roomBytes the heap that the virtual servers may need; see {@link ServiceMemory}
   * @param before the previous plan, or null
   */
  public KubernetesPlan(
      KubernetesAddressPolicy scope,
      KubernetesSnapshot cluster,
      Set<InetAddress> inUseElsewhere,
      long roomBytes,
      @Nullable KubernetesPlan before) {
    this.inUseElsewhere = inUseElsewhere;
    this.scope = scope;
    this.cluster = cluster;
    KubernetesPlan base = before != null && before.scope.equals(scope) ? before : null;
    boolean sameNodes = base != null && base.cluster.nodes().equals(cluster.nodes());
    if (base != null
        && sameNodes
        && base.cluster.services().equals(cluster.services())
        && base.inUseElsewhere.equals(inUseElsewhere)) {
      allocations = base.allocations;
      disputed = base.disputed;
      devices = base.devices;
      owners = base.owners;
    } else {
      allocations =
          ServiceAddressAllocator.allocate(
              scope,
              cluster.services().values(),
              cluster.nodes().values(),
              Map.of(),
              inUseElsewhere);
      Set<InetAddress> served =
          allocations.stream().flatMap(a -> a.served().stream()).collect(Collectors.toSet());
      disputed =
          cluster.nodes().values().stream()
              .flatMap(node -> node.addresses().stream())
              .filter(served::contains)
              .collect(Collectors.toSet());
      devices = new HashMap<>();
      served.forEach(address -> devices.computeIfAbsent(address, scope::device));
      owners = ownersOf(cluster, allocations);
      sameNodes &= base != null && base.disputed.equals(disputed);
    }
    mapper = base != null && sameNodes ? base.mapper : new KubernetesServiceMapper(scope, disputed);
    // What the Services have is theirs, so that one that grows cannot displace the others.
    Map<String, Mapped> earlier = before == null ? Map.of() : before.byService;
    long spare =
        roomBytes
            - allocations.stream()
                .flatMap(a -> Stream.ofNullable(earlier.get(a.service().id())))
                .mapToLong(Mapped::bytes)
                .sum();
    for (ServiceAddressAllocation allocation : allocations) {
      String id = allocation.service().id();
      List<EndpointSlice> slices = cluster.slicesOf(allocation.service());
      Mapped old = earlier.get(id);
      long services =
          (long) allocation.served().size()
              * Math.min(allocation.service().ports().size(), KubernetesServiceOptions.MAX_PORTS);
      long count = services * maxBackends(allocation, slices, cluster);
      long bytes = ServiceMemory.unchecked(services, count) + count * ServiceMemory.CHECK_BYTES;
      long held = old == null ? 0 : old.bytes;
      if (bytes > held + Math.max(0, spare)) {
        oversized.put(id, count);
        boolean stays = old != null && old.allocation.served().equals(allocation.served());
        byService.put(
            id,
            new Mapped(
                allocation,
                slices,
                old != null && stays ? old.servers : List.of(),
                stays ? held : 0));
        continue;
      }
      spare -= bytes - held;
      boolean current = sameNodes && before != null && !before.oversized.containsKey(id);
      List<VirtualServer> servers =
          current && old != null && old.allocation.equals(allocation) && old.slices.equals(slices)
              ? old.servers
              : mapper.map(allocation, cluster);
      byService.put(
          id,
          new Mapped(
              allocation,
              slices,
              old != null && old.servers.equals(servers) ? old.servers : servers,
              bytes));
    }
  }

  private static long maxBackends(
      ServiceAddressAllocation allocation, List<EndpointSlice> slices, KubernetesSnapshot cluster) {
    return allocation.options().method() == Kubernetes.Method.PODS
        ? slices.stream().mapToLong(slice -> slice.endpoints().size()).sum()
        : cluster.nodes().size();
  }

  /**
   * Returns the Services that do not fit into the heap, with the number of servers that each would
   * have. Such a Service keeps its previous servers, if it had some.
   */
  public Map<String, Long> oversized() {
    return Collections.unmodifiableMap(oversized);
  }

  private static Map<VirtualServer.Key, KubernetesServiceIdentity> ownersOf(
      KubernetesSnapshot cluster, List<ServiceAddressAllocation> allocations) {
    Map<VirtualServer.Key, KubernetesServiceIdentity> all = new HashMap<>();
    BiConsumer<LoadBalancerService, InetAddress> add =
        (service, address) -> {
          var owner =
              new KubernetesServiceIdentity(
                  service.uid(), Instant.ofEpochSecond(service.created()));
          service.ports().stream()
              .limit(KubernetesServiceOptions.MAX_PORTS)
              .forEach(p ->
                  all.putIfAbsent(new VirtualServer.Key(address, p.port(), p.protocol()), owner));
        };
    allocations.forEach(a -> a.served().forEach(address -> add.accept(a.service(), address)));
    cluster.services().values().forEach(s -> s.ingress().forEach(i -> add.accept(s, i.address())));
    return all;
  }

  /**
   * Returns the Service behind each address and port, including those that are not served because
   * of a mistake in the configuration.
   */
  public Map<VirtualServer.Key, KubernetesServiceIdentity> owners() {
    return owners;
  }

  /**
   * Returns the interface of each address that does not belong on the interface of the VRRP
   * instance that carries the Services' addresses.
   */
  public Map<InetAddress, String> devices() {
    return devices;
  }

  /**
   * Describes the Services that would lose an address under another configuration, with one
   * sentence for each reason.
   *
   * @param next the scope of that configuration, or null if it has no {@code kubernetes} block
   * @param up the interfaces that are up
   */
  public List<String> lossesUnder(@Nullable KubernetesAddressPolicy next, Set<String> up) {
    return losses((service, address) ->
        next == null ? "it has no kubernetes block" : loss(service, address, next, up));
  }

  /** Returns those of the {@link #lossesUnder} whose cause is that the address is not allowed. */
  public List<String> addressLossesUnder(KubernetesAddressPolicy next) {
    return losses((service, address) -> {
      String refusal = service.belongsTo(next.settings()) ? next.refusal(address) : null;
      return refusal == null ? null : "the address " + refusal;
    });
  }

  private List<String> losses(
      BiFunction<LoadBalancerService, InetAddress, @Nullable String> reasonOf) {
    Map<String, List<String>> byReason = new LinkedHashMap<>();
    for (ServiceAddressAllocation allocation : allocations) {
      for (InetAddress address : allocation.served()) {
        String reason = reasonOf.apply(allocation.service(), address);
        if (reason != null) {
          byReason
              .computeIfAbsent(reason, _ -> new ArrayList<>())
              .add(allocation.service().id() + " at " + Addresses.text(address));
        }
      }
    }
    return byReason.entrySet().stream()
        .map(e ->
            "not served with this file, because "
                + e.getKey()
                + ": Service "
                + Wording.abbreviate(e.getValue(), MAX_NAMES))
        .toList();
  }

  private static @Nullable String loss(
      LoadBalancerService service,
      InetAddress address,
      KubernetesAddressPolicy next,
      Set<String> up) {
    if (!service.belongsTo(next.settings())) {
      return "the kubernetes block does not select the class";
    }
    String refusal = next.refusal(address);
    if (refusal != null) {
      return "the address " + refusal;
    }
    String device = next.device(address);
    return device == null || up.contains(device)
        ? null
        : "the interface " + device + " is down or missing";
  }

  public KubernetesAddressPolicy scope() {
    return scope;
  }

  public KubernetesSnapshot cluster() {
    return cluster;
  }

  /** Returns the allocations of the Services that sluice is responsible for, oldest first. */
  public List<ServiceAddressAllocation> allocations() {
    return allocations;
  }

  /** Returns the virtual servers of all allocated Services. */
  public List<VirtualServer> services() {
    return byService.values().stream().flatMap(mapped -> mapped.servers.stream()).toList();
  }

  /** Returns the nodes or pods that are the backends of a Service. */
  List<KubernetesBackend> backends(ServiceAddressAllocation allocation, int family) {
    return mapper.backends(allocation, family, cluster);
  }
}

package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The virtual servers and addresses that follow from a cluster. Immutable. Only what differs from
 * the plan before is computed again, and unchanged virtual servers stay the same objects.
 */
public final class ClusterPlan {
  private static final int MOST_NAMES = 50;

  private final Scope scope;
  private final Cluster cluster;
  private final List<Allocation> allocations;
  private final Map<String, Mapped> byService = new LinkedHashMap<>();
  private final ServiceMapper mapper;
  private final Set<InetAddress> answering;

  /** Addresses that a node and a Service both claim. */
  private final Set<InetAddress> disputed;

  private final Map<InetAddress, String> devices;
  private final Map<VirtualServer.Key, ServiceIdentity> owners;

  private record Mapped(
      Allocation allocation, List<EndpointSlice> slices, List<VirtualServer> servers) {}

  /**
   * Makes the plan.
   *
   * @param answering addresses that other machines have
   * @param before null: there was none
   */
  public ClusterPlan(
      Scope scope, Cluster cluster, Set<InetAddress> answering, @Nullable ClusterPlan before) {
    this.answering = answering;
    this.scope = scope;
    this.cluster = cluster;
    ClusterPlan base = before != null && before.scope.equals(scope) ? before : null;
    boolean sameNodes = base != null && base.cluster.nodes().equals(cluster.nodes());
    if (base != null
        && sameNodes
        && base.cluster.services().equals(cluster.services())
        && base.answering.equals(answering)) {
      allocations = base.allocations;
      disputed = base.disputed;
      devices = base.devices;
      owners = base.owners;
    } else {
      allocations =
          Allocator.allocate(
              scope, cluster.services().values(), cluster.nodes().values(), Map.of(), answering);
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
    mapper = base != null && sameNodes ? base.mapper : new ServiceMapper(scope, disputed);
    for (Allocation allocation : allocations) {
      String id = allocation.service().id();
      List<EndpointSlice> slices = cluster.slicesOf(allocation.service());
      Mapped old = before == null ? null : before.byService.get(id);
      List<VirtualServer> servers =
          sameNodes && old != null && old.allocation.equals(allocation) && old.slices.equals(slices)
              ? old.servers
              : mapper.map(allocation, cluster);
      byService.put(
          id,
          new Mapped(
              allocation,
              slices,
              old != null && old.servers.equals(servers) ? old.servers : servers));
    }
  }

  private static Map<VirtualServer.Key, ServiceIdentity> ownersOf(
      Cluster cluster, List<Allocation> allocations) {
    Map<VirtualServer.Key, ServiceIdentity> all = new HashMap<>();
    BiConsumer<ClusterService, InetAddress> add =
        (service, address) -> {
          var owner = new ServiceIdentity(service.uid(), Instant.ofEpochSecond(service.created()));
          service.ports().stream()
              .limit(ServiceOptions.MOST_PORTS)
              .forEach(p ->
                  all.putIfAbsent(new VirtualServer.Key(address, p.port(), p.protocol()), owner));
        };
    allocations.forEach(a -> a.served().forEach(address -> add.accept(a.service(), address)));
    cluster.services().values().forEach(s -> s.ingress().forEach(i -> add.accept(s, i.address())));
    return all;
  }

  /** The Service of each address and port, also where a mistake in the file leaves it unserved. */
  public Map<VirtualServer.Key, ServiceIdentity> owners() {
    return owners;
  }

  /** The interfaces of the addresses that do not go on that of the carrying instance. */
  public Map<InetAddress, String> devices() {
    return devices;
  }

  /**
   * The Services that lose an address under another configuration, a sentence for each reason.
   *
   * @param next null: it has no cluster
   * @param up the interfaces that work
   */
  public List<String> lossesUnder(@Nullable Scope next, Set<String> up) {
    Map<String, List<String>> byReason = new LinkedHashMap<>();
    for (Allocation allocation : allocations) {
      for (InetAddress address : allocation.served()) {
        String reason =
            next == null
                ? "it has no kubernetes block"
                : loss(allocation.service(), address, next, up);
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
                + Explanations.some(e.getValue(), MOST_NAMES))
        .toList();
  }

  private static @Nullable String loss(
      ClusterService service, InetAddress address, Scope next, Set<String> up) {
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

  public Scope scope() {
    return scope;
  }

  public Cluster cluster() {
    return cluster;
  }

  /** Our Services, the oldest first. */
  public List<Allocation> allocations() {
    return allocations;
  }

  /** The virtual servers of all of them. */
  public List<VirtualServer> services() {
    return byService.values().stream().flatMap(mapped -> mapped.servers.stream()).toList();
  }

  /** The nodes or pods of a Service. */
  List<Backend> backends(Allocation allocation, int family) {
    return mapper.backends(allocation, family, cluster);
  }
}

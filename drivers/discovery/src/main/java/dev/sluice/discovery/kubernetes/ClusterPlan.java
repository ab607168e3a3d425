package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.service.VirtualServer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The virtual servers and addresses that follow from a cluster. Immutable. Only what differs from
 * the plan before is computed again, and unchanged virtual servers stay the same objects.
 */
public final class ClusterPlan {
  private final Scope scope;
  private final Cluster cluster;
  private final List<Allocation> allocations;
  private final Map<String, Mapped> byService = new LinkedHashMap<>();
  private final ServiceMapper mapper;

  private record Mapped(
      Allocation allocation, List<EndpointSlice> slices, List<VirtualServer> servers) {}

  /**
   * Makes the plan.
   *
   * @param before null: there was none
   */
  public ClusterPlan(Scope scope, Cluster cluster, @Nullable ClusterPlan before) {
    this.scope = scope;
    this.cluster = cluster;
    ClusterPlan base = before != null && before.scope.equals(scope) ? before : null;
    boolean sameNodes = base != null && base.cluster.nodes().equals(cluster.nodes());
    allocations =
        base != null && sameNodes && base.cluster.services().equals(cluster.services())
            ? base.allocations
            : Allocator.allocate(
                scope, cluster.services().values(), cluster.nodes().values(), Map.of());

    mapper = base != null && sameNodes ? base.mapper : new ServiceMapper(scope);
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

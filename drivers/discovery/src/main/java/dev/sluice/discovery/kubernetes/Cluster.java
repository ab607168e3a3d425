package dev.sluice.discovery.kubernetes;

import java.util.List;
import java.util.Map;

/**
 * What matters of a cluster, at one moment. The collections do not change.
 *
 * @param services those of type LoadBalancer, of any class, by {@code namespace/name}
 * @param nodes by name, in its order
 * @param slices of these Services
 */
public record Cluster(
    Map<String, ClusterService> services,
    Map<String, ClusterNode> nodes,
    Map<String, List<EndpointSlice>> slices) {
  /** A cluster without anything. */
  public static final Cluster EMPTY = new Cluster(Map.of(), Map.of(), Map.of());

  List<EndpointSlice> slicesOf(ClusterService service) {
    return slices.getOrDefault(service.id(), List.of());
  }
}

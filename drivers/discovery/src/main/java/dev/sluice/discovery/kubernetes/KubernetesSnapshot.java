package dev.sluice.discovery.kubernetes;

import java.util.List;
import java.util.Map;

/**
 * An immutable snapshot of the Kubernetes objects that sluice needs. It comes from {@link
 * KubernetesObjectCache}, or from the disk through {@link KubernetesSnapshotCodec}.
 *
 * @param services the Services of type LoadBalancer, of any class, by {@code namespace/name}
 * @param nodes the nodes by name, in sorted order
 * @param slices the EndpointSlices of these Services, by the Service's {@code namespace/name}
 */
public record KubernetesSnapshot(
    Map<String, LoadBalancerService> services,
    Map<String, KubernetesNode> nodes,
    Map<String, List<EndpointSlice>> slices) {
  /** A snapshot without any objects. */
  public static final KubernetesSnapshot EMPTY =
      new KubernetesSnapshot(Map.of(), Map.of(), Map.of());

  List<EndpointSlice> slicesOf(LoadBalancerService service) {
    return slices.getOrDefault(service.id(), List.of());
  }
}

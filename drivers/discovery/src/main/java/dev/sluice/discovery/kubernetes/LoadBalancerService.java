package dev.sluice.discovery.kubernetes;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.Kubernetes;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The fields that sluice needs of a Kubernetes Service of type LoadBalancer. The strings come from
 * the cluster's users, and are not trusted.
 *
 * @param version the {@code resourceVersion}
 * @param created the creation time in seconds since the epoch
 * @param loadBalancerClass the class, or empty if there is none
 * @param families the address families as widths in bits, 32 or 128, with the primary family first
 * @param needsAllFamilies whether the {@code ipFamilyPolicy} is {@code RequireDualStack}
 * @param healthCheckPort the {@code spec.healthCheckNodePort} with {@code externalTrafficPolicy:
 *     Local}, or 0 if the policy is {@code Cluster}
 * @param affinitySeconds the timeout of {@code sessionAffinity}, or 0 without affinity
 * @param loadBalancerIp the requested address, or empty if there is none
 * @param annotations the annotations that {@link KubernetesServiceOptions#isRelevant} selects
 * @param ingress the addresses in the Service's status
 */
public record LoadBalancerService(
    String namespace,
    String name,
    String uid,
    String version,
    long created,
    String loadBalancerClass,
    List<Integer> families,
    boolean needsAllFamilies,
    List<Port> ports,
    int healthCheckPort,
    int affinitySeconds,
    List<String> sourceRanges,
    String loadBalancerIp,
    Map<String, String> annotations,
    List<Ingress> ingress,
    AddressGrant grant) {

  /** Orders Services from the oldest to the newest, in the same way on every director. */
  static final Comparator<LoadBalancerService> BY_AGE =
      Comparator.comparingLong(LoadBalancerService::created)
          .thenComparing(LoadBalancerService::namespace)
          .thenComparing(LoadBalancerService::name);

  public LoadBalancerService {
    families = List.copyOf(families);
    ports = List.copyOf(ports);
    sourceRanges = List.copyOf(sourceRanges);
    annotations = Map.copyOf(annotations);
    ingress = List.copyOf(ingress);
  }

  /**
   * A port of a Service.
   *
   * @param name the port's name, which may be empty
   * @param nodePort the node port, or 0 if there is none
   */
  public record Port(String name, Protocol protocol, int port, int nodePort) {}

  /**
   * An address in the Service's status.
   *
   * @param proxy whether it has {@code ipMode: Proxy}, which keeps traffic from pods from bypassing
   *     the director
   */
  public record Ingress(InetAddress address, boolean proxy) {}

  /** Returns {@code namespace/name}. */
  public String id() {
    return namespace + "/" + name;
  }

  /**
   * Returns whether {@code externalTrafficPolicy} is {@code Local}, so that a node forwards only to
   * its own pods.
   */
  boolean hasLocalTrafficPolicy() {
    return healthCheckPort != 0;
  }

  boolean belongsTo(Kubernetes settings) {
    return loadBalancerClass.isEmpty()
        ? settings.alsoWithoutClass()
        : loadBalancerClass.equals(settings.loadBalancerClass());
  }

  LoadBalancerService with(List<Ingress> status, AddressGrant granted) {
    return new LoadBalancerService(
        namespace,
        name,
        uid,
        version,
        created,
        loadBalancerClass,
        families,
        needsAllFamilies,
        ports,
        healthCheckPort,
        affinitySeconds,
        sourceRanges,
        loadBalancerIp,
        annotations,
        status,
        granted);
  }
}

package dev.sluice.discovery.kubernetes;

import dev.sluice.discovery.kubernetes.LoadBalancerService.Ingress;
import java.net.InetAddress;
import java.util.List;

/**
 * The result of {@link ServiceAddressAllocator} for one Kubernetes Service that sluice is
 * responsible for.
 *
 * @param served the addresses that are already in the Service's status, and that the Service may
 *     keep. Every director serves them
 * @param status the addresses that the status should have. Only the one director that allocates
 *     writes them
 * @param grant the request to record in the status along with the addresses
 * @param problems the problems to report about the Service
 */
public record ServiceAddressAllocation(
    LoadBalancerService service,
    KubernetesServiceOptions options,
    List<InetAddress> served,
    List<Ingress> status,
    AddressGrant grant,
    List<KubernetesServiceProblem> problems) {

  /** Returns whether the Service's status already matches this allocation. */
  boolean isRecorded() {
    return status.equals(service.ingress()) && grant.equals(service.grant());
  }

  /** Returns a copy of the Service with the status that it should have. */
  LoadBalancerService withNewStatus() {
    return service.with(status, grant);
  }
}

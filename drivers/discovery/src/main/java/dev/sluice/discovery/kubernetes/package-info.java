/**
 * Makes sluice the load balancer for Kubernetes Services of type LoadBalancer. In this package,
 * "cluster" means the Kubernetes cluster. The API client itself is in the plugin {@code
 * kubernetes}, behind {@link ClusterApi}.
 *
 * <ol>
 *   <li>{@link KubernetesWatcher} connects to the API server on its own thread. Watches keep a
 *       {@link KubernetesObjectCache} of Services, nodes and EndpointSlices up to date.
 *   <li>After each change, the daemon builds a {@link KubernetesPlan} on the core thread, from a
 *       {@link KubernetesSnapshot} and the configuration's {@link KubernetesAddressPolicy}. {@link
 *       ServiceAddressAllocator} decides on the addresses, and {@link KubernetesServiceMapper}
 *       creates the virtual servers, which the daemon passes to the director.
 *   <li>On one director, a second thread runs {@link KubernetesStatusWriter}, which writes new
 *       addresses to the Services' status. All directors serve an address once it appears there.
 *   <li>{@link KubernetesSnapshotCodec} encodes the last good snapshot, so that a daemon can start
 *       without the API server.
 * </ol>
 */
@NullMarked
package dev.sluice.discovery.kubernetes;

import org.jspecify.annotations.NullMarked;

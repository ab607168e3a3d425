/**
 * Connects a Kubernetes cluster to the director. {@link KubernetesService} watches the cluster's
 * Services, and passes them to the director as virtual servers on the core thread. {@code
 * ServicePortFirewall} keeps clients from reaching the director's own programs through the
 * addresses of these Services.
 */
@NullMarked
package dev.sluice.daemon.kubernetes;

import org.jspecify.annotations.NullMarked;

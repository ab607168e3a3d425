package dev.sluice.discovery.kubernetes;

import dev.sluice.discovery.kubernetes.LoadBalancerService.Ingress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * One connection to a Kubernetes API server. The plugin {@code kubernetes} implements this
 * interface, and the two threads of {@link KubernetesWatcher} call it. After a failure, the caller
 * closes the connection and creates a new one. The message of an {@link IOException} is shown to
 * the operator.
 */
public interface ClusterApi extends AutoCloseable {
  /** Reads the kubeconfig, and returns the URL of its server. */
  String open(Path kubeconfig) throws IOException;

  /**
   * Lists Services, nodes and EndpointSlices into the mirror, and returns when the lists are
   * complete. Watches then keep the mirror up to date.
   */
  void listAndWatch(KubernetesObjectCache mirror) throws IOException;

  /**
   * Checks the connection, and throws if it has failed. Returns false if the connection works but
   * should be replaced by one that lists everything again, because the mirror may be stale or the
   * credentials have changed.
   */
  boolean verify() throws IOException;

  /**
   * Replaces the addresses in a Service's status. Returns false if the Service has changed since it
   * was read, or has been deleted.
   */
  boolean setStatus(LoadBalancerService service, List<Ingress> status, AddressGrant grant)
      throws IOException;

  /** Adds an Event to a Service. */
  void addEvent(LoadBalancerService service, boolean warning, String reason, String message)
      throws IOException;

  @Override
  void close();
}

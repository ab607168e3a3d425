package dev.sluice.discovery.kubernetes;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;

/**
 * The fields that sluice needs of a Kubernetes EndpointSlice, which lists some of a Service's pods.
 *
 * @param service the Service's {@code namespace/name}
 * @param ports the pods' port numbers, by the name of the Service's port
 */
public record EndpointSlice(String service, Map<String, Integer> ports, List<Endpoint> endpoints) {
  public EndpointSlice {
    ports = Map.copyOf(ports);
    endpoints = List.copyOf(endpoints);
  }

  /**
   * A pod, or an address that somebody has entered by hand.
   *
   * @param pod the pod's name, or empty if there is none
   * @param node the node's name, or empty if it is unknown
   */
  public record Endpoint(InetAddress address, String pod, String node, State state) {}

  /** The state of an endpoint, from best to worst. */
  public enum State {
    READY,
    /** The pod is being deleted, but can still serve. */
    TERMINATING,
    NOT_READY;

    /** Returns the state that corresponds to an endpoint's conditions. */
    public static State of(boolean ready, boolean serving, boolean terminating) {
      return ready ? READY : serving && terminating ? TERMINATING : NOT_READY;
    }
  }
}

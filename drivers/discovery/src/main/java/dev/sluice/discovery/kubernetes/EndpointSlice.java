package dev.sluice.discovery.kubernetes;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;

/**
 * Some pods of a Service.
 *
 * @param service its {@code namespace/name}
 * @param ports the pods' port by the name of the Service's
 */
public record EndpointSlice(String service, Map<String, Integer> ports, List<Endpoint> endpoints) {
  public EndpointSlice {
    ports = Map.copyOf(ports);
    endpoints = List.copyOf(endpoints);
  }

  /**
   * A pod, or an address that somebody entered.
   *
   * @param pod its name; empty: none
   * @param node its name; empty: unknown
   */
  public record Endpoint(InetAddress address, String pod, String node, State state) {}

  /** The conditions of an endpoint, the best first. */
  public enum State {
    READY,
    /** Being deleted, and still able to serve. */
    TERMINATING,
    NOT_READY;

    /** The state that the conditions stand for. */
    public static State of(boolean ready, boolean serving, boolean terminating) {
      return ready ? READY : serving && terminating ? TERMINATING : NOT_READY;
    }
  }
}

package dev.sluice.discovery.kubernetes;

import java.net.InetAddress;
import java.util.List;

/**
 * The properties of a Kubernetes node that decide whether it can be a real server.
 *
 * @param addresses the node's addresses, internal ones first
 * @param exclusion why load balancers must exclude the node, or empty if they may use it
 * @param ready whether the node's condition Ready is true
 */
public record KubernetesNode(
    String name, List<InetAddress> addresses, String exclusion, boolean cordoned, boolean ready) {
  /** The label that excludes a node from load balancing, even if no other node is left. */
  public static final String EXCLUDE_LABEL =
      "node.kubernetes.io/exclude-from-external-load-balancers";

  public KubernetesNode {
    addresses = List.copyOf(addresses);
  }

  boolean isExcludedByLabel() {
    return exclusion.endsWith(EXCLUDE_LABEL);
  }
}

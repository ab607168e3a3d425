package dev.sluice.discovery.kubernetes;

import java.net.InetAddress;
import java.util.List;

/**
 * A node of the cluster.
 *
 * @param addresses the internal ones first
 * @param exclusion why load balancers must leave it out; empty: they need not
 */
public record ClusterNode(
    String name, List<InetAddress> addresses, String exclusion, boolean cordoned) {
  public ClusterNode {
    addresses = List.copyOf(addresses);
  }
}

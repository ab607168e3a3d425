package dev.sluice.config.model.service;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.service.Site.Tiers;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The rules that a service applies when its real servers fail, recover, appear or disappear.
 *
 * @param slowStart the time over which the weight of a new or recovered server ramps up; zero for
 *     no ramp
 * @param failOpen when to use servers that are down, or null if they never get traffic
 * @param passive the number of failed connections, with none established while other servers work,
 *     after which a server gets no new ones for a while; 0 turns this off
 * @param sources the DNS names and files from which further servers are discovered
 * @param tiers the rules of the director's site, or null if it has no site
 * @param nodes the state of the Kubernetes nodes, or null if the servers are not such nodes
 * @param expectedServers how many servers should pass their checks, or null if all should
 */
public record PoolPolicy(
    Duration slowStart,
    @Nullable FailOpen failOpen,
    @SetBy("passive_check") int passive,
    @SetBy("real_server") List<ServerSource> sources,
    @Nullable Tiers tiers,
    @SetBy("kubernetes") @Nullable Nodes nodes,
    @Nullable Integer expectedServers) {
  public PoolPolicy {
    sources = List.copyOf(sources);
  }

  /** Creates a policy for a service in which all servers should pass their checks. */
  public PoolPolicy(
      Duration slowStart,
      @Nullable FailOpen failOpen,
      int passive,
      List<ServerSource> sources,
      @Nullable Tiers tiers,
      @Nullable Nodes nodes) {
    this(slowStart, failOpen, passive, sources, tiers, nodes, null);
  }

  /**
   * The {@code fail_open} setting. When too few servers are up, all servers are used, because the
   * checks are more likely to be wrong than all servers to be dead.
   *
   * @param below fail-open begins when fewer servers than this are up
   * @param until fail-open ends when this many servers are up
   */
  public record FailOpen(Share below, Share until) {}

  /**
   * A number of servers, either absolute or as a percentage.
   *
   * @param percent whether the value is a percentage of the service's servers
   */
  public record Share(int value, boolean percent) {
    /**
     * Returns the absolute number for a service with this many servers. It is rounded up, and is at
     * least one and at most all of them.
     */
    public int of(int servers) {
      long count = percent ? ((long) servers * value + 99) / 100 : value;
      return Math.clamp(count, 1, Math.max(1, servers));
    }

    @Override
    public String toString() {
      return percent ? value + "%" : Integer.toString(value);
    }
  }

  /**
   * The Kubernetes nodes that should be avoided. They are still used if no other node is available.
   *
   * @param leaving the nodes that are cordoned, are being deleted, or have only terminating pods
   * @param notReady the nodes that are not ready, which rank below the leaving ones
   */
  public record Nodes(Set<InetAddress> leaving, Set<InetAddress> notReady) {
    public Nodes {
      leaving = Set.copyOf(leaving);
      notReady = Set.copyOf(notReady);
    }
  }
}

package dev.sluice.config.model.service;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.service.Site.Tiers;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Rules for a service whose servers fail or return, come and go.
 *
 * @param slowStart over how long a new or returning server's weight grows; zero: not at all
 * @param failOpen null: servers that are down never get traffic
 * @param passive after so many connections of which none was established, though others are, a
 *     server gets no new ones for a while; 0: never
 * @param sources where further servers are looked up
 * @param tiers of the director's site; null: it has none
 * @param nodes null: the servers are not the nodes of a Kubernetes cluster
 */
public record PoolPolicy(
    Duration slowStart,
    @Nullable FailOpen failOpen,
    @SetBy("passive_check") int passive,
    @SetBy("real_server") List<ServerSource> sources,
    @Nullable Tiers tiers,
    @SetBy("kubernetes") @Nullable Nodes nodes) {
  public PoolPolicy {
    sources = List.copyOf(sources);
  }

  /** Of a service in the file. */
  public PoolPolicy(
      Duration slowStart,
      @Nullable FailOpen failOpen,
      int passive,
      List<ServerSource> sources,
      @Nullable Tiers tiers) {
    this(slowStart, failOpen, passive, sources, tiers, null);
  }

  /** Of written servers alone. */
  public PoolPolicy(Duration slowStart, @Nullable FailOpen failOpen, int passive) {
    this(slowStart, failOpen, passive, List.of(), null);
  }

  /** Without a look at what the plane counts. */
  public PoolPolicy(Duration slowStart, @Nullable FailOpen failOpen) {
    this(slowStart, failOpen, 0);
  }

  /**
   * {@code fail_open}: with too few servers alive, all are used, as their checks are more likely
   * wrong than all of them dead.
   *
   * @param below it begins when fewer than this are alive
   * @param until it ends when so many are alive
   */
  public record FailOpen(Share below, Share until) {}

  /**
   * How many servers.
   *
   * @param percent of all the service has, instead of a number
   */
  public record Share(int value, boolean percent) {
    /** The number that this share of so many servers is; at least one, at most all. */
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
   * What a cluster says of its nodes. Any of them is better than none.
   *
   * @param leaving cordoned, being deleted, or left with terminating pods
   * @param notReady avoided even more
   */
  public record Nodes(Set<InetAddress> leaving, Set<InetAddress> notReady) {
    public Nodes {
      leaving = Set.copyOf(leaving);
      notReady = Set.copyOf(notReady);
    }
  }
}

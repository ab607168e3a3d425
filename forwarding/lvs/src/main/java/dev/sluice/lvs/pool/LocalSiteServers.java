package dev.sluice.lvs.pool;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the servers of a pool that are in the director's own site (data center), and decides
 * whether to borrow the servers of other sites. Remote servers are normally held in reserve with
 * weight 0. They get clients only while too few local servers are serving.
 *
 * <p>{@link QuorumState} recomputes this value after each input of the pool, such as a check
 * result. It depends only on the configuration and on which servers are alive, without hysteresis,
 * so that all directors of a site decide alike.
 *
 * @param serving the number of local servers that are alive and have a weight above 0
 * @param total the number of configured local servers
 * @param hasQuorum whether the serving local servers reach the number that the site needs, its
 *     quorum
 * @param borrowing whether the servers of other sites get clients too
 * @param avoidedNetworks the networks of drained sites, whose servers are not borrowed; empty if
 *     the pool cannot do without those servers
 */
public record LocalSiteServers(
    int serving, int total, boolean hasQuorum, boolean borrowing, List<Net> avoidedNetworks) {
  public LocalSiteServers {
    avoidedNetworks = List.copyOf(avoidedNetworks);
  }

  /**
   * The servers that one site has in a pool.
   *
   * @param serving the number of those that count toward the site's quorum
   */
  public record Count(int serving, int total, boolean hasQuorum) {
    static Count of(
        Site.Tiers site, List<PoolMember> members, Set<RealKey> leaving, Set<RealKey> removed) {
      int total = 0;
      int serving = 0;
      for (PoolMember m : members) {
        if (site.owns(m.key().address()) && !removed.contains(m.key())) {
          total++;
          serving += servingWeight(m) > 0 && !leaving.contains(m.key()) ? 1 : 0;
        }
      }
      return new Count(serving, total, serving >= site.quorum().of(total));
    }
  }

  private static int servingWeight(PoolMember m) {
    return m.isAlive() && !m.isWithdrawn() ? m.checkedWeight() : 0;
  }

  /**
   * Counts the local servers and decides whether to borrow. Returns null if the director belongs to
   * no site.
   *
   * @param drained the networks of the other sites that are drained
   */
  static @Nullable LocalSiteServers of(
      VirtualServer config, List<PoolMember> members, List<Net> drained) {
    Site.Tiers tiers = tiers(config);
    if (tiers == null) {
      return null;
    }
    Count own = Count.of(tiers, members, Set.of(), Set.of());
    long localWeight = 0;
    int remoteCount = 0;
    long remoteWeight = 0;
    for (PoolMember m : members) {
      int serverWeight = servingWeight(m);
      if (tiers.owns(m.key().address())) {
        localWeight += serverWeight;
      } else if (!isIn(drained, m)) {
        remoteCount++;
        remoteWeight += serverWeight;
      }
    }
    // The service's quorum, the total weight that it needs, also counts the remote servers in
    // reserve. They must therefore serve whenever the local weight alone is below that quorum.
    // Otherwise the service would count as up with too little weight serving.
    boolean tooFew =
        own.serving < tiers.borrowBelow().of(own.total) || localWeight < config.pool().quorum();
    boolean needsDrained = localWeight + remoteWeight < Math.max(1, config.pool().quorum());
    boolean borrowing = tooFew && (needsDrained ? own.total < members.size() : remoteCount > 0);
    return new LocalSiteServers(
        own.serving, own.total, own.hasQuorum, borrowing, needsDrained ? List.of() : drained);
  }

  /** Returns, for each local server, whether it is alive and has a weight above 0. */
  static Map<RealKey, Boolean> serving(VirtualServer config, List<PoolMember> members) {
    Site.Tiers tiers = tiers(config);
    return members.stream()
        .filter(m -> tiers != null && tiers.owns(m.key().address()))
        .collect(
            Collectors.toMap(
                PoolMember::key, m -> m.isAlive() && m.effectiveWeight() > 0, Boolean::logicalAnd));
  }

  /** Returns whether the server belongs to another site and currently gets no new clients. */
  boolean isInReserve(VirtualServer config, PoolMember server) {
    Site.Tiers tiers = tiers(config);
    return tiers != null
        && (!borrowing || isIn(avoidedNetworks, server))
        && !tiers.owns(server.key().address());
  }

  static boolean isIn(List<Net> networks, PoolMember server) {
    return !networks.isEmpty()
        && networks.stream().anyMatch(network -> network.contains(server.key().address()));
  }

  /**
   * Returns the site's rules for this pool, which say which servers are local and how many of them
   * are needed. Returns null if the director belongs to no site.
   */
  private static Site.@Nullable Tiers tiers(VirtualServer config) {
    PoolPolicy policy = config.pool().policy();
    return policy == null ? null : policy.tiers();
  }

  /** Returns a summary such as {@code 1 of 4 own servers}. */
  public String text() {
    return serving + " of " + total + " own servers";
  }
}

package dev.sluice.lvs.pool;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The servers of a pool that stand in the director's own site. It depends on the configuration and
 * the living servers alone, without hysteresis, so that the directors of a site choose alike.
 *
 * @param serving those that are alive, and have a weight
 * @param all those that are configured
 * @param quorate they reach the site's quorum
 * @param borrows the servers of other sites get clients, too
 * @param spared the networks of drained sites, as long as the pool can do without their servers
 */
public record OwnServers(int serving, int all, boolean quorate, boolean borrows, List<Net> spared) {
  public OwnServers {
    spared = List.copyOf(spared);
  }

  /**
   * Counts them; null: the director has no site.
   *
   * @param drained the networks of other sites that are drained
   */
  static @Nullable OwnServers of(VirtualServer config, List<Member> members, List<Net> drained) {
    Site.Tiers tiers = tiers(config);
    if (tiers == null) {
      return null;
    }
    int all = 0;
    int serving = 0;
    long weight = 0;
    int lenders = 0;
    long lent = 0;
    for (Member m : members) {
      int its = m.alive() && !m.withdrawn() ? m.checkedWeight() : 0;
      if (tiers.owns(m.key().address())) {
        all++;
        serving += its > 0 ? 1 : 0;
        weight += its;
      } else if (!isIn(drained, m)) {
        lenders++;
        lent += its;
      }
    }
    // The service's quorum counts the servers in reserve, so these have to serve where it needs
    // them.
    boolean tooFew = serving < tiers.borrowBelow().of(all) || weight < config.pool().quorum();
    boolean needsDrained = weight + lent < Math.max(1, config.pool().quorum());
    boolean borrows = tooFew && (needsDrained ? all < members.size() : lenders > 0);
    return new OwnServers(
        serving,
        all,
        serving >= tiers.quorum().of(all),
        borrows,
        needsDrained ? List.of() : drained);
  }

  /** Each of them, and whether it counts as {@link #serving}. */
  static Map<RealKey, Boolean> serving(VirtualServer config, List<Member> members) {
    Site.Tiers tiers = tiers(config);
    return members.stream()
        .filter(m -> tiers != null && tiers.owns(m.key().address()))
        .collect(
            Collectors.toMap(
                Member::key, m -> m.alive() && m.effectiveWeight() > 0, Boolean::logicalAnd));
  }

  /** Whether a server is another site's, and gets no new clients now. */
  boolean reserves(VirtualServer config, Member server) {
    Site.Tiers tiers = tiers(config);
    return tiers != null
        && (!borrows || isIn(spared, server))
        && !tiers.owns(server.key().address());
  }

  private static boolean isIn(List<Net> networks, Member server) {
    return !networks.isEmpty()
        && networks.stream().anyMatch(network -> network.contains(server.key().address()));
  }

  private static Site.@Nullable Tiers tiers(VirtualServer config) {
    PoolPolicy policy = config.pool().policy();
    return policy == null ? null : policy.tiers();
  }

  /** {@code 1 of 4 own servers}. */
  public String text() {
    return serving + " of " + all + " own servers";
  }
}

package dev.sluice.lvs.pool;

import dev.sluice.config.model.PoolPolicy;
import dev.sluice.config.model.Site;
import dev.sluice.config.model.VirtualServer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The servers of a pool that stand in the director's own site. It depends on the configuration and
 * the living servers alone, without hysteresis, so that the directors of a site choose alike.
 *
 * @param serving those that are alive, and have a weight
 * @param all those that are configured
 * @param quorate they reach the site's quorum
 * @param borrows the servers of other sites get clients, too
 */
public record OwnServers(int serving, int all, boolean quorate, boolean borrows) {
  /** Counts them; null: the director has no site. */
  static @Nullable OwnServers of(VirtualServer config, List<Member> members) {
    Site.Tiers tiers = tiers(config);
    if (tiers == null) {
      return null;
    }
    int all = 0;
    int serving = 0;
    long weight = 0;
    for (Member m : members) {
      if (tiers.owns(m.key().address())) {
        int its = m.alive() ? m.effectiveWeight() : 0;
        all++;
        serving += its > 0 ? 1 : 0;
        weight += its;
      }
    }
    // The service's quorum counts the servers in reserve, so these have to serve where it needs
    // them.
    boolean tooFew = serving < tiers.borrowBelow().of(all) || weight < config.pool().quorum();
    return new OwnServers(
        serving, all, serving >= tiers.quorum().of(all), tooFew && all < members.size());
  }

  /** Whether a server is another site's, and gets no new clients now. */
  boolean reserves(VirtualServer config, Member server) {
    Site.Tiers tiers = tiers(config);
    return !borrows && tiers != null && !tiers.owns(server.key().address());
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

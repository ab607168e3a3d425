package dev.sluice.director.drain;

import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.FirewallMarkRules;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.LocalSiteServers.Count;
import dev.sluice.lvs.pool.ServicePool;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Predicts which sites lose their clients when a command takes servers out.
 *
 * @param sites the sites whose clients would move if they lost their quorum, by name
 * @param needsAll whether every service of a VIP needs the quorum ({@code quorum_of all})
 */
public record SiteQuorums(Map<String, Site.Tiers> sites, boolean needsAll) {
  /**
   * Returns the warnings for each pool whose loss of servers moves a site's clients.
   *
   * @param leaving the servers that get no clients any more, by pool
   * @param removed those of them that also leave their pool
   */
  Map<VirtualServer.Key, List<String>> warnings(
      ServicePlan plan,
      Function<VirtualServer.Key, @Nullable ServicePool> pools,
      Map<VirtualServer.Key, Set<RealKey>> leaving,
      Map<VirtualServer.Key, Set<RealKey>> removed) {
    Map<VirtualServer.Key, List<String>> warnings = new HashMap<>();
    var names = new ServiceNameLookup(plan);
    sites.forEach((site, tiers) -> {
      Function<ServicePool, Count> before = pool -> pool.count(tiers, Set.of(), Set.of());
      Function<ServicePool, Count> after =
          pool ->
              pool.count(
                  tiers,
                  leaving.getOrDefault(pool.key(), Set.of()),
                  removed.getOrDefault(pool.key(), Set.of()));
      List<ServicePool> losing =
          existing(leaving.keySet(), pools).stream()
              .filter(pool -> before.apply(pool).hasQuorum() && !after.apply(pool).hasQuorum())
              .toList();
      if (losing.isEmpty()) {
        return;
      }
      List<ServicePool> all = existing(plan.pools().keySet(), pools);
      Set<InetAddress> moving = keptVips(plan, all, before);
      moving.removeAll(keptVips(plan, all, after));
      for (ServicePool pool : losing) {
        List<InetAddress> vips = vipsOf(plan, pool);
        // The VIPs of a firewall-mark service may be unknown.
        if (vips.isEmpty() || vips.stream().anyMatch(moving::contains)) {
          Count left = after.apply(pool);
          warnings
              .computeIfAbsent(pool.key(), _ -> new ArrayList<>())
              .add(
                  "warning: this takes site %s below its quorum in %s, with %d of %d own servers: its clients will move to another site, unless only drained ones are left"
                      .formatted(site, names.label(pool.key()), left.serving(), left.total()));
        }
      }
    });
    return warnings;
  }

  /** Returns the VIPs whose clients stay in a site that has these numbers of servers. */
  private Set<InetAddress> keptVips(
      ServicePlan plan, List<ServicePool> pools, Function<ServicePool, Count> count) {
    Set<InetAddress> kept = new HashSet<>();
    Set<InetAddress> below = new HashSet<>();
    for (ServicePool pool : pools) {
      (count.apply(pool).hasQuorum() ? kept : below).addAll(vipsOf(plan, pool));
    }
    if (needsAll) {
      kept.removeAll(below);
    }
    return kept;
  }

  private static List<InetAddress> vipsOf(ServicePlan plan, ServicePool pool) {
    return plan.members(pool.key()).stream()
        .flatMap(service -> FirewallMarkRules.addressesOf(plan.rules(), service).stream())
        .toList();
  }

  private static List<ServicePool> existing(
      Set<VirtualServer.Key> keys, Function<VirtualServer.Key, @Nullable ServicePool> pools) {
    return keys.stream().flatMap(key -> Stream.ofNullable(pools.apply(key))).toList();
  }
}

package dev.sluice.director.drain;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.SiteLayout;
import dev.sluice.director.readiness.OperatorDrains;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Tracks the other sites (data centers) and their servers' networks, as the peer directors report
 * them. The file's {@code cluster} block describes the sites that have not reported.
 *
 * <p>A site with too few healthy servers may use servers of other sites, but should stop using
 * those of a site that an operator has drained. {@code Director} passes {@link #drainedNetworks} to
 * the services for that purpose. This class is used on the core thread.
 */
public final class RemoteSiteTracker {
  private static final List<Net> ALL_NETWORKS =
      List.of(
          new Net(InetAddress.ofLiteral("0.0.0.0"), 0), new Net(InetAddress.ofLiteral("::"), 0));

  private final OperatorDrains drains;
  private final ReadinessEvaluator readiness;
  private final Supplier<Configuration> configuration;

  /**
   * The networks of each site. They are kept while the site's directors are unreachable, because a
   * drained site is often partly powered off.
   */
  private final Map<String, List<Net>> networksBySite = new TreeMap<>();

  private final Map<String, Share> quorumBySite = new HashMap<>();
  private final Map<InetAddress, String> siteByPeer = new HashMap<>();

  public RemoteSiteTracker(
      OperatorDrains drains, ReadinessEvaluator readiness, Supplier<Configuration> configuration) {
    this.drains = drains;
    this.readiness = readiness;
    this.configuration = configuration;
  }

  /** Records the site and the networks that each peer reports. */
  public void onPeers(List<SyncSnapshot.Peer> peers) {
    siteByPeer.keySet().retainAll(peers.stream().map(SyncSnapshot.Peer::address).toList());
    for (SyncSnapshot.Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      if (summary != null && summary.site() == null) {
        siteByPeer.remove(peer.address());
      } else if (summary != null && summary.site() != null) {
        siteByPeer.put(peer.address(), summary.site());
        if (summary.drainStatus() != null) {
          networksBySite.put(summary.site(), summary.drainStatus().networks());
          Optional.ofNullable(summary.drainStatus().site())
              .ifPresent(state -> quorumBySite.put(summary.site(), state.quorum()));
        }
      }
    }
    networksBySite.keySet().retainAll(siteByPeer.values());
    quorumBySite.keySet().retainAll(siteByPeer.values());
  }

  /**
   * Returns the servers and the quorum of each site that is not drained, including this one. There
   * is none without another site, because no clients can move then.
   */
  public SiteQuorums undrainedSites() {
    Map<String, Site.Tiers> all = new TreeMap<>();
    Site local = drains.site();
    if (local != null && !remoteSiteNames().isEmpty()) {
      quorumBySite.forEach(
          (name, quorum) -> all.put(name, new Site.Tiers(networksOf(name), quorum, quorum)));
      all.put(local.name(), local.tiers());
      all.keySet().removeIf(drains.siteCommands()::isDrained);
    }
    return new SiteQuorums(all, readiness.needsAllQuorums());
  }

  private Map<String, List<Net>> networksInFile() {
    SiteLayout layout = configuration.get().siteLayout();
    return layout == null ? Map.of() : layout.others();
  }

  private List<Net> networksOf(String site) {
    return networksBySite.getOrDefault(site, networksInFile().getOrDefault(site, List.of()));
  }

  /** Returns the names of all sites that are known, except this director's own. */
  private Set<String> remoteSiteNames() {
    Set<String> names = new TreeSet<>(siteByPeer.values());
    names.addAll(networksInFile().keySet());
    drains.siteCommands().bySite().keySet().stream()
        .filter(drains.siteCommands()::isDrained)
        .forEach(names::add);
    names.removeIf(name -> name.equals(drains.siteName()));
    return names;
  }

  private boolean areAllDrained() {
    Set<String> names = remoteSiteNames();
    return !names.isEmpty() && names.stream().allMatch(drains.siteCommands()::isDrained);
  }

  /**
   * Returns the networks of the other sites that are drained. If all other sites are drained, the
   * result matches every address, so no peer needs to have reported its networks.
   */
  public List<Net> drainedNetworks() {
    if (drains.site() == null || drains.siteCommands().bySite().isEmpty()) {
      return List.of();
    }
    return areAllDrained()
        ? ALL_NETWORKS
        : remoteSiteNames().stream()
            .filter(drains.siteCommands()::isDrained)
            .flatMap(name -> networksOf(name).stream())
            .toList();
  }
}

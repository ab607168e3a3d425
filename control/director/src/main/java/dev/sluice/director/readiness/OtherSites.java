package dev.sluice.director.readiness;

import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SiteState;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the peers offer the clients while a site or a director is drained. A site that is short of
 * servers gives its clients up, but not to a site or a director that an operator is working on.
 *
 * <p>Directors that are short themselves offer nothing, or two of them would keep yielding to each
 * other.
 *
 * @param anySiteDrained whether another site is drained
 * @param anyRouteDrained whether a peer may announce drained routes. Those of the local site count
 *     too, so that all short directors choose the same class
 * @param anyHealthy whether another site reports all its VIPs as healthy to the name servers. Only
 *     they know which of these VIPs stands in for a local one
 * @param announced the addresses that peers announce as up, or as a configured backup
 */
public record OtherSites(
    boolean anySiteDrained,
    boolean anyRouteDrained,
    boolean anyHealthy,
    Set<InetAddress> announced) {
  private static final OtherSites NONE_DRAINED = new OtherSites(false, false, false, Set.of());

  /**
   * Evaluates the peers' summaries.
   *
   * @param isStarting whether the daemon has yet to learn which peers are drained
   */
  static OtherSites of(
      @Nullable String localSite, SiteDrainCommands drains, PeerTracker peers, boolean isStarting) {
    if (localSite == null) {
      return NONE_DRAINED;
    }
    List<String> drainedSites =
        drains.bySite().keySet().stream().filter(drains::isDrained).toList();
    boolean anySiteDrained = drainedSites.stream().anyMatch(site -> !site.equals(localSite));
    boolean anyRouteDrained = anySiteDrained || isStarting || peers.isAnyDrained();
    if (drainedSites.isEmpty() && !anyRouteDrained) {
      return NONE_DRAINED;
    }
    boolean anyHealthy = false;
    Set<InetAddress> announced = new HashSet<>();
    for (Peer peer : peers.all()) {
      DirectorSummary other = peer.summary();
      if (other != null && other.site() != null && !drains.isDrained(other.site())) {
        anyHealthy |= !localSite.equals(other.site()) && isHealthy(other.drainStatus());
        other.announced().stream()
            .filter(address -> other.backupCause(address) != DrainStatus.BackupCause.SHORTAGE)
            .forEach(announced::add);
      }
    }
    return new OtherSites(anySiteDrained, anyRouteDrained, anyHealthy, Set.copyOf(announced));
  }

  private static boolean isHealthy(@Nullable DrainStatus status) {
    SiteState state = status == null ? null : status.site();
    return state == null
        || (state.healthy() && !state.hasUnhealthyVip() && !state.shortOfServers());
  }

  /**
   * Returns whether the clients of an address could only go to a drained site or director.
   *
   * @param isAnnounced whether routers choose its site, and not name servers
   */
  boolean areOnlyDrainedOnesLeft(InetAddress address, boolean isAnnounced) {
    return isAnnounced
        ? anyRouteDrained && !announced.contains(address)
        : anySiteDrained && !anyHealthy;
  }
}

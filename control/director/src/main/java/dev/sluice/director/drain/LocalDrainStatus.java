package dev.sluice.director.drain;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.Site;
import dev.sluice.director.announce.RouteFollowingWatch;
import dev.sluice.director.cluster.LocalHealthReporter;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.election.VrrpController;
import dev.sluice.director.readiness.OperatorDrains;
import dev.sluice.director.site.SiteHealth;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpStatus;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Builds the report on whether this director and its site (data center) are drained, which the
 * peers receive, and detects when all directors are drained. A drained director or site has moved
 * its clients to another one.
 *
 * <p>This record has no state of its own. It reads the given parts of the director, on the core
 * thread.
 */
public record LocalDrainStatus(
    VrrpController instances,
    OperatorDrains drains,
    SiteHealth site,
    SiteDrainMonitor clients,
    RouteFollowingWatch routes,
    LocalHealthReporter health,
    PeerTracker peers) {
  /**
   * Returns the current drain status for the peers.
   *
   * @param leaving whether this director is giving VIPs away
   */
  public DrainStatus buildReport(boolean leaving) {
    Site localSite = drains.site();
    return new DrainStatus(
        drainedSince() != null,
        localSite == null ? List.of() : localSite.tiers().networks(),
        site.isInSiteNetwork(),
        clients.report(),
        site.state(),
        leaving,
        routes.report(),
        health.deadTunnels());
  }

  /**
   * Returns since when this director has been drained, or null if it is not. Without an explicit
   * drain, a director also counts as drained if all its VRRP instances are on standby, that is,
   * have handed their VIPs over in a switchover and do not take them back.
   */
  public @Nullable Instant drainedSince() {
    Instant last = null;
    for (VrrpStatus.Instance instance : instances.all()) {
      Instant since = instance.standbySince();
      if (since == null) {
        return drains.directorDrainedSince();
      }
      last = last == null || since.isAfter(last) ? since : last;
    }
    return drains.directorDrainedSince() == null ? last : drains.directorDrainedSince();
  }

  /**
   * Returns a problem if all directors are drained. With VRRP instances it is enough that all
   * directors of this site are drained, because VRRP cannot move VIPs to another site.
   */
  public List<Problem> problems() {
    if (drainedSince() == null) {
      return List.of();
    }
    boolean allDrained = areDrained(peers.all());
    String subject = allDrained ? "every director" : "every director of site " + drains.siteName();
    return allDrained || (!instances.all().isEmpty() && areDrained(peers.electionPeers()))
        ? List.of(
            ProblemCode.ALL_DIRECTORS_DRAINED.of(
                Subject.DIRECTOR, subject + " is drained, and one of them serves anyway"))
        : List.of();
  }

  private static boolean areDrained(List<SyncSnapshot.Peer> peers) {
    List<DirectorSummary> summaries =
        peers.stream().map(SyncSnapshot.Peer::summary).filter(Objects::nonNull).toList();
    return !summaries.isEmpty()
        && summaries.stream()
            .allMatch(summary -> summary.drainStatus() != null && summary.drainStatus().drained());
  }
}

package dev.sluice.director;

import dev.sluice.director.peer.PeerProblems;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.PeerReport;
import java.util.List;
import java.util.Set;

/**
 * Builds the {@link DirectorSummary}, the message in which this director (load balancer host)
 * describes its state to its peers over {@code connection_sync}. The summary contains its VRRP
 * instances, the addresses that it announces to routers, its health, drains and problems, and the
 * runtime overrides that the directors share. {@link Director} builds the summary in the last step
 * of each round of reconciliation.
 */
final class DirectorSummaryBuilder {
  private DirectorSummaryBuilder() {}

  static DirectorSummary build(
      DirectorComponents parts,
      String directorName,
      PeerProblems problems,
      boolean handingOver,
      boolean stopping) {
    Set<Long> peerRequestIds = parts.healthReporter().peerRequestIds();
    // A summary carries one request for the peers' health reports, and the ID 0 means no request. A
    // handover's request takes precedence over the preemption guard's.
    long handoverRequestId = parts.handover().healthRequestId();
    return new DirectorSummary(
        directorName,
        handingOver,
        parts.syncPolicy().isAssistingPeerHandover(),
        parts.peers().syncDaemon(),
        routers(parts),
        parts.announcements().offeredAddresses(),
        parts.maglevSync().publishedTables(),
        parts.drains().siteName(),
        parts.drains().siteCommands(),
        new DirectorHealthReport(
            parts.readiness().unforwardedAddresses().keySet(),
            handoverRequestId != 0 ? handoverRequestId : parts.preemptionGuard().healthRequestId(),
            peerRequestIds,
            peerRequestIds.isEmpty() ? List.of() : parts.healthReporter().report()),
        parts.handover().notice(),
        parts.serverDrains().usageReport(),
        parts.drainStatus().buildReport(parts.handover().isLeaving()),
        new PeerReport(
            problems.version(),
            problems.sentences(),
            problems.count(),
            problems.lines(),
            parts.drift().publishedDigests(),
            parts.quorums().published(),
            stopping ? null : parts.kubernetes().report(),
            parts.drift().files().digests(),
            parts.revisions().publishedRevision(),
            parts.localServers().serverAddresses(),
            parts.drift().floating().addresses()),
        parts.sharedOverrides().published(),
        parts.arrivals().report(),
        parts.primaries().published(),
        List.copyOf(parts.vipProber().serversWithoutVip().keySet()),
        parts.paths().published());
  }

  /**
   * Returns the VRRP instances to publish. Once a stop is requested, backups are reported as INIT,
   * so that no peer chooses this director as its successor.
   */
  private static List<Router> routers(DirectorComponents parts) {
    List<Router> all = parts.instances().routers();
    return parts.stopRules().isRequested()
        ? all.stream().map(DirectorSummaryBuilder::withoutBackupRole).toList()
        : all;
  }

  private static Router withoutBackupRole(Router router) {
    return router.state() == State.BACKUP
        ? new Router(
            router.id(),
            State.INIT,
            router.priority(),
            router.addresses(),
            router.fullPriority(),
            router.impairment(),
            router.listsAllAddresses(),
            router.onlyCopies())
        : router;
  }
}

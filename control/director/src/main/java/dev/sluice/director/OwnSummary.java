package dev.sluice.director;

import dev.sluice.director.peer.PeerProblems;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.ServiceHealth;
import java.util.List;
import java.util.Set;

/** What a director tells its peers. */
final class OwnSummary {
  private OwnSummary() {}

  static DirectorSummary of(
      Parts parts, String hostName, PeerProblems problems, boolean handsOver, boolean stopping) {
    Set<Long> questions = parts.survey().questions();
    long asked = parts.handover().question();
    return new DirectorSummary(
        hostName,
        handsOver,
        parts.sharing().follows(),
        routers(parts),
        parts.announcements().offered(),
        parts.tables().told(),
        parts.drains().siteName(),
        parts.drains().orders(),
        new ServiceHealth(
            parts.readiness().unforwarded().keySet(),
            asked != 0 ? asked : parts.fitness().question(),
            questions,
            questions.isEmpty() ? List.of() : parts.survey().all()),
        parts.handover().notice(),
        parts.servers().use(),
        parts.standing().get(),
        new PeerReport(
            problems.version(),
            problems.sentences(),
            problems.count(),
            problems.lines(),
            parts.drift().told(),
            parts.quorums().told(),
            stopping ? null : parts.kubernetes().told(),
            parts.drift().files().digests(),
            parts.revisions().told()),
        parts.shared().told());
  }

  /** A daemon that is about to stop is nobody's successor. */
  private static List<Router> routers(Parts parts) {
    List<Router> all = parts.instances().routers();
    return parts.stop().isRequested()
        ? all.stream().map(OwnSummary::withoutBackupRole).toList()
        : all;
  }

  private static Router withoutBackupRole(Router one) {
    return one.state() == State.BACKUP
        ? new Router(one.id(), State.INIT, one.priority(), one.addresses(), one.fullPriority())
        : one;
  }
}

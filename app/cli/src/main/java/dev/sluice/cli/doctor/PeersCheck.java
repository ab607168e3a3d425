package dev.sluice.cli.doctor;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.WayState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Whether the connections would go on if another director took over. */
public final class PeersCheck {
  private static final String SUBJECT = "connections";
  private static final List<ProblemCode> OF_SYNC =
      List.of(
          ProblemCode.SYNC_FAILED,
          ProblemCode.SYNC_PEER_MISSING,
          ProblemCode.PEER_DOWN,
          ProblemCode.PEER_NOT_IN_SYNC,
          ProblemCode.SYNC_LAGGING,
          ProblemCode.SYNC_NO_ROOM,
          ProblemCode.PEER_SERVICES_DIFFER,
          ProblemCode.PEER_TABLES_DIFFER,
          ProblemCode.PEER_SERVER_UNKNOWN);

  private PeersCheck() {}

  /**
   * Judges by the daemon's status.
   *
   * @param report null: no daemon runs
   */
  public static List<Finding> examine(@Nullable StatusReport report) {
    if (report == null) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    for (Problem problem : report.problems()) {
      if (OF_SYNC.stream().anyMatch(problem::is)) {
        findings.add(Finding.of(Finding.Level.WARN, SUBJECT, problem));
      }
    }
    if (findings.isEmpty()) {
      report.peers().stream().map(PeersCheck::judge).forEach(findings::add);
    }
    return findings;
  }

  private static Finding judge(StatusReport.Peer peer) {
    if (peer.taking().state() == WayState.IN_STEP && peer.giving().state() == WayState.IN_STEP) {
      return Finding.ok(
          SUBJECT,
          "are in sync with "
              + peer.address()
              + "; to check that the backup can serve them, run 'sluice drain director"
              + " --dry-run' on the master");
    }
    for (StatusReport.Way way : List.of(peer.giving(), peer.taking())) {
      if (way.state() == WayState.BEHIND) {
        return Finding.warn(
            SUBJECT,
            "are not in sync with " + peer.address() + ": " + way.reason(),
            "run 'sluice status' on both directors");
      }
    }
    return Finding.warn(
        SUBJECT,
        "not yet all are known on both sides (" + peer.address() + ")",
        "wait a few seconds; if it lasts, large packets may get lost on the way:"
            + " 'ping -M do -s 1472 "
            + peer.address()
            + "'");
  }
}

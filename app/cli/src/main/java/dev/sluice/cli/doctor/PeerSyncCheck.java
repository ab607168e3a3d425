package dev.sluice.cli.doctor;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.WayState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The check of {@code sluice doctor} for connection sync, which lets connections survive a
 * failover. It reads from the daemon's status whether each peer is in sync in both directions.
 */
public final class PeerSyncCheck {
  private static final String SUBJECT = "connections";
  private static final List<ProblemCode> SYNC_PROBLEM_CODES =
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

  private PeerSyncCheck() {}

  /**
   * Returns the daemon's sync problems, or else a finding for each peer.
   *
   * @param report the daemon's status, or null if no daemon runs
   */
  public static List<DoctorFinding> examine(@Nullable StatusReport report) {
    if (report == null) {
      return List.of();
    }
    List<DoctorFinding> findings = new ArrayList<>();
    for (Problem problem : report.problems()) {
      if (SYNC_PROBLEM_CODES.stream().anyMatch(problem::is)) {
        findings.add(DoctorFinding.of(DoctorFinding.Level.WARN, SUBJECT, problem));
      }
    }
    if (findings.isEmpty()) {
      report.peers().stream().map(PeerSyncCheck::evaluate).forEach(findings::add);
    }
    return findings;
  }

  private static DoctorFinding evaluate(StatusReport.Peer peer) {
    if (peer.taking().state() == WayState.IN_STEP && peer.giving().state() == WayState.IN_STEP) {
      return DoctorFinding.ok(
          SUBJECT,
          "are in sync with "
              + peer.address()
              + "; to check that the backup can serve them, run 'sluice drain director"
              + " --dry-run' on the master");
    }
    for (StatusReport.Way way : List.of(peer.giving(), peer.taking())) {
      if (way.state() == WayState.BEHIND) {
        return DoctorFinding.warn(
            SUBJECT,
            "are not in sync with " + peer.address() + ": " + way.reason(),
            "run 'sluice status' on both directors");
      }
    }
    return DoctorFinding.warn(
        SUBJECT,
        "not yet all are known on both sides (" + peer.address() + ")",
        "wait a few seconds; if it lasts, large packets may get lost on the way:"
            + " 'ping -M do -s 1472 "
            + peer.address()
            + "'");
  }
}

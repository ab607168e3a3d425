package dev.sluice.cli.doctor;

import dev.sluice.api.Remedy;
import dev.sluice.api.status.StatusReport;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Whether the connections would go on if another director took over. */
public final class PeersCheck {
  private static final String SUBJECT = "connections";
  private static final String PREFIX = "connection_sync: ";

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
    for (String warning : report.warnings()) {
      if (warning.startsWith(PREFIX)) {
        findings.add(
            Finding.warn(
                SUBJECT,
                Remedy.cut(warning.substring(PREFIX.length())),
                Remedy.in(warning)
                    .orElse("check 'sluice get peers' and the log on both directors")));
      }
    }
    if (findings.isEmpty()) {
      report.peers().stream().map(PeersCheck::judge).forEach(findings::add);
    }
    return findings;
  }

  private static Finding judge(StatusReport.Peer peer) {
    if (peer.taking().state().equals("in_step") && peer.giving().state().equals("in_step")) {
      return Finding.ok(
          SUBJECT,
          "are in sync with "
              + peer.address()
              + "; to check that the backup can serve them, run 'sluice drain director"
              + " --dry-run' on the master");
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

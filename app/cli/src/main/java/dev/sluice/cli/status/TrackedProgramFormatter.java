package dev.sluice.cli.status;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SyncState;
import dev.sluice.api.status.TrackerKind;
import dev.sluice.cli.text.TextTable;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Formats the section <i>Programs</i> of {@code sluice status}. A tracked program is a local
 * server, such as nginx, whose health a VRRP instance monitors. Each line shows the program's state
 * on this director, and the peers on which the program is down.
 */
final class TrackedProgramFormatter {

  private TrackedProgramFormatter() {}

  /** Returns one line per program, or an empty string if no program is tracked. */
  static String of(StatusReport report) {
    var table = new TextTable("  ");
    Set<String> shown = new HashSet<>();
    report.vrrp().stream()
        .flatMap(instance -> Stream.ofNullable(instance.trackers()).flatMap(List::stream))
        .filter(tracker -> tracker.kind() == TrackerKind.PROGRAM && shown.add(tracker.name()))
        .forEach(tracker ->
            table.row(
                tracker.name(),
                tracker.standing() + " here" + downOnPeers(tracker.name(), report),
                tracker.evidence()));
    return table.text();
  }

  /**
   * Lists the peers that report the program as down. Peers send only their problems, so it is never
   * known that a program is up on a peer.
   */
  private static String downOnPeers(String program, StatusReport report) {
    Subject subject = Subject.tracker(TrackerKind.PROGRAM.wireName(), program);
    var text = new StringBuilder();
    for (StatusReport.Peer peer : report.peers()) {
      PeerState state = peer.state();
      if (state == null || state.sync() == SyncState.DOWN) {
        continue;
      }
      if (state.problemGroups().stream()
          .map(ProblemGroup::problem)
          .anyMatch(p -> p.is(ProblemCode.PROGRAM_DOWN) && p.subject().equals(subject))) {
        text.append(", down on ").append(Objects.requireNonNullElse(state.name(), peer.address()));
      }
    }
    return text.toString();
  }
}

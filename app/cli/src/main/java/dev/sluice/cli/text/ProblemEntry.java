package dev.sluice.cli.text;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.Problems;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SyncState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An entry of <i>Trouble</i>.
 *
 * @param peer the name of the director that has the problem; null: this one
 */
public record ProblemEntry(ProblemGroup group, @Nullable String peer) {
  /**
   * This director's problems and its peers' critical ones, worst first. A backup has no clients, so
   * its own problems would not show an outage.
   *
   * @param unfolded an entry for each problem of this director
   */
  public static List<ProblemEntry> of(StatusReport report, boolean unfolded) {
    List<ProblemGroup> own =
        unfolded
            ? report.problems().stream()
                .sorted(Problems.WORST_FIRST)
                .map(p -> new ProblemGroup(p, 1))
                .toList()
            : Problems.fold(report.problems());
    List<ProblemEntry> entries = new ArrayList<>();
    own.forEach(group -> entries.add(new ProblemEntry(group, null)));
    report.peers().forEach(peer -> entries.addAll(criticalOf(peer)));
    entries.sort(Comparator.comparing(entry -> entry.problem().severity()));
    return entries;
  }

  /** The critical problems of a peer; none while it is down, as they may have ended. */
  public static List<ProblemEntry> criticalOf(StatusReport.Peer peer) {
    PeerState state = peer.state();
    if (state == null || state.sync() == SyncState.DOWN) {
      return List.of();
    }
    String name = Objects.requireNonNullElse(state.name(), peer.address());
    return state.problemGroups().stream()
        .filter(group -> group.problem().severity() == Severity.CRITICAL)
        .map(group -> new ProblemEntry(group, name))
        .toList();
  }

  /** How many problems these entries stand for. */
  public static int count(List<ProblemEntry> entries) {
    return entries.stream().mapToInt(entry -> entry.group().count()).sum();
  }

  /** The first problem of the group. */
  public Problem problem() {
    return group.problem();
  }

  /** The severity; a critical one stands out without colors, too. */
  public String severityWord() {
    Severity severity = problem().severity();
    return severity == Severity.CRITICAL ? severity.name() : severity.word();
  }

  /** {@code " on lb2"}; empty for this director. */
  public String where() {
    return peer == null ? "" : " on " + peer;
  }

  /** {@code CRITICAL service_down on lb2 for 41s}. */
  public String heading(Instant now) {
    String age = HumanUnits.since(problem().since(), now);
    return severityWord() + " " + problem().code() + where() + (age.isEmpty() ? "" : " for " + age);
  }
}

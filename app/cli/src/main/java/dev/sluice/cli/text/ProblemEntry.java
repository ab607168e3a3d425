package dev.sluice.cli.text;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.ProblemListSorter;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SyncState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One entry of the section <i>Trouble</i>, which lists the current problems at the top of {@code
 * sluice status}. An entry is a group of similar problems, together with the director that has
 * them.
 *
 * @param peer the names of the directors that have the problems, or null for this director
 */
public record ProblemEntry(ProblemGroup group, @Nullable String peer) {
  /**
   * Returns this director's problems and the critical problems of its peers, worst first. The
   * peers' problems are included because a backup has no clients, so its own problems would not
   * show an outage. A problem that several directors share has one entry.
   *
   * @param ungrouped whether each problem of this director gets its own entry instead of being
   *     grouped
   */
  public static List<ProblemEntry> of(StatusReport report, boolean ungrouped) {
    List<ProblemGroup> own =
        ungrouped
            ? report.problems().stream()
                .sorted(ProblemListSorter.WORST_FIRST)
                .map(p -> new ProblemGroup(p, 1))
                .toList()
            : ProblemListSorter.fold(report.problems());
    List<ProblemEntry> entries = new ArrayList<>();
    own.forEach(group -> entries.add(new ProblemEntry(group, null)));
    List<StatusReport.Peer> troubled =
        report.peers().stream().filter(ProblemEntry::hasCritical).toList();
    if (!troubled.isEmpty()) {
      for (SharedProblems.Entry entry : new SharedProblems(troubled, report.problems()).all()) {
        if (isCritical(entry.group()) && !entry.isAlsoHere()) {
          entries.add(new ProblemEntry(entry.group(), String.join(", ", entry.peers())));
        }
      }
    }
    entries.sort(Comparator.comparing(entry -> entry.problem().severity()));
    return entries;
  }

  /**
   * Returns whether a peer has a critical problem. A peer that is down has none, because its last
   * report may be out of date.
   */
  public static boolean hasCritical(StatusReport.Peer peer) {
    PeerState state = peer.state();
    return state != null
        && state.sync() != SyncState.DOWN
        && state.problemGroups().stream().anyMatch(ProblemEntry::isCritical);
  }

  private static boolean isCritical(ProblemGroup group) {
    return group.problem().severity() == Severity.CRITICAL;
  }

  /** Returns the total number of problems in these entries. */
  public static int count(List<ProblemEntry> entries) {
    return entries.stream().mapToInt(entry -> entry.group().count()).sum();
  }

  /** Returns the first problem of the group. */
  public Problem problem() {
    return group.problem();
  }

  /** Returns the severity's name. CRITICAL is in capitals, so that it stands out without colors. */
  public String severityLabel() {
    Severity severity = problem().severity();
    return severity == Severity.CRITICAL ? severity.name() : severity.wireName();
  }

  /**
   * Returns a suffix such as {@code " on lb2"} for a peer's problem, or an empty string for a local
   * one.
   */
  public String onPeerSuffix() {
    return peer == null ? "" : " on " + peer;
  }

  /** Returns the entry's first line, such as {@code CRITICAL service_down on lb2 for 41s}. */
  public String heading(Instant now) {
    String age = HumanUnits.since(problem().since(), now);
    return severityLabel()
        + " "
        + problem().code()
        + onPeerSuffix()
        + (age.isEmpty() ? "" : " for " + age);
  }
}

package dev.sluice.director.peer;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.problem.Problems;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.PeerReport.ProblemLine;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

/**
 * This director's worst problems as the peers get them, and the way back.
 *
 * @param sentences the same as {@code lines}, for versions without codes
 * @param count of all problems; -1: not known yet
 */
public record PeerProblems(
    String version, List<String> sentences, List<ProblemLine> lines, int count) {
  /** Before the first collection. */
  public static final PeerProblems UNKNOWN = of("", List.of(), -1);

  /** Takes as many of these as are sent. */
  public static PeerProblems of(String version, List<ProblemGroup> worstFirst, int count) {
    List<ProblemGroup> sent = worstFirst.stream().limit(PeerReport.MOST_WARNINGS).toList();
    return new PeerProblems(
        version,
        sent.stream().map(ProblemGroup::line).toList(),
        sent.stream().map(PeerProblems::line).toList(),
        count);
  }

  private static ProblemLine line(ProblemGroup group) {
    Problem p = group.problem();
    return new ProblemLine(
        p.code(),
        p.severity().word(),
        p.subject().kind().word(),
        p.subject().id(),
        Objects.requireNonNullElse(p.subject().name(), ""),
        p.since() == null ? 0 : Instant.parse(p.since()).toEpochMilli(),
        p.summary(),
        p.remedy(),
        group.count());
  }

  /** The problems that a peer reports, worst first. */
  public static List<ProblemGroup> in(PeerReport report) {
    return report.problems().isEmpty()
        ? Problems.fold(report.trouble().stream().map(Problem::ofOlderVersion).toList())
        : report.problems().stream().map(PeerProblems::group).toList();
  }

  private static ProblemGroup group(ProblemLine line) {
    var subject =
        new Subject(
            Subject.Kind.of(line.subjectKind()),
            line.subjectId(),
            line.subjectName().isEmpty() ? null : line.subjectName());
    var problem =
        new Problem(
            line.code(),
            Severity.of(line.severity()),
            subject,
            line.sinceMillis() <= 0 ? null : Instant.ofEpochMilli(line.sinceMillis()).toString(),
            line.summary(),
            line.remedy().isEmpty() ? "see 'sluice status' on that director" : line.remedy());
    return new ProblemGroup(problem, line.count());
  }
}

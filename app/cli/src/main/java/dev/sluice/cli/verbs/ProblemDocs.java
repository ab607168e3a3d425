package dev.sluice.cli.verbs;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.cli.text.TextTable;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** The reference of problem codes, for {@code sluice help} and for docs/reference/problems.md. */
public final class ProblemDocs {
  /** The help topic that lists the codes. */
  static final String LIST = "problems";

  private static final String INTRODUCTION =
      """
      # Problems

      This page lists every problem that sluice reports. It is generated from the daemon's table of
      codes. `sluice help problems` prints the list, and `sluice help service_down` one entry.

      `sluice status` shows the present problems under *Trouble*, worst first, and often has a more
      exact fix than this page. Programs read `problems` in `sluice status --json`,
      or the metric `sluice_problems`. Codes are stable, and later versions may add new ones.

      Each code is listed under its worst severity. A critical code is reported as a warning while no
      clients fail because of it, for example on a backup.
      """;

  private ProblemDocs() {}

  /** The words that {@code sluice help} accepts besides verbs. */
  static List<String> topics() {
    return Stream.concat(Stream.of(LIST), all().map(ProblemCode::word)).toList();
  }

  static String entry(ProblemCode code) {
    var table = new TextTable("  ");
    table.row("severity", code.severity().word() + ": " + meaning(code.severity()));
    if (code.severity() == Severity.CRITICAL) {
      table.row("", "(a warning while no clients fail because of it, as on a backup)");
    }
    table.row("remedy", code.remedy());
    return code.word() + ": " + code.meaning() + "\n" + table.text();
  }

  static String list() {
    var table = new TextTable("  ");
    for (Severity severity : Severity.values()) {
      table.heading(severity.word() + ": " + meaning(severity));
      codes(severity).forEach(code -> table.row(code.word(), code.meaning()));
      table.heading("");
    }
    return table.text() + "'sluice help CODE' shows how to fix one.\n";
  }

  /** The page of the manual. */
  public static String markdown() {
    var page = new StringBuilder(INTRODUCTION);
    for (Severity severity : Severity.values()) {
      page.append("\n## Severity " + severity.word() + ": " + meaning(severity) + "\n");
      for (ProblemCode code : codes(severity)) {
        page.append("\n### " + code.word() + "\n\n" + code.meaning());
        page.append("\n\nRemedy: " + withCodeSpans(code.remedy()) + ".\n");
      }
    }
    return page.toString();
  }

  /** Turns the quoted commands and keywords of a terminal text into Markdown code. */
  static String withCodeSpans(String text) {
    return text.replaceAll("\\B'([^']+)'\\B", "`$1`");
  }

  private static Stream<ProblemCode> all() {
    return Arrays.stream(ProblemCode.values());
  }

  private static List<ProblemCode> codes(Severity severity) {
    return all().filter(code -> code.severity() == severity).toList();
  }

  private static String meaning(Severity severity) {
    return switch (severity) {
      case CRITICAL -> "clients fail now";
      case WARNING -> "redundancy is lost, or clients will fail later";
      case NOTICE -> "clients and redundancy are not affected";
    };
  }
}

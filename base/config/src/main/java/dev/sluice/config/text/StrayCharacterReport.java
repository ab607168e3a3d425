package dev.sluice.config.text;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.Diagnostic.Severity;
import java.util.ArrayList;
import java.util.List;

/**
 * Accumulates the single diagnostic for all occurrences of one kind of {@link StrayCharacters}. It
 * absorbs the other diagnostics of the affected lines, so that the cause is reported once, with the
 * highest severity among them. Owned by {@link DiagnosticCollector}.
 */
final class StrayCharacterReport {
  private static final int MAX_LISTED_LINES = 6;

  private final Diagnostic first;
  private final List<Integer> otherLines = new ArrayList<>();
  private Severity severity = Severity.WARNING;
  private String consequence = "";
  private boolean counted;

  /**
   * Creates a report.
   *
   * @param first the diagnostic for the first occurrence
   */
  StrayCharacterReport(Diagnostic first) {
    this.first = first;
  }

  /** Records another line with the same kind of character. */
  void addLine(int line) {
    otherLines.add(line);
  }

  /**
   * Absorbs another diagnostic of an affected line, keeping the highest severity and its
   * consequence.
   */
  void absorb(Severity of, String consequenceOf, boolean countedOf) {
    if (consequence.isEmpty() || of.compareTo(severity) > 0) {
      consequence = consequenceOf;
    }
    severity = of.compareTo(severity) > 0 ? of : severity;
    counted |= countedOf;
  }

  Diagnostic diagnostic() {
    return new Diagnostic(
        severity,
        first.code(),
        first.position(),
        first.sourceLine(),
        first.message() + lines(),
        consequence.isEmpty() ? "it is taken literally" : consequence,
        first.remedy(),
        counted,
        first.notes());
  }

  private String lines() {
    if (otherLines.isEmpty()) {
      return "";
    }
    if (otherLines.size() > MAX_LISTED_LINES) {
      return ", and in " + otherLines.size() + " more lines";
    }
    otherLines.sort(null);
    StringBuilder text = new StringBuilder(", also in line");
    text.append(otherLines.size() > 1 ? "s " : " ");
    for (int i = 0; i < otherLines.size(); i++) {
      text.append(i == 0 ? "" : i + 1 == otherLines.size() ? " and " : ", ")
          .append(otherLines.get(i));
    }
    return text.toString();
  }
}

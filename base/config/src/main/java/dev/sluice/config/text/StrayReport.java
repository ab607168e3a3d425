package dev.sluice.config.text;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.Diagnostic.Severity;
import java.util.ArrayList;
import java.util.List;

/**
 * The one message about all strays of a kind. It takes in whatever else is said about their lines:
 * the cause is reported once, with the consequence of the first.
 */
final class StrayReport {
  private static final int NAMED_LINES = 6;

  private final Diagnostic first;
  private final List<Integer> further = new ArrayList<>();
  private Severity severity = Severity.WARNING;
  private String consequence = "";
  private boolean counted;

  /**
   * @param first what is said where the kind is met first
   */
  StrayReport(Diagnostic first) {
    this.first = first;
  }

  /** Another line with the same. */
  void also(int line) {
    further.add(line);
  }

  /** Takes in a message about one of the lines. */
  void take(Severity of, String consequenceOf, boolean countedOf) {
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
    if (further.isEmpty()) {
      return "";
    }
    if (further.size() > NAMED_LINES) {
      return ", and in " + further.size() + " more lines";
    }
    further.sort(null);
    StringBuilder text = new StringBuilder(", also in line");
    text.append(further.size() > 1 ? "s " : " ");
    for (int i = 0; i < further.size(); i++) {
      text.append(i == 0 ? "" : i + 1 == further.size() ? " and " : ", ").append(further.get(i));
    }
    return text.toString();
  }
}

package dev.sluice.cli.evidence;

import dev.sluice.linux.Wording;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One section of a bug report.
 *
 * @param failure why the section is missing, or null if it is included
 */
record ReportPart(String title, List<String> lines, @Nullable String failure) {
  static ReportPart of(String title, List<String> lines) {
    return new ReportPart(title, lines, null);
  }

  static ReportPart missing(String title, String failure) {
    return new ReportPart(title, List.of(), failure);
  }

  /** Returns this part's line in the table of contents. */
  String summary() {
    return failure != null
        ? "missing   " + title + ": " + failure
        : "included  " + title + " (" + Wording.count(lines.size(), "line") + ")";
  }
}

package dev.sluice.config;

import dev.sluice.config.Diagnostic.Severity;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Diagnostics as a compiler prints them:
 *
 * <pre>
 * keepalived.conf:7:5: error: unknown keyword 'virtual_router_if' [unknown-keyword]
 *     virtual_router_if 51
 *     ^~~~~~~~~~~~~~~~~
 *   = help: did you mean 'virtual_router_id'?
 * </pre>
 */
public final class DiagnosticPrinter {
  private static final int MAX_LINE_CHARS = 200;

  private final boolean color;

  /**
   * Creates a printer.
   *
   * @param color whether to write ANSI colors, which only a terminal should get
   */
  public DiagnosticPrinter(boolean color) {
    this.color = color;
  }

  /** The text of one diagnostic, several lines, each ended by a newline. */
  public String format(Diagnostic diagnostic) {
    StringBuilder out = new StringBuilder(200);
    SourcePosition position = diagnostic.position();
    if (position != null) {
      out.append(paint("1", printable(position.toString()))).append(": ");
    }
    out.append(paint(colorOf(diagnostic.severity()), label(diagnostic.severity())))
        .append(": ")
        .append(printable(diagnostic.message()));
    if (!diagnostic.consequence().isEmpty()) {
      out.append("; ").append(printable(diagnostic.consequence()));
    }
    out.append(" [").append(diagnostic.code()).append("]\n");
    excerpt(out, position, diagnostic.sourceLine(), colorOf(diagnostic.severity()));
    if (!diagnostic.remedy().isEmpty()) {
      out.append("  = ").append(paint("1", "help")).append(": ");
      out.append(printable(diagnostic.remedy())).append('\n');
    }
    for (Diagnostic.Note note : diagnostic.notes()) {
      out.append("  ").append(printable(note.position().toString())).append(": ");
      out.append(paint("36", "note")).append(": ").append(printable(note.text())).append('\n');
      excerpt(out, note.position(), note.sourceLine(), "36");
    }
    return out.toString();
  }

  private void excerpt(
      StringBuilder out, @Nullable SourcePosition position, @Nullable String line, String hue) {
    if (position == null || line == null) {
      return;
    }
    int start = Math.max(0, Math.min(position.column() - 1, line.length()));
    int length = Math.max(1, Math.min(position.length(), line.length() - start));
    int from = 0;
    String shown = line;
    if (line.length() > MAX_LINE_CHARS) {
      from = Math.max(0, Math.min(start - MAX_LINE_CHARS / 4, line.length() - MAX_LINE_CHARS));
      shown = line.substring(from, Math.min(line.length(), from + MAX_LINE_CHARS));
      length = Math.min(length, Math.max(1, shown.length() - (start - from)));
    }
    out.append("    ").append(printable(shown)).append('\n').append("    ");
    for (int i = 0; i < start - from; i++) {
      out.append(shown.charAt(i) == '\t' ? '\t' : ' ');
    }
    out.append(paint(hue, "^" + "~".repeat(length - 1))).append('\n');
  }

  /**
   * Replaces control characters with a dot, because they could move the cursor or recolor the
   * terminal.
   */
  private static String printable(String text) {
    StringBuilder clean = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if ((Character.isISOControl(c) && c != '\t')
          || (Character.isSurrogate(c) && isUnpairedSurrogate(text, i))) {
        if (clean == null) {
          clean = new StringBuilder(text);
        }
        clean.setCharAt(i, '\u00b7');
      }
    }
    return clean == null ? text : clean.toString();
  }

  private static boolean isUnpairedSurrogate(String text, int i) {
    char c = text.charAt(i);
    return Character.isHighSurrogate(c)
        ? i + 1 >= text.length() || !Character.isLowSurrogate(text.charAt(i + 1))
        : i == 0 || !Character.isHighSurrogate(text.charAt(i - 1));
  }

  private String paint(String code, String text) {
    return color ? "\u001b[" + code + "m" + text + "\u001b[0m" : text;
  }

  private static String label(Severity severity) {
    return severity.name().toLowerCase(Locale.ROOT);
  }

  private static String colorOf(Severity severity) {
    return switch (severity) {
      case INFO -> "36";
      case WARNING -> "1;33";
      case ERROR, FATAL -> "1;31";
    };
  }
}

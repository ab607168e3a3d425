package dev.sluice.cli.top;

import java.util.ArrayList;
import java.util.List;

/**
 * Sanitizes, pads, truncates and wraps text for the screen of {@code sluice top}, where each
 * character must take exactly one column.
 *
 * <p>Names and server responses are untrusted input. A character that could move the cursor, or
 * that is not one column wide, is therefore replaced by a question mark.
 */
final class FixedWidthText {
  /** The extra indentation of a continuation line. */
  private static final int HANGING_INDENT = 4;

  private static final String ELLIPSIS = "..";

  private FixedWidthText() {}

  /**
   * Returns the text as a single line, with line breaks and tabs replaced by spaces, and other
   * unsafe characters by question marks.
   */
  static String sanitize(String text) {
    int i = 0;
    while (i < text.length() && text.charAt(i) >= ' ' && text.charAt(i) < 0x7f) {
      i++;
    }
    if (i == text.length()) {
      return text;
    }
    var plain = new StringBuilder(text.length());
    text.codePoints().forEach(c -> plain.append(isSingleWidth(c) ? (char) c : replacementFor(c)));
    return plain.toString();
  }

  private static char replacementFor(int c) {
    return c == '\n' || c == '\t' || c == '\r' ? ' ' : '?';
  }

  /**
   * Returns whether a character is known to be printable and one column wide: ASCII, Latin, Greek
   * and Cyrillic letters, dashes, quotation marks and dots.
   */
  private static boolean isSingleWidth(int c) {
    return (c >= ' ' && c < 0x7f)
        || (c >= 0xa0 && c < 0x300 && c != 0xad)
        || (c >= 0x370 && c < 0x483)
        || (c >= 0x48a && c < 0x530)
        || (c >= 0x2010 && c < 0x2028);
  }

  /** Truncates the text to the given width. Two dots at the end mark a truncation. */
  static String truncate(String text, int columns) {
    if (text.length() <= columns) {
      return text;
    }
    return columns <= ELLIPSIS.length()
        ? text.substring(0, Math.max(0, columns))
        : text.substring(0, columns - ELLIPSIS.length()) + ELLIPSIS;
  }

  /** Pads the text with trailing spaces to at least the given width. */
  static String alignLeft(String text, int columns) {
    return text + " ".repeat(Math.max(0, columns - text.length()));
  }

  /** Pads the text with leading spaces to at least the given width. */
  static String alignRight(String text, int columns) {
    return " ".repeat(Math.max(0, columns - text.length())) + text;
  }

  /** Wraps long lines, at spaces where possible, and indents the continuation lines. */
  static List<String> wrapped(String text, int width) {
    int columns = Math.max(1, width);
    var lines = new ArrayList<String>();
    for (String line : text.split("\n", -1)) {
      String rest = sanitize(line);
      int indent = rest.length() - rest.stripLeading().length() + HANGING_INDENT;
      // In a very narrow window, continuation lines are not indented.
      String before = " ".repeat(indent < columns / 2 ? indent : 0);
      while (rest.length() > columns) {
        int at = rest.lastIndexOf(' ', columns);
        at = at <= before.length() ? columns : at;
        lines.add(rest.substring(0, at).stripTrailing());
        rest = before + rest.substring(at).stripLeading();
      }
      lines.add(rest);
    }
    return lines;
  }
}

package dev.sluice.cli.top;

import java.util.ArrayList;
import java.util.List;

/**
 * Text for a terminal, a column a character. Names and answers of servers come from outside: what
 * could move the cursor, or is not one column wide, becomes a question mark.
 */
final class PlainText {
  /** Deeper than the line that is continued. */
  private static final int HANGING = 4;

  private static final String CUT = "..";

  private PlainText() {}

  /** The text as one line without control characters. */
  static String of(String text) {
    int i = 0;
    while (i < text.length() && text.charAt(i) >= ' ' && text.charAt(i) < 0x7f) {
      i++;
    }
    if (i == text.length()) {
      return text;
    }
    var plain = new StringBuilder(text.length());
    text.codePoints().forEach(c -> plain.append(isPlain(c) ? (char) c : blankOr(c)));
    return plain.toString();
  }

  private static char blankOr(int c) {
    return c == '\n' || c == '\t' || c == '\r' ? ' ' : '?';
  }

  /** Letters of European scripts, and dashes, quotation marks and dots. */
  private static boolean isPlain(int c) {
    return (c >= ' ' && c < 0x7f)
        || (c >= 0xa0 && c < 0x300 && c != 0xad)
        || (c >= 0x370 && c < 0x483)
        || (c >= 0x48a && c < 0x530)
        || (c >= 0x2010 && c < 0x2028);
  }

  /** At most so many columns; two dots say that something is missing. */
  static String cut(String text, int columns) {
    if (text.length() <= columns) {
      return text;
    }
    return columns <= CUT.length()
        ? text.substring(0, Math.max(0, columns))
        : text.substring(0, columns - CUT.length()) + CUT;
  }

  /** At least so many columns. */
  static String left(String text, int columns) {
    return text + " ".repeat(Math.max(0, columns - text.length()));
  }

  /** At least so many columns, the text at their end. */
  static String right(String text, int columns) {
    return " ".repeat(Math.max(0, columns - text.length())) + text;
  }

  /** Breaks lines that are too long, at blanks where there are some; the rest is indented. */
  static List<String> wrapped(String text, int width) {
    int columns = Math.max(1, width);
    var lines = new ArrayList<String>();
    for (String line : text.split("\n", -1)) {
      String rest = of(line);
      int indent = rest.length() - rest.stripLeading().length() + HANGING;
      // A column that is too narrow for that has no use for indents either.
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

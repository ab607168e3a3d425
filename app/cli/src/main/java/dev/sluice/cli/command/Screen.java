package dev.sluice.cli.command;

import dev.sluice.linux.process.WindowSize;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/** A text that is drawn over the one before, in one piece, so that nothing flickers. */
final class Screen {
  private static final String HOME = "\u001b[H";
  private static final String CLEAR_LINE = "\u001b[K";
  private static final String CLEAR_BELOW = "\u001b[J";
  private static final WindowSize UNKNOWN = new WindowSize(24, 80);

  private Screen() {}

  /** Whether the verb's output is one. */
  static boolean isOne(Terminal terminal) {
    String kind = terminal.environment().getOrDefault("TERM", "dumb");
    return !kind.equals("dumb") && WindowSize.ofOutput() != null;
  }

  /** Moves what the window has out of the way, to where one can scroll back. */
  static void begin(PrintStream out) {
    out.print("\n".repeat(size().rows()));
  }

  /** Draws a text in the window as it is now. */
  static void draw(String text, PrintStream out) {
    out.print(frame(EscapingOutput.escape(text), size()));
    out.flush();
  }

  private static WindowSize size() {
    WindowSize size = WindowSize.ofOutput();
    return size == null || size.rows() == 0 || size.columns() == 0 ? UNKNOWN : size;
  }

  /**
   * The characters that draw a text. The last line of the window stays free: a newline there would
   * scroll.
   */
  static String frame(String text, WindowSize size) {
    List<String> rows = new ArrayList<>();
    text.lines()
        .forEach(line -> {
          int from = 0;
          for (; line.length() - from > size.columns(); from += size.columns()) {
            rows.add(line.substring(from, from + size.columns()));
          }
          rows.add(line.substring(from));
        });
    int room = Math.max(2, size.rows() - 1);
    int shown = rows.size() > room ? room - 1 : rows.size();
    var frame = new StringBuilder(HOME);
    for (String row : rows.subList(0, shown)) {
      // Behind a full line the cursor still stands on its last character.
      frame.append(row).append(row.length() == size.columns() ? "" : CLEAR_LINE).append('\n');
    }
    if (shown < rows.size()) {
      frame
          .append("... ")
          .append(rows.size() - shown)
          .append(" more lines; enlarge the window to see them")
          .append(CLEAR_LINE)
          .append('\n');
    }
    return frame.append(CLEAR_BELOW).toString();
  }
}

package dev.sluice.cli.command;

import dev.sluice.linux.process.TerminalWindowSize;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Redraws the terminal window for {@link WatchLoop} with ANSI escape sequences. Each frame
 * overwrites the previous frame in a single write, so that nothing flickers.
 */
final class WatchScreen {
  private static final String HOME = "\u001b[H";
  private static final String CLEAR_LINE = "\u001b[K";
  private static final String CLEAR_BELOW = "\u001b[J";
  private static final TerminalWindowSize DEFAULT_SIZE = new TerminalWindowSize(24, 80);

  private WatchScreen() {}

  /** Returns whether standard output is a terminal that can be redrawn. */
  static boolean isSupported(Terminal terminal) {
    String kind = terminal.environment().getOrDefault("TERM", "dumb");
    return !kind.equals("dumb") && TerminalWindowSize.ofOutput() != null;
  }

  /** Scrolls the window's current content into the scrollback buffer. */
  static void begin(PrintStream out) {
    out.print("\n".repeat(size().rows()));
  }

  /** Replaces the window's content with the text, fitted to the window's current size. */
  static void draw(String text, PrintStream out) {
    out.print(frame(EscapingOutput.escape(text), size()));
    out.flush();
  }

  private static TerminalWindowSize size() {
    TerminalWindowSize size = TerminalWindowSize.ofOutput();
    return size == null || size.rows() == 0 || size.columns() == 0 ? DEFAULT_SIZE : size;
  }

  /**
   * Returns the characters and escape sequences that draw the text. Long lines are wrapped. The
   * last line of the window stays empty, because a newline there would scroll the window.
   */
  static String frame(String text, TerminalWindowSize size) {
    List<String> rows = new ArrayList<>();
    text.lines()
        .forEach(line -> {
          int from = 0;
          for (; line.length() - from > size.columns(); from += size.columns()) {
            rows.add(line.substring(from, from + size.columns()));
          }
          rows.add(line.substring(from));
        });
    int maxRows = Math.max(2, size.rows() - 1);
    int shown = rows.size() > maxRows ? maxRows - 1 : rows.size();
    var frame = new StringBuilder(HOME);
    for (String row : rows.subList(0, shown)) {
      // After a full line the cursor is still on the last character, which CLEAR_LINE would erase.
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

package dev.sluice.bench.rig;

import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Prints a benchmark's results as a Markdown table, in the form of docs/reference/performance.md.
 * Each row is flushed at once, so that a long benchmark shows its progress. {@link BenchRun#table}
 * creates a table.
 */
public final class Table implements AutoCloseable {
  private final PrintStream out;

  Table(PrintStream out, List<String> head) {
    this.out = out;
    out.println("| " + String.join(" | ", head) + " |");
    out.println("|" + "---|".repeat(head.size()));
  }

  /** Prints a row: words, spreads, counts and ratios. */
  public void row(Object... cells) {
    out.println(
        Arrays.stream(cells).map(Table::text).collect(Collectors.joining(" | ", "| ", " |")));
    out.flush();
  }

  private static String text(Object cell) {
    return switch (cell) {
      case Integer count -> String.format(Locale.ROOT, "%,d", count);
      case Long count -> String.format(Locale.ROOT, "%,d", count);
      case Double figure ->
          String.format(Locale.ROOT, Math.abs(figure) < 100 ? "%.2f" : "%.0f", figure);
      default -> String.valueOf(cell);
    };
  }

  /** Ends it with an empty line. */
  @Override
  public void close() {
    out.println();
    out.flush();
  }
}

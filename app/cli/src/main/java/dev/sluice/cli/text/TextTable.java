package dev.sluice.cli.text;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Builds a plain-text table whose columns are left-aligned and two spaces apart. Cells are never
 * truncated: a long address makes the line longer instead. Callers add rows and then call {@link
 * #text}. It is not thread-safe.
 */
public final class TextTable {
  private final List<Row> rows = new ArrayList<>();
  private final String indent;

  /** A row of cells. Its last cell is left out if the line would be wider than {@code limit}. */
  private record Row(String indent, List<String> cells, int limit) {}

  /** Creates a table whose rows start with {@code indent}. */
  public TextTable(String indent) {
    this.indent = indent;
  }

  /** Adds a row. Rows may have different numbers of cells. */
  public TextTable row(String... cells) {
    rows.add(new Row(indent, List.of(cells), Integer.MAX_VALUE));
    return this;
  }

  /**
   * Adds a row whose last cell is optional: it is shown only if the line is at most {@code columns}
   * characters wide.
   */
  public TextTable rowWithin(int columns, String... cells) {
    rows.add(new Row(indent, List.of(cells), columns));
    return this;
  }

  /** Adds an unindented line between the rows. */
  public TextTable heading(String line) {
    rows.add(new Row("", List.of(line), Integer.MAX_VALUE));
    return this;
  }

  /** Returns whether no row has been added. */
  public boolean isEmpty() {
    return rows.isEmpty();
  }

  /** Renders the table. Each line ends with a newline and has no trailing spaces. */
  public String text() {
    // The last cell of a row is not padded and does not widen its column. Otherwise a long sentence
    // at the end of a short row would push the other rows' cells apart.
    int[] widths = new int[0];
    for (Row r : rows) {
      List<String> row = r.cells();
      widths = row.size() > widths.length ? Arrays.copyOf(widths, row.size()) : widths;
      for (int i = 0; i < row.size() - 1; i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    var text = new StringBuilder(128 * rows.size());
    for (Row r : rows) {
      List<String> row = r.cells();
      int begin = text.length();
      text.append(r.indent());
      for (int i = 0; i < row.size(); i++) {
        String cell = row.get(i);
        if (i < row.size() - 1 || text.length() - begin + cell.length() <= r.limit()) {
          text.append(cell);
        }
        if (i < row.size() - 1) {
          text.repeat(' ', widths[i] - cell.length() + 2);
        }
      }
      int end = text.length();
      while (end > begin && Character.isWhitespace(text.charAt(end - 1))) {
        end--;
      }
      text.setLength(end);
      text.append('\n');
    }
    return text.toString();
  }
}

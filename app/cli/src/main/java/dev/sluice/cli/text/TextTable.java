package dev.sluice.cli.text;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Rows of text in aligned columns, two blanks apart. Nothing is ever cut short: an address that
 * does not fit makes the line longer.
 */
public final class TextTable {
  private final List<Row> rows = new ArrayList<>();
  private final String indent;

  /** A row; its last cell is left out if the line would be wider than {@code limit}. */
  private record Row(String indent, List<String> cells, int limit) {}

  /** A table whose lines start with {@code indent}. */
  public TextTable(String indent) {
    this.indent = indent;
  }

  /** Adds a row; rows may differ in length. */
  public TextTable row(String... cells) {
    rows.add(new Row(indent, List.of(cells), Integer.MAX_VALUE));
    return this;
  }

  /**
   * Adds a row whose last cell is a detail, which is shown only if the line fits into so many
   * columns.
   */
  public TextTable rowWithin(int columns, String... cells) {
    rows.add(new Row(indent, List.of(cells), columns));
    return this;
  }

  /** Adds a line of its own between rows, not indented. */
  public TextTable heading(String line) {
    rows.add(new Row("", List.of(line), Integer.MAX_VALUE));
    return this;
  }

  /** Whether no row was added. */
  public boolean isEmpty() {
    return rows.isEmpty();
  }

  /** All lines, each with its newline, without trailing blanks. */
  public String text() {
    // The last cell of a row is not padded, so it does not count for its column's width either:
    // one long sentence at the end of a short row must not push the others apart.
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

package dev.sluice.discovery;

import static dev.sluice.discovery.ServerListLineParser.quote;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A server file that is CSV with a header, as spreadsheets export it. The columns are found by
 * their titles. The offset of a {@link ParseException} is the index of its line.
 */
final class ServerListTable {
  /** The header may follow a title, comments, or a line that names the separator. */
  private static final int MAX_LINES_BEFORE_HEADER = 100;

  private static final Set<String> ADDRESS_TITLES = Set.of("address", "addr", "ip", "ipaddress");

  /** Beside a column with a clearer title, these hold host names. */
  private static final Set<String> VAGUE_ADDRESS_TITLES = Set.of("host", "server");

  /** A comment line, unless it begins with a spreadsheet's error value, such as #N/A. */
  private static final Pattern COMMENT = Pattern.compile("(?s)!.*|#(?![A-Z][A-Z/0!?]*$).*");

  private static final Pattern PADDING =
      Pattern.compile("^[\\s\\p{Z}\\u200b\\ufeff=\"']+|[\\s\\p{Z}\\u200b\"']+$");

  private final List<String> lines;
  private final int headerLine;
  private final char separator;
  private final List<String> titles;
  private final int address;
  private final int port;
  private final int weight;
  private final int name;

  private ServerListTable(List<String> lines, int headerLine, char separator, List<String> titles)
      throws ParseException {
    this.lines = lines;
    this.headerLine = headerLine;
    this.separator = separator;
    this.titles = titles;
    int clear = column(ADDRESS_TITLES);
    address = clear >= 0 ? clear : column(VAGUE_ADDRESS_TITLES);
    port = column(Set.of("port"));
    weight = column(Set.of("weight"));
    name = column(Set.of("name"));
  }

  /** Returns the table, or null if no header precedes the first address. */
  static @Nullable ServerListTable find(List<String> lines) throws ParseException {
    for (int i = 0; i < Math.min(lines.size(), MAX_LINES_BEFORE_HEADER); i++) {
      var line = new ServerListLineParser(lines.get(i));
      if (line.hasAddress()) {
        return null;
      }
      // A column of row numbers often has the title "#".
      boolean comment = line.isEmpty() && !lines.get(i).matches("#[,;\t|].*");
      for (char separator : comment ? new char[0] : ",;\t|".toCharArray()) {
        List<String> titles = titles(lines.get(i), separator);
        if (titles.stream()
            .map(ServerListTable::key)
            .anyMatch(key -> ADDRESS_TITLES.contains(key) || VAGUE_ADDRESS_TITLES.contains(key))) {
          return new ServerListTable(lines, i, separator, titles);
        }
      }
    }
    return null;
  }

  private static List<String> titles(String line, char separator) {
    try {
      return cells(reader(separator).ofSingleCsvRecord(line));
    } catch (CsvParseException _) {
      return List.of(); // The quotes do not fit this separator.
    }
  }

  private static CsvReader.CsvReaderBuilder reader(char separator) {
    return CsvReader.builder()
        .fieldSeparator(separator)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
        .trimWhitespacesAroundQuotes(true)
        .allowUnclosedQuote(false);
  }

  private static List<String> cells(CsvRecord row) {
    return row.getFields().stream().map(cell -> PADDING.matcher(cell).replaceAll("")).toList();
  }

  private static String key(String title) {
    return title.toLowerCase(Locale.ROOT).replaceAll("[\\s\\p{Z}_-]", "");
  }

  /** Returns the index of the column with one of these titles, or -1 if there is none. */
  private int column(Set<String> keys) throws ParseException {
    int[] found =
        IntStream.range(0, titles.size()).filter(i -> keys.contains(key(titles.get(i)))).toArray();
    if (found.length > 1) {
      throw new ParseException(
          "the columns %s and %s mean the same; rename one"
              .formatted(quote(titles.get(found[0])), quote(titles.get(found[1]))),
          headerLine);
    }
    return found.length == 0 ? -1 : found[0];
  }

  /** Returns the quoted titles of the columns that are not read. */
  List<String> ignoredColumns() {
    return IntStream.range(0, titles.size())
        .filter(
            i -> i != address && i != port && i != weight && i != name && !titles.get(i).isEmpty())
        .mapToObj(i -> quote(titles.get(i)))
        .toList();
  }

  /**
   * Returns whether the header may be one of the plain format, in which tabs only align the words,
   * and a comment or a space may follow a title.
   */
  boolean mayBePlain() {
    return separator == '\t' || !ignoredColumns().isEmpty();
  }

  /** Parses the rows below the header. */
  List<DiscoveredServer> servers() throws ParseException {
    String text = String.join("\n", lines.subList(headerLine + 1, lines.size()));
    List<DiscoveredServer> servers = new ArrayList<>();
    int line = headerLine;
    try {
      for (CsvRecord row : reader(separator).ofCsvRecord(text)) {
        line = headerLine + (int) row.getStartingLineNumber();
        List<String> cells = cells(row);
        if (cells.stream().allMatch(String::isEmpty) || cells.equals(titles)) {
          continue;
        }
        if (!COMMENT.matcher(cells.getFirst()).matches()) {
          servers.add(server(cells));
        } else if (address > 0 && new ServerListLineParser(cell(cells, address)).hasAddress()) {
          throw new ParseException(
              "its first cell begins like a comment, so it is unclear whether the server is meant; remove that sign or the row",
              0);
        }
      }
    } catch (ParseException e) {
      throw new ParseException(e.getMessage(), line);
    } catch (CsvParseException _) {
      throw new ParseException(
          "a quote in this row is misplaced or never closed", Math.min(line + 1, lines.size() - 1));
    }
    return servers;
  }

  private DiscoveredServer server(List<String> cells) throws ParseException {
    for (int i = 0; i < cells.size(); i++) {
      // A surplus separator may have shifted the cells before it. The first column is often an
      // index.
      if (i > 0 && !cells.get(i).isEmpty() && cell(titles, i).isEmpty()) {
        throw new ParseException(quote(cells.get(i)) + " is in a column without a title", 0);
      }
    }
    return ServerListLineParser.ofCells(
        cell(cells, address), cell(cells, port), cell(cells, weight), cell(cells, name));
  }

  private static String cell(List<String> cells, int column) {
    return column < 0 || column >= cells.size() ? "" : cells.get(column);
  }
}

package dev.sluice.discovery;

import dev.sluice.linux.ObjectNames;
import java.net.InetAddress;
import java.text.ParseException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of a server file for {@link ServerListFileReader}. A line holds one or more
 * entries of the form {@code ADDRESS [PORT] [weight N] [name NAME]}, a CSV header, or a comment.
 * The constructor splits the line into tokens, which {@link #servers} consumes.
 */
final class ServerListLineParser {
  /**
   * The token separators. They include Unicode spaces, and the byte order marks inside concatenated
   * files.
   */
  private static final Pattern SEPARATORS = Pattern.compile("[\\s\\p{Z}\\u200b\\ufeff,;=\"']+");

  /**
   * The start of a comment. A cell such as {@code #N/A} is not a comment, but a spreadsheet's error
   * value where a port should be.
   */
  private static final Pattern COMMENT = Pattern.compile("(?<![,;])#|#(?![A-Z])");

  private static final Pattern IPV4 = Pattern.compile("(\\d+(?:\\.\\d+){3})(?:/32|:(.*))?");
  private static final Pattern BRACKETS = Pattern.compile("\\[([\\p{XDigit}:.]+)](?::(.*))?");
  private static final Pattern IPV6 =
      Pattern.compile("(\\p{XDigit}*:\\p{XDigit}*:[\\p{XDigit}:.]*)(?:/128)?()");

  /**
   * A whole number, which a spreadsheet may write as 8080.0. In 1.000, the point could also
   * separate thousands.
   */
  private static final Pattern NUMBER =
      Pattern.compile("(?!\\d{1,3}[.,]000$)(\\d{1,9})(?:[.,]0+)?");

  private static final Set<String> ADDRESS_TITLES = Set.of("address", "ip", "host", "server");

  private final Deque<String> tokens = new ArrayDeque<>();

  ServerListLineParser(String line) {
    String content = COMMENT.split(line, 2)[0];
    SEPARATORS.splitAsStream(content).filter(token -> !token.isEmpty()).forEach(tokens::add);
    if (!tokens.isEmpty() && tokens.getFirst().startsWith("!")) {
      tokens.clear(); // '!' starts a comment, as in keepalived.conf.
    }
    if (content.matches("(?i)\"?sep=.\"?[,;]*")) {
      tokens.clear(); // This line tells a spreadsheet the separator.
    }
  }

  /**
   * Returns the number of columns (address, port and optionally weight) if the line is a header,
   * and otherwise 0.
   */
  int headerColumns() {
    List<String> titles = tokens.stream().map(token -> token.toLowerCase(Locale.ROOT)).toList();
    List<String> others = titles.stream().skip(1).toList();
    boolean known = others.equals(List.of("port")) || others.equals(List.of("port", "weight"));
    return known && ADDRESS_TITLES.contains(titles.getFirst()) ? titles.size() : 0;
  }

  boolean isEmpty() {
    return tokens.isEmpty();
  }

  /** Returns whether the first token has the form of an IP address. */
  boolean beginsWithAddress() {
    return !tokens.isEmpty() && endpoint(tokens.getFirst()) != null;
  }

  /** Returns whether any token has the form of an IP address. */
  boolean hasAddress() {
    // The time of day in a title looks like an IPv6 address.
    return tokens.stream()
        .anyMatch(token -> endpoint(token) != null && !token.matches("\\d\\d?:\\d\\d:\\d\\d"));
  }

  /** Parses the cells of a table's row, of which all but the address may be empty. */
  static DiscoveredServer ofCells(String address, String port, String weight, String name)
      throws ParseException {
    if (endpoint(address) == null) {
      throw new ParseException(address.isEmpty() ? "its address is empty" : noAddress(address), 0);
    }
    var cell = new ServerListLineParser(address);
    if (cell.tokens.size() > 1) {
      throw new ParseException(quote(address) + " is more than an address and a port", 0);
    }
    DiscoveredServer server = cell.servers(false).getFirst();
    int number = port.isEmpty() ? server.port() : port(port);
    if (server.port() != 0 && server.port() != number) {
      throw new ParseException("it has two ports, " + server.port() + " and " + number, 0);
    }
    return new DiscoveredServer(
        server.address(),
        number,
        weight.isEmpty() ? null : number(weight, "a weight from 0 to 999999999"),
        0,
        name.isEmpty() ? null : validName(name));
  }

  /**
   * Parses the servers on this line, and consumes its tokens.
   *
   * @param weightColumn whether the file's header declares the number after the port to be the
   *     weight
   */
  List<DiscoveredServer> servers(boolean weightColumn) throws ParseException {
    List<DiscoveredServer> servers = new ArrayList<>();
    while (!tokens.isEmpty()) {
      String token = tokens.removeFirst();
      Matcher parts = endpoint(token);
      if (parts == null) {
        throw new ParseException(
            servers.isEmpty() ? noAddress(token) : quote(token) + " is unexpected there", 0);
      }
      InetAddress address = address(parts.group(1));
      String port = token.endsWith(":") && !token.endsWith("::") ? "" : null;
      if (parts.group(2) != null && !parts.group(2).isEmpty()) {
        port = parts.group(2);
      } else if (port == null && numberFollows()) {
        port = tokens.removeFirst();
      }
      int number = port == null ? 0 : port(port);
      String name = name();
      Integer weight = weight(weightColumn);
      servers.add(new DiscoveredServer(address, number, weight, 0, name == null ? name() : name));
    }
    return servers;
  }

  private @Nullable Integer weight(boolean weightColumn) throws ParseException {
    if ("weight".equalsIgnoreCase(tokens.peekFirst())) {
      tokens.removeFirst();
      if (!numberFollows()) {
        throw new ParseException("a weight is a whole number from 0 to 999999999", 0);
      }
    } else if (!numberFollows()) {
      return null;
    } else if (!weightColumn) {
      throw new ParseException(quote(tokens.getFirst()) + " could be a second port or a weight", 0);
    }
    return number(tokens.removeFirst(), "a weight");
  }

  private @Nullable String name() throws ParseException {
    if (!"name".equalsIgnoreCase(tokens.peekFirst())) {
      return null;
    }
    tokens.removeFirst();
    return validName(tokens.isEmpty() ? "" : tokens.removeFirst());
  }

  private static String validName(String name) throws ParseException {
    String fault = ObjectNames.validationError(name);
    if (fault != null) {
      throw new ParseException(quote(name) + ": " + fault, 0);
    }
    return name;
  }

  private boolean numberFollows() {
    return !tokens.isEmpty() && NUMBER.matcher(tokens.getFirst()).matches();
  }

  /**
   * Matches a token as an address (group 1) with an optional port (group 2). Returns null if the
   * token has another form.
   */
  private static @Nullable Matcher endpoint(String token) {
    for (Pattern form : List.of(IPV4, BRACKETS, IPV6)) {
      Matcher parts = form.matcher(token);
      if (parts.matches() && (form != BRACKETS || parts.group(1).contains(":"))) {
        return parts;
      }
    }
    return null;
  }

  private static InetAddress address(String text) throws ParseException {
    try {
      return InetAddress.ofLiteral(text);
    } catch (IllegalArgumentException _) {
      throw new ParseException(noAddress(text), 0);
    }
  }

  private static int port(String text) throws ParseException {
    String expected = "a port from 1 to 65535";
    int port = number(text, expected);
    if (port > 65535) {
      throw new ParseException(quote(text) + " is not " + expected, 0);
    }
    return port;
  }

  private static int number(String text, String expected) throws ParseException {
    Matcher number = NUMBER.matcher(text);
    if (!number.matches()) {
      boolean grouped = text.matches("\\d{1,3}[.,'\\p{Z}]\\d{3}");
      throw new ParseException(
          quote(text)
              + (grouped
                  ? " may have decimals or a thousands separator; write only digits"
                  : " is not " + expected),
          0);
    }
    return Integer.parseInt(number.group(1));
  }

  private static String noAddress(String token) {
    boolean name = token.matches("\\p{Alpha}[\\w-]*\\.[\\w.-]+(:\\d+)?");
    return quote(token)
        + " is not an IP address"
        + (name ? " (names are looked up by 'real_server dns')" : "");
  }

  /**
   * Quotes text from the file for a message. It shortens the text, and replaces control characters
   * that could affect a terminal.
   */
  static String quote(String text) {
    int maxLength = 80;
    String shown = text.length() > maxLength ? text.substring(0, maxLength) + "..." : text;
    return "'" + shown.replace('\t', ' ').replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?") + "'";
  }
}

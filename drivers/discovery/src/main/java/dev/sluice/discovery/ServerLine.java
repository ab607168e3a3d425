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
 * A line of a server file: {@code ADDRESS [PORT] [weight N] [name NAME]}, once or several times.
 * Pure.
 */
final class ServerLine {
  /** With the blanks of Unicode, and the byte order marks that joined files have inside. */
  private static final Pattern SEPARATORS = Pattern.compile("[\\s\\p{Z}\\u200b\\ufeff,;=\"']+");

  /**
   * A cell such as {@code #N/A} is a spreadsheet's error in the place of a port, and no comment.
   */
  private static final Pattern COMMENT = Pattern.compile("(?<![,;])#|#(?![A-Z])");

  private static final Pattern IPV4 = Pattern.compile("(\\d+(?:\\.\\d+){3})(?:/32|:(.*))?");
  private static final Pattern BRACKETS = Pattern.compile("\\[([\\p{XDigit}:.]+)](?::(.*))?");
  private static final Pattern IPV6 =
      Pattern.compile("(\\p{XDigit}*:\\p{XDigit}*:[\\p{XDigit}:.]*)(?:/128)?()");
  private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");
  private static final Set<String> ADDRESS_TITLES = Set.of("address", "ip", "host", "server");

  private final Deque<String> words = new ArrayDeque<>();

  ServerLine(String line) {
    String content = COMMENT.split(line, 2)[0];
    SEPARATORS.splitAsStream(content).filter(word -> !word.isEmpty()).forEach(words::add);
    if (!words.isEmpty() && words.getFirst().startsWith("!")) {
      words.clear(); // a comment, as in keepalived.conf
    }
  }

  /** How many of the columns address, port and weight it is the header of; 0: it is no header. */
  int columns() {
    List<String> titles = words.stream().map(word -> word.toLowerCase(Locale.ROOT)).toList();
    List<String> others = titles.stream().skip(1).toList();
    boolean known = others.equals(List.of("port")) || others.equals(List.of("port", "weight"));
    return known && ADDRESS_TITLES.contains(titles.getFirst()) ? titles.size() : 0;
  }

  /** Whether it begins as the line of a server does. */
  boolean beginsWithAddress() {
    return !words.isEmpty() && endpoint(words.getFirst()) != null;
  }

  /**
   * Its servers; uses the line up.
   *
   * @param weightColumn a header says that a number behind the port is the weight
   */
  List<FoundServer> servers(boolean weightColumn) throws ParseException {
    List<FoundServer> servers = new ArrayList<>();
    while (!words.isEmpty()) {
      String word = words.removeFirst();
      Matcher parts = endpoint(word);
      if (parts == null) {
        throw new ParseException(
            servers.isEmpty() ? noAddress(word) : quote(word) + " is unexpected there", 0);
      }
      InetAddress address = address(parts.group(1));
      String port = word.endsWith(":") && !word.endsWith("::") ? "" : null;
      if (parts.group(2) != null && !parts.group(2).isEmpty()) {
        port = parts.group(2);
      } else if (port == null && numberFollows()) {
        port = words.removeFirst();
      }
      int number = port == null ? 0 : port(port);
      String name = name();
      Integer weight = weight(weightColumn);
      servers.add(new FoundServer(address, number, weight, 0, name == null ? name() : name));
    }
    return servers;
  }

  private @Nullable Integer weight(boolean weightColumn) throws ParseException {
    if ("weight".equalsIgnoreCase(words.peekFirst())) {
      words.removeFirst();
      if (!numberFollows()) {
        throw new ParseException("a weight is a whole number from 0 to 999999999", 0);
      }
    } else if (!numberFollows()) {
      return null;
    } else if (!weightColumn) {
      throw new ParseException(quote(words.getFirst()) + " could be a second port or a weight", 0);
    }
    return Integer.valueOf(words.removeFirst());
  }

  private @Nullable String name() throws ParseException {
    if (!"name".equalsIgnoreCase(words.peekFirst())) {
      return null;
    }
    words.removeFirst();
    String name = words.isEmpty() ? "" : words.removeFirst();
    String fault = ObjectNames.fault(name);
    if (fault != null) {
      throw new ParseException(quote(name) + ": " + fault, 0);
    }
    return name;
  }

  private boolean numberFollows() {
    return !words.isEmpty() && NUMBER.matcher(words.getFirst()).matches();
  }

  /** Group 1 is the address, group 2 the port; null: the word has another form. */
  private static @Nullable Matcher endpoint(String word) {
    for (Pattern form : List.of(IPV4, BRACKETS, IPV6)) {
      Matcher parts = form.matcher(word);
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
    if (!NUMBER.matcher(text).matches() || Integer.parseInt(text) > 65535) {
      throw new ParseException(quote(text) + " is not a port from 1 to 65535", 0);
    }
    return Integer.parseInt(text);
  }

  private static String noAddress(String word) {
    boolean name = word.matches("\\p{Alpha}[\\w-]*\\.[\\w.-]+(:\\d+)?");
    return quote(word)
        + " is not an IP address"
        + (name ? " (names are looked up by 'real_server dns')" : "");
  }

  /** Text of the file for a message: short, and harmless to a terminal. */
  static String quote(String text) {
    int longest = 80;
    String shown = text.length() > longest ? text.substring(0, longest) + "..." : text;
    return "'" + shown.replace('\t', ' ').replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?") + "'";
  }
}

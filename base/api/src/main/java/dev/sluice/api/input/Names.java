package dev.sluice.api.input;

import dev.sluice.linux.Suggestion;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Messages about the names of fields, parameters and values that a client sent. */
public final class Names {
  private static final int MAX_QUOTED = 60;

  /** What people write instead; by spelling, {@code server} would be nearest to {@code service}. */
  private static final Map<String, String> SYNONYMS =
      Map.of(
          "server", "real",
          "real_server", "real",
          "realserver", "real",
          "backend", "real",
          "vip", "service",
          "virtual_server", "service",
          "action", "operation",
          "delete", "remove");

  private Names() {}

  /**
   * The error for an unknown name, with the nearest known one.
   *
   * @param kind such as {@code field}
   */
  public static String unknown(String kind, String name, List<String> known) {
    return "unknown "
        + kind
        + " "
        + quoted(name)
        + nearest(name, known).map(meant -> "; did you mean '" + meant + "'?").orElse(".")
        + (known.isEmpty() ? " There are none here" : " Valid: " + String.join(", ", known));
  }

  private static Optional<String> nearest(String name, List<String> known) {
    if (name.length() > MAX_QUOTED) {
      return Optional.empty();
    }
    String plain = name.toLowerCase(Locale.ROOT).replace('-', '_');
    String word = SYNONYMS.getOrDefault(plain, plain);
    return known.stream()
        .filter(word::equalsIgnoreCase)
        .findFirst()
        .or(() -> Suggestion.to(word, known))
        .or(() -> known.stream().filter(k -> word.length() > 1 && k.startsWith(word)).findFirst());
  }

  /** A client's text in quotes, shortened and without control characters. */
  public static String quoted(String text) {
    return "'" + oneLine(text, MAX_QUOTED) + "'";
  }

  /** At most so many characters of a client's text, with {@code ?} for control characters. */
  static String oneLine(String text, int maxLength) {
    var line = new StringBuilder();
    text.codePoints().limit(maxLength).forEach(c -> line.appendCodePoint(isControl(c) ? '?' : c));
    return line.length() < text.length() ? line + "..." : line.toString();
  }

  /** Whether a character can move the cursor, begin a line or change the direction of writing. */
  public static boolean isControl(int codePoint) {
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          true;
      default -> false;
    };
  }
}

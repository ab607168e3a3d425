package dev.sluice.config.text;

import dev.sluice.config.SecretKeywords;
import dev.sluice.config.model.script.Secrecy;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Hides secrets in the diagnostics of a faulty line: they go to logs, status pages and tickets. The
 * parser may not have understood the line, so it is searched for the keywords whose rows declare a
 * secret, and everything from the secret to the end of the line is hidden.
 */
final class SecretWords {
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\w-]+");

  /** Between a keyword and its value, also where that is a mistake. */
  private static final Pattern SEPARATOR = Pattern.compile("[\\s\\p{Z}\\p{Cf}=:]*");

  /** What a keyword may follow: a brace, a generator, a definition, a comment sign. */
  private static final String BEFORE_KEYWORD = "{})=#!";

  /** An API token of Hetzner or DigitalOcean, which is secret wherever it was pasted. */
  private static final Pattern TOKEN =
      Pattern.compile("(?=.*[a-z])(?=.*[A-Z])[A-Za-z0-9]{64}|do[a-z]_v1_[0-9a-f]{64}");

  private static final int TOKEN_LENGTH = 64;

  private SecretWords() {}

  /** Where the first secret of a line begins; the line's length if it has none. */
  static int start(String line) {
    int start = line.length();
    boolean keywordPlace = true;
    int previousEnd = 0;
    Matcher separator = SEPARATOR.matcher(line);
    for (Matcher word = WORD.matcher(line); word.find() && word.start() < start; ) {
      if (word.end() - word.start() >= TOKEN_LENGTH && TOKEN.matcher(word.group()).matches()) {
        start = word.start();
        break;
      }
      String gap = line.substring(previousEnd, word.start());
      previousEnd = word.end();
      keywordPlace |= gap.chars().anyMatch(c -> BEFORE_KEYWORD.indexOf(c) >= 0);
      if (gap.endsWith("@") || gap.endsWith("@^")) {
        continue;
      }
      Secrecy secrecy =
          gap.endsWith("/") || gap.endsWith(".")
              ? Secrecy.NONE
              : keywordPlace
                  ? SecretKeywords.ofMisspelt(word.group())
                  : SecretKeywords.of(word.group());
      keywordPlace = false;
      if (secrecy != Secrecy.NONE && separator.region(word.end(), line.length()).lookingAt()) {
        start = Math.min(start, separator.end() + secrecy.start(line.substring(separator.end())));
      }
    }
    return start < end(line) ? start : line.length();
  }

  /** The end of a line without the braces that close it. */
  static int end(String line) {
    int end = line.length();
    while (end > 0 && " \t{}".indexOf(line.charAt(end - 1)) >= 0) {
      end--;
    }
    return end;
  }

  /** The line with a star for each character of a secret, so that columns stay. */
  static String masked(String line) {
    var shown = new StringBuilder(line);
    for (int i = start(line), end = end(line); i < end; i++) {
      if (!Character.isWhitespace(shown.charAt(i))) {
        shown.setCharAt(i, '*');
      }
    }
    return shown.toString();
  }

  /**
   * The line of the file that a span, or a definition that it uses, stands in.
   *
   * @return null: the secret comes from a definition or a list, and cannot be located in the line
   */
  static @Nullable String excerpt(TextSpan at, Origin origin) {
    String written = origin.lineText();
    String masked = masked(written);
    String expanded = at.line().text();
    if (at.line().isVerbatim() || start(expanded) == expanded.length()) {
      return masked;
    }
    return masked.equals(written) || written.contains("~LST") || written.strip().startsWith("$")
        ? null
        : masked;
  }

  /** How many characters at the beginning of a span may be shown. */
  static int visibleLength(TextSpan at) {
    int length = at.to() - at.from();
    int visible = start(at.line().text()) - at.from();
    Origin origin = at.line().originAt(at.from());
    // A brace inside a secret makes a line of its own out of the rest.
    int written = start(origin.lineText());
    if (written < origin.lineText().length()) {
      visible = Math.min(visible, written - (origin.column() - 1));
    }
    return Math.clamp(visible, 0, Math.max(0, length));
  }

  /** A message that may quote the word of a span in single quotes, without the secret in it. */
  static String inMessage(TextSpan at, String message) {
    int visible = message.indexOf('\'') < 0 ? Integer.MAX_VALUE : visibleLength(at);
    if (visible >= at.to() - at.from()) {
      return message;
    }
    String line = at.line().text();
    String word = line.substring(at.from(), Math.min(at.to(), line.length()));
    String shown = word.substring(0, Math.min(visible, word.length())) + Secrecy.MASK;
    return message.replace("'" + word.replace("\"", "") + "'", "'" + shown.replace("\"", "") + "'");
  }
}

package dev.sluice.config.text;

import dev.sluice.config.SecretKeywords;
import dev.sluice.config.model.script.Secrecy;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Masks secrets in the source lines and messages of diagnostics, which end up in logs, status pages
 * and tickets. The parser may not have understood a faulty line, so the raw text is searched for
 * keywords that declare a secret. Everything from the secret to the end of the line is masked.
 */
final class SecretRedactor {
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\w-]+");

  /**
   * Matches the text between a keyword and its value, including mistaken separators such as {@code
   * =}.
   */
  private static final Pattern SEPARATOR = Pattern.compile("[\\s\\p{Z}\\p{Cf}=:]*");

  /**
   * The characters after which a keyword may begin: braces, the end of a generator's list, a
   * definition's equals sign, and comment signs.
   */
  private static final String BEFORE_KEYWORD = "{})=#!";

  /**
   * An API token of Hetzner or DigitalOceanReservedIpProvider, which is secret wherever it was
   * pasted.
   */
  private static final Pattern TOKEN =
      Pattern.compile("(?=.*[a-z])(?=.*[A-Z])[A-Za-z0-9]{64}|do[a-z]_v1_[0-9a-f]{64}");

  private static final int TOKEN_LENGTH = 64;

  private SecretRedactor() {}

  /** Returns the index of the first secret in a line, or the line's length if there is none. */
  static int secretStart(String line) {
    int start = line.length();
    boolean keywordExpected = true;
    int previousEnd = 0;
    Matcher separator = SEPARATOR.matcher(line);
    for (Matcher word = WORD.matcher(line); word.find() && word.start() < start; ) {
      if (word.end() - word.start() >= TOKEN_LENGTH && TOKEN.matcher(word.group()).matches()) {
        start = word.start();
        break;
      }
      String gap = line.substring(previousEnd, word.start());
      previousEnd = word.end();
      keywordExpected |= gap.chars().anyMatch(c -> BEFORE_KEYWORD.indexOf(c) >= 0);
      if (gap.endsWith("@") || gap.endsWith("@^")) {
        continue;
      }
      Secrecy secrecy =
          gap.endsWith("/") || gap.endsWith(".")
              ? Secrecy.NONE
              : keywordExpected
                  ? SecretKeywords.ofMisspelled(word.group())
                  : SecretKeywords.of(word.group());
      keywordExpected = false;
      if (secrecy != Secrecy.NONE && separator.region(word.end(), line.length()).lookingAt()) {
        start =
            Math.min(start, separator.end() + secrecy.secretStart(line.substring(separator.end())));
      }
    }
    return start < contentEnd(line) ? start : line.length();
  }

  /** Returns the length of a line without its trailing braces and whitespace. */
  static int contentEnd(String line) {
    int end = line.length();
    while (end > 0 && " \t{}".indexOf(line.charAt(end - 1)) >= 0) {
      end--;
    }
    return end;
  }

  /** Replaces each character of a secret with an asterisk, so that columns are preserved. */
  static String masked(String line) {
    var shown = new StringBuilder(line);
    for (int i = secretStart(line), end = contentEnd(line); i < end; i++) {
      if (!Character.isWhitespace(shown.charAt(i))) {
        shown.setCharAt(i, '*');
      }
    }
    return shown.toString();
  }

  /**
   * Returns the masked source line of a span, or of a variable definition that the span uses.
   *
   * @return null if the secret comes from a variable or a generator's list, so that it cannot be
   *     located in the line
   */
  static @Nullable String excerpt(TextSpan at, TextOrigin origin) {
    String written = origin.lineText();
    String masked = masked(written);
    String expanded = at.line().text();
    if (at.line().isVerbatim() || secretStart(expanded) == expanded.length()) {
      return masked;
    }
    return masked.equals(written) || written.contains("~LST") || written.strip().startsWith("$")
        ? null
        : masked;
  }

  /** How many characters at the beginning of a span may be shown. */
  static int visibleLength(TextSpan at) {
    int length = at.to() - at.from();
    int visible = secretStart(at.line().text()) - at.from();
    TextOrigin origin = at.line().originAt(at.from());
    // A brace inside a secret splits the line and separates the rest from its keyword, so check the
    // original line too.
    int written = secretStart(origin.lineText());
    if (written < origin.lineText().length()) {
      visible = Math.min(visible, written - (origin.column() - 1));
    }
    return Math.clamp(visible, 0, Math.max(0, length));
  }

  /** Masks the secret in a message that quotes the span's token in single quotes. */
  static String inMessage(TextSpan at, String message) {
    String line = at.line().text();
    String word =
        line.substring(Math.min(at.from(), line.length()), Math.min(at.to(), line.length()));
    // Looking for a secret is slow, and most messages do not quote the word.
    int visible =
        message.contains("'" + word.replace("\"", "") + "'")
            ? visibleLength(at)
            : Integer.MAX_VALUE;
    if (visible >= at.to() - at.from()) {
      return message;
    }
    String shown = word.substring(0, Math.min(visible, word.length())) + Secrecy.MASK;
    return message.replace("'" + word.replace("\"", "") + "'", "'" + shown.replace("\"", "") + "'");
  }
}

package dev.sluice.config.model.script;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The part of a keyword's value that no output may show (docs/concepts/security.md#masked-values).
 */
public enum Secrecy {
  /** Nothing is secret. */
  NONE("", "(?!)"),
  /** The whole value is secret, as with a password or a request body. */
  VALUE("value", ""),
  /**
   * The text after the colon of {@code NAME: VALUE} is secret, or the whole value if the header is
   * malformed.
   */
  HEADER_VALUE("value of the header", "(?:\"?[\\w-]+:\\s*)?"),
  /** The text after the question mark of a URL is secret. */
  QUERY("query", "[^?]*\\?"),
  /**
   * The text after the program is secret. If the command begins with a shell's {@code NAME=value},
   * that value is secret too.
   */
  ARGUMENTS("arguments", "[^\\s=]*[\\s=]\\s*"),
  /**
   * Anything but an absolute path, because the user may have written the secret itself instead of
   * the name of its file.
   */
  NOT_A_PATH("anything but a path", "(?:\"?/\\S*\\s*)?"),
  /**
   * The whole URL is secret if it has a user or a query. The same holds if it has a colon that
   * belongs to no scheme, port or IPv6 address, because a {@code #} in a password begins a comment
   * and cuts off the rest of the URL.
   */
  URL_WITH_CREDENTIALS(
      "a URL with user or query", "(?=.*(?:[@?]|:(?!//|\\d{1,5}(?![^/\\s\"])|[\\p{XDigit}:.]*])))"),
  /** The text after the ID in {@code ID MATERIAL} is secret. */
  KEY_MATERIAL("key material", "(?:\\d{1,3}\\s+)?");

  /** What is shown in place of a secret. */
  public static final String MASK = "***";

  private final String part;

  /**
   * Matches the beginning of a value that may be shown. If it does not match, nothing is secret.
   */
  private final Pattern visible;

  Secrecy(String part, String visible) {
    this.part = part;
    this.visible = Pattern.compile(visible);
  }

  /** Returns the manual's name for the secret part. */
  public String part() {
    return part;
  }

  /**
   * Returns the index at which the secret begins, or the value's length if there is none. The
   * secret extends to the end of the value.
   */
  public int secretStart(String value) {
    Matcher before = visible.matcher(value);
    return before.lookingAt() ? before.end() : value.length();
  }

  /** Returns the value with its secret part masked, such as {@code /health?***}. */
  public String mask(String value) {
    int start = secretStart(value);
    return start == value.length() ? value : value.substring(0, start) + MASK;
  }
}

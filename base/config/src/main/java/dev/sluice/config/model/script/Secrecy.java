package dev.sluice.config.model.script;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The part of a keyword's value that no output may show (docs/concepts/security.md#masked-values).
 */
public enum Secrecy {
  /** Nothing is secret. */
  NONE("", "(?!)"),
  /** All of it: a password, the body of a request. */
  VALUE("value", ""),
  /** What follows the colon of {@code NAME: VALUE}; all of a malformed header. */
  HEADER_VALUE("value of the header", "(?:\"?[\\w-]+:\\s*)?"),
  /** What follows the question mark of a URL. */
  QUERY("query", "[^?]*\\?"),
  /** What follows the program. A shell's {@code NAME=value} in its place is hidden, too. */
  ARGUMENTS("arguments", "[^\\s=]*[\\s=]\\s*"),
  /** What is not an absolute path: it may be what belongs into the file. */
  NOT_A_PATH("anything but a path", "(?:\"?/\\S*\\s*)?"),
  /**
   * All of a URL that has a user or a query. A colon that belongs to no scheme, port or IPv6
   * address counts too: a {@code #} in the password cuts the rest of the line off.
   */
  URL_WITH_CREDENTIALS(
      "a URL with user or query", "(?=.*(?:[@?]|:(?!//|\\d{1,5}(?![^/\\s\"])|[\\p{XDigit}:.]*])))"),
  /** What follows the ID of {@code ID MATERIAL}. */
  KEY_MATERIAL("key material", "(?:\\d{1,3}\\s+)?");

  /** What is shown in place of a secret. */
  public static final String MASK = "***";

  private final String part;
  private final Pattern visible;

  Secrecy(String part, String visible) {
    this.part = part;
    this.visible = Pattern.compile(visible);
  }

  /** The secret part, as the manual names it. */
  public String part() {
    return part;
  }

  /** Where the secret begins; it runs to the end. The value's length if it has none. */
  public int start(String value) {
    Matcher before = visible.matcher(value);
    return before.lookingAt() ? before.end() : value.length();
  }

  /** The value as outputs show it: {@code /health?***}. */
  public String mask(String value) {
    int start = start(value);
    return start == value.length() ? value : value.substring(0, start) + MASK;
  }
}

package dev.sluice.config.text;

/**
 * A range of characters in a configuration line, at which a diagnostic can point. {@code from} is
 * inclusive, and {@code to} is exclusive.
 */
public record TextSpan(TracedText line, int from, int to) {
  /** All of a line. */
  public static TextSpan all(TracedText line) {
    return new TextSpan(line, 0, line.length());
  }

  /**
   * Returns a copy that needs less memory but is slower to read, for callers that keep very many
   * spans.
   */
  public TextSpan compact() {
    return new TextSpan(line.compact(), from, to);
  }
}

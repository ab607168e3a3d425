package dev.sluice.config.text;

/**
 * One token of a configuration line, such as a keyword or an argument, as produced by the {@link
 * Tokenizer}.
 *
 * @param text the token without its quotes, and with escapes resolved
 * @param from the start index in the line, including any quote
 * @param to the exclusive end index
 */
public record ConfigToken(String text, TracedText line, int from, int to, boolean quoted) {
  /** Returns the token's span, for diagnostics. */
  public TextSpan at() {
    return new TextSpan(line, from, to);
  }

  @Override
  public String toString() {
    return text;
  }
}

package dev.sluice.config.text;

/** A stretch of a traced line: what a message points at. */
public record TextSpan(TracedText line, int from, int to) {
  /** All of a line. */
  public static TextSpan all(TracedText line) {
    return new TextSpan(line, 0, line.length());
  }

  /** This stretch in less memory, slower to read: for places that keep very many. */
  public TextSpan kept() {
    return new TextSpan(line.kept(), from, to);
  }
}

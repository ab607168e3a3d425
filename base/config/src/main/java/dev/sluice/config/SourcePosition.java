package dev.sluice.config;

/**
 * A location in a configuration file.
 *
 * @param line the line number, starting at 1
 * @param column the column in characters, starting at 1
 * @param length the length of the offending text, at least 1
 */
public record SourcePosition(String file, int line, int column, int length) {
  @Override
  public String toString() {
    return file + ":" + line + ":" + column;
  }
}

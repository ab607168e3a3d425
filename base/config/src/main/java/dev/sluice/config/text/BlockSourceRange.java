package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * The source text of a block's body, kept so that a reload can recognize an unchanged block by
 * comparing characters. It exists only for blocks without variables, conditions, generators or
 * includes, whose meaning does not depend on their location.
 *
 * @param characters the text of the whole file
 * @param from the offset after the line with the opening brace
 * @param brace the offset of the line with the closing brace
 * @param to the offset after that line
 * @param lines the number of lines between the two braces
 */
public record BlockSourceRange(String characters, int from, int brace, int to, int lines) {

  /**
   * A location between two lines of a file.
   *
   * @param offset the start of the next line
   * @param line the number of the previous line
   * @param interpreted how many lines with a variable, condition, generator or include the reader
   *     has processed so far
   */
  public record Location(SourceFileCursor source, int offset, int line, long interpreted) {}

  /**
   * Returns the range of a block that has just been closed.
   *
   * @param begin the location after the opening brace
   * @param end the location after the closing brace, or null if that is in the middle of a line
   * @return null if the block cannot be cached, because one of its lines is expanded or the closing
   *     brace shares its line
   */
  public static @Nullable BlockSourceRange between(Location begin, @Nullable Location end) {
    if (end == null
        || !end.source().equals(begin.source())
        || end.interpreted() != begin.interpreted()
        || end.line() <= begin.line()) {
      return null;
    }
    SourceFileCursor source = end.source();
    int brace = source.lineStart();
    return source.lineAt(brace).strip().equals("}")
            && source.characters().charAt(end.offset() - 1) == '\n'
        ? new BlockSourceRange(
            source.characters(), begin.offset(), brace, end.offset(), end.line() - 1 - begin.line())
        : null;
  }

  /**
   * Skips to the closing brace if the text at this location equals this block's text. Otherwise
   * returns false and consumes nothing.
   */
  public boolean skipIfEqual(Location here) {
    if (!here.source().characters().regionMatches(here.offset(), characters, from, to - from)) {
      return false;
    }
    here.source().skip(brace - from, lines);
    return true;
  }

  /**
   * Returns this range moved to the location in another text at which the same lines were found.
   */
  public BlockSourceRange at(Location begin) {
    int by = begin.offset() - from;
    return new BlockSourceRange(
        begin.source().characters(), begin.offset(), brace + by, to + by, lines);
  }
}

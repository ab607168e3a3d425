package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * The lines of a block whose meaning does not depend on the place. Where equal lines stand again,
 * it is enough to compare them.
 *
 * @param characters the file they stand in
 * @param from behind the line of the opening brace
 * @param brace where the line of the closing brace begins
 * @param to behind that line
 * @param lines between the two braces
 */
public record BlockLines(String characters, int from, int brace, int to, int lines) {

  /**
   * A place between two lines of a file.
   *
   * @param offset where the next line begins
   * @param line the number of the one before
   * @param interpreted how many lines the reader had met that stand for others
   */
  public record Place(SourceText source, int offset, int line, long interpreted) {}

  /**
   * The lines of a block that has just been closed.
   *
   * @param begin behind its opening brace
   * @param end behind its closing brace; null: it is in the middle of a line
   * @return null where other text would not mean the same: a line of it stands for other lines, or
   *     the closing brace shares its line
   */
  public static @Nullable BlockLines between(Place begin, @Nullable Place end) {
    if (end == null
        || !end.source().equals(begin.source())
        || end.interpreted() != begin.interpreted()
        || end.line() <= begin.line()) {
      return null;
    }
    SourceText source = end.source();
    int brace = source.lineStart();
    return source.lineAt(brace).strip().equals("}")
            && source.characters().charAt(end.offset() - 1) == '\n'
        ? new BlockLines(
            source.characters(), begin.offset(), brace, end.offset(), end.line() - 1 - begin.line())
        : null;
  }

  /** Passes over equal lines up to the closing brace; false: other lines stand there. */
  public boolean passOver(Place here) {
    if (!here.source().characters().regionMatches(here.offset(), characters, from, to - from)) {
      return false;
    }
    here.source().pass(brace - from, lines);
    return true;
  }

  /** Equal lines at a place in another text. */
  public BlockLines at(Place begin) {
    int by = begin.offset() - from;
    return new BlockLines(begin.source().characters(), begin.offset(), brace + by, to + by, lines);
  }
}

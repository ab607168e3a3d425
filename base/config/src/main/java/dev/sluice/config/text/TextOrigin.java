package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * The source location of a run of characters in a {@link TracedText}.
 *
 * @param lineText the whole line as written in the file
 * @param line the line number, from 1
 * @param column the column of the run's first character, from 1
 * @param length 0 if the run is copied verbatim, so that its n-th character is at column + n;
 *     otherwise the length of the reference, such as {@code ${NAME}}, that the run replaced, and
 *     the whole run maps to this column
 * @param definition the origin of the variable's value if the run replaced a reference; null if the
 *     run is verbatim or computed
 */
public record TextOrigin(
    SourceFileCursor source,
    String lineText,
    int line,
    int column,
    int length,
    @Nullable TextOrigin definition) {

  TextOrigin advanced(int by) {
    if (by == 0) {
      return this;
    }
    if (length == 0) {
      return new TextOrigin(source, lineText, line, column + by, 0, null);
    }
    return definition == null
        ? this
        : new TextOrigin(source, lineText, line, column, length, definition.advanced(by));
  }
}

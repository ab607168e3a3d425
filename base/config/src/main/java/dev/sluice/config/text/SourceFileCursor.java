package dev.sluice.config.text;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The text of one configuration file, with a cursor that the {@link ConfigPreprocessor} advances
 * line by line. It also knows which file included it. Only the parsing thread moves the cursor.
 */
public final class SourceFileCursor {
  private final String name;
  private final String text;
  private final @Nullable Path directory;
  private final @Nullable Path real;
  private final @Nullable SourceFileCursor includer;
  private final @Nullable TextOrigin includedFrom;
  private final StringPool pool;
  private int next;
  private int line;
  private int lineStart;
  private int lineEnd;
  private int previousEnd;
  private int currentEnd;

  /** What {@link ReadBudget} has charged to this file. */
  long heapBytes;

  /**
   * Creates a cursor before the first line.
   *
   * @param name the file name to show in diagnostics
   * @param directory the base of relative includes, or null for the working directory
   * @param real the file's path with symbolic links resolved, or null if the text is not from a
   *     file
   * @param includer the file that includes this one, or null for the main file
   * @param includedFrom the location of the include, which may be in a variable that another file
   *     defines
   * @param pool the string pool that all files of the parse share
   */
  SourceFileCursor(
      String name,
      String text,
      @Nullable Path directory,
      @Nullable Path real,
      @Nullable SourceFileCursor includer,
      @Nullable TextOrigin includedFrom,
      StringPool pool) {
    this.name = name;
    this.text = text;
    this.directory = directory;
    this.real = real;
    this.includer = includer;
    this.includedFrom = includedFrom;
    this.pool = pool;
  }

  public String name() {
    return name;
  }

  public @Nullable Path directory() {
    return directory;
  }

  public @Nullable TextOrigin includedFrom() {
    return includedFrom;
  }

  /** Returns the include depth, which is 1 for the main file. */
  int depth() {
    return includer == null ? 1 : includer.depth() + 1;
  }

  /** Returns whether a resolved path is this file or one of the files that include it. */
  boolean isInside(Path file) {
    return file.equals(real) || (includer != null && includer.isInside(file));
  }

  /** The number of the line that {@link #advance} went to, from 1. */
  public int lineNumber() {
    return line;
  }

  /** Moves to the next line. Returns false at the end of the text. */
  boolean advance() {
    if (next >= text.length()) {
      return false;
    }
    int end = text.indexOf('\n', next);
    int stop = end < 0 ? text.length() : end;
    lineStart = next;
    next = end < 0 ? text.length() : end + 1;
    while (stop > lineStart && text.charAt(stop - 1) == '\r') {
      stop--;
    }
    lineEnd = stop;
    previousEnd = currentEnd;
    currentEnd = next;
    line++;
    return true;
  }

  /** Skips whole lines after the current one. */
  void skip(int characters, int lines) {
    next += characters;
    line += lines;
  }

  /** Returns the offset of the next line. */
  int nextLine() {
    return next;
  }

  /** The end of the line that was read before the current one; {@link #skip} leaves a gap. */
  int previousEnd() {
    return previousEnd;
  }

  StringPool pool() {
    return pool;
  }

  /** Returns the text of the whole file. */
  String characters() {
    return text;
  }

  /** The start of the line that {@link #advance} went to. */
  int lineStart() {
    return lineStart;
  }

  /** Returns the exclusive end offset of the current line, without its line terminator. */
  int lineEnd() {
    return lineEnd;
  }

  /**
   * Returns the line that begins at an offset, without its terminator, for the excerpt in a
   * diagnostic.
   */
  String lineAt(int start) {
    int end = text.indexOf('\n', start);
    int stop = end < 0 ? text.length() : end;
    while (stop > start && text.charAt(stop - 1) == '\r') {
      stop--;
    }
    return text.substring(start, stop);
  }
}

package dev.sluice.config.text;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** One file being read, cut into lines on demand. */
public final class SourceText {
  private final String name;
  private final String text;
  private final @Nullable Path directory;
  private final @Nullable Path real;
  private final @Nullable SourceText includer;
  private final @Nullable Origin includedFrom;
  private final StringPool pool;
  private int next;
  private int line;
  private int lineStart;
  private int lineEnd;
  private int previousEnd;
  private int currentEnd;

  /**
   * @param name what diagnostics call it
   * @param directory where its relative includes are looked up; null: the working directory
   * @param real the file without links; null: a text that is no file
   * @param includer the file whose include this one is read for; null for the first file
   * @param includedFrom where that include was written, which may be a definition in another file
   * @param pool of the load: all files share it
   */
  SourceText(
      String name,
      String text,
      @Nullable Path directory,
      @Nullable Path real,
      @Nullable SourceText includer,
      @Nullable Origin includedFrom,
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

  public @Nullable Origin includedFrom() {
    return includedFrom;
  }

  /** How many files are open while this one is read: itself, its includer, and so on. */
  int depth() {
    return includer == null ? 1 : includer.depth() + 1;
  }

  /** Whether a file, without links, is this one or includes it. */
  boolean isInside(Path file) {
    return file.equals(real) || (includer != null && includer.isInside(file));
  }

  /** The number of the line that {@link #advance} went to, from 1. */
  public int lineNumber() {
    return line;
  }

  /** Goes to the next line; false behind the last. */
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

  /** Passes over whole lines behind the one that it is at. */
  void pass(int characters, int lines) {
    next += characters;
    line += lines;
  }

  /** Where the line begins that {@link #advance} goes to next. */
  int nextLine() {
    return next;
  }

  /** The end of the line that was read before the current one; {@link #pass} leaves a gap. */
  int previousEnd() {
    return previousEnd;
  }

  StringPool pool() {
    return pool;
  }

  /** All characters of the file; a line is a stretch of them. */
  String characters() {
    return text;
  }

  /** The start of the line that {@link #advance} went to. */
  int lineStart() {
    return lineStart;
  }

  /** One behind the last character of that line, its end not counted. */
  int lineEnd() {
    return lineEnd;
  }

  /** The line that begins at an offset, without its end; for the excerpt under a message. */
  String lineAt(int start) {
    int end = text.indexOf('\n', start);
    int stop = end < 0 ? text.length() : end;
    while (stop > start && text.charAt(stop - 1) == '\r') {
      stop--;
    }
    return text.substring(start, stop);
  }
}

package dev.sluice.config.text;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable string that can map each of its characters back to a file, line and column, so that
 * diagnostics point at the source even after variable expansion.
 *
 * <p>Nearly always the text is one verbatim part of a line, and three numbers locate it. After an
 * expansion it consists of several runs, each with its own {@link TextOrigin}.
 */
public final class TracedText {
  /**
   * The characters, or null in a copy made by {@link #compact}, which reads them from the source.
   */
  private final @Nullable String text;

  private final int length;

  /**
   * The source file if the text is a single verbatim run, or null if {@link #runs} describes it.
   */
  private final @Nullable SourceFileCursor source;

  private final int lineStart;
  private final int line;
  private final int column;
  private final Runs runs;

  /** The start index of each run in the text, and the origin of each run. */
  private static final class Runs {
    /** The placeholder for a single run, which the text's own fields locate. */
    static final Runs ONE = new Runs(new int[] {0}, new TextOrigin[0]);

    final int[] starts;
    final TextOrigin[] origins;

    Runs(int[] starts, TextOrigin[] origins) {
      this.starts = starts;
      this.origins = origins;
    }

    int at(int index) {
      int run = starts.length - 1;
      while (run > 0 && starts[run] > index) {
        run--;
      }
      return run;
    }
  }

  private TracedText(
      @Nullable String text,
      int length,
      SourceFileCursor source,
      int lineStart,
      int line,
      int column) {
    this.text = text;
    this.length = length;
    this.source = source;
    this.lineStart = lineStart;
    this.line = line;
    this.column = column;
    this.runs = Runs.ONE;
  }

  private TracedText(String text, int[] starts, TextOrigin[] origins) {
    this.text = text;
    this.length = text.length();
    this.source = null;
    this.lineStart = 0;
    this.line = 0;
    this.column = 0;
    this.runs = new Runs(starts, origins);
  }

  /** Returns a text that consists of one run with this origin. */
  static TracedText literal(String text, TextOrigin origin) {
    return new TracedText(text, new int[] {0}, new TextOrigin[] {origin});
  }

  /**
   * Returns a verbatim part of the source's current line.
   *
   * @param from the zero-based index of the part in the line
   */
  static TracedText inLine(String text, SourceFileCursor source, int from) {
    return new TracedText(
        text, text.length(), source, source.lineStart(), source.lineNumber(), from + 1);
  }

  /**
   * Returns a copy that drops its characters and reads them from the source when needed. This saves
   * memory for callers that keep a hundred thousand lines until the end of the file.
   */
  public TracedText compact() {
    return source == null ? this : new TracedText(null, length, source, lineStart, line, column);
  }

  public String text() {
    if (text == null && source != null) {
      int from = lineStart + column - 1;
      return source.characters().substring(from, from + length);
    }
    return text == null ? "" : text;
  }

  public int length() {
    return length;
  }

  public boolean isEmpty() {
    return length == 0;
  }

  char charAt(int i) {
    return text().charAt(i);
  }

  /** Returns the origin of a character. An index past the end belongs to the last run. */
  public TextOrigin originAt(int index) {
    if (source != null) {
      return new TextOrigin(source, source.lineAt(lineStart), line, column + index, 0, null);
    }
    int run = runs.at(index);
    return runs.origins[run].advanced(index - runs.starts[run]);
  }

  /** Returns whether the text is copied from a file without any expansion. */
  boolean isVerbatim() {
    return source != null;
  }

  /** The line of the file that a character stands in, from 1. */
  public int lineOf(int index) {
    return source != null ? line : runs.origins[runs.at(index)].line();
  }

  TracedText substring(int from, int to) {
    if (from == 0 && to == length) {
      return this;
    }
    if (source != null) {
      return new TracedText(cut(from, to), to - from, source, lineStart, line, column + from);
    }
    int first = runs.at(from);
    int last = to > from ? runs.at(to - 1) : first;
    int[] newStarts = new int[last - first + 1];
    TextOrigin[] newOrigins = new TextOrigin[newStarts.length];
    for (int i = first; i <= last; i++) {
      newStarts[i - first] = Math.max(0, runs.starts[i] - from);
      newOrigins[i - first] =
          i == first ? runs.origins[i].advanced(from - runs.starts[i]) : runs.origins[i];
    }
    return new TracedText(cut(from, to), newStarts, newOrigins);
  }

  /** Returns a substring as a plain string. Short strings are deduplicated through the pool. */
  String cut(int from, int to) {
    return source != null ? source.pool().text(text(), from, to) : text().substring(from, to);
  }

  TracedText substring(int from) {
    return substring(from, length);
  }

  TracedText strip() {
    return stripped(0, length);
  }

  /** Returns a substring without its surrounding whitespace. */
  TracedText stripped(int first, int end) {
    String characters = text();
    int from = first;
    int to = end;
    while (from < to && isBlank(characters.charAt(from))) {
      from++;
    }
    while (to > from && isBlank(characters.charAt(to - 1))) {
      to--;
    }
    return substring(from, to);
  }

  /** Returns this text followed by a backslash, which continues a definition. */
  TracedText withBackslash() {
    TextOrigin end = originAt(length);
    return new Builder().append(this).append(literal("\\", end)).build(end);
  }

  static boolean isBlank(char c) {
    return c == ' ' || c == '\t' || c == '\f' || c == '\u000b';
  }

  @Override
  public String toString() {
    return text();
  }

  /** Concatenates texts while keeping the origin of each run. */
  static final class Builder {
    private final StringBuilder text = new StringBuilder();
    private final List<TextOrigin> origins = new ArrayList<>();
    private int[] starts = new int[8];

    int length() {
      return text.length();
    }

    Builder append(TracedText part) {
      if (part.isEmpty()) {
        return this;
      }
      if (part.source != null) {
        run(part.originAt(0), text.length());
      } else {
        for (int i = 0; i < part.runs.starts.length; i++) {
          run(part.runs.origins[i], text.length() + part.runs.starts[i]);
        }
      }
      text.append(part.text());
      return this;
    }

    /**
     * Appends a variable's value. Its characters map to the place where the variable is used, and
     * also remember their definition.
     */
    Builder append(TracedText value, TextOrigin use) {
      if (value.isEmpty()) {
        return this;
      }
      Runs runs = value.runs;
      for (int i = 0; i < runs.starts.length; i++) {
        TextOrigin inner = value.source != null ? value.originAt(0) : runs.origins[i];
        TextOrigin definition = inner.definition() != null ? inner.definition() : inner;
        run(
            new TextOrigin(
                use.source(), use.lineText(), use.line(), use.column(), use.length(), definition),
            text.length() + runs.starts[i]);
      }
      text.append(value.text());
      return this;
    }

    private void run(TextOrigin origin, int start) {
      if (origins.size() == starts.length) {
        starts = java.util.Arrays.copyOf(starts, starts.length * 2);
      }
      starts[origins.size()] = start;
      origins.add(origin);
    }

    TracedText build(TextOrigin whenEmpty) {
      if (origins.isEmpty()) {
        return literal("", whenEmpty);
      }
      return new TracedText(
          text.toString(),
          java.util.Arrays.copyOf(starts, origins.size()),
          origins.toArray(new TextOrigin[0]));
    }
  }
}

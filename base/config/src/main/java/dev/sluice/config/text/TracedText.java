package dev.sluice.config.text;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A text whose every character knows where it was written. Nearly always one run that stands in a
 * file as it is; then its place is three numbers. Several runs after an expansion.
 */
public final class TracedText {
  /** Null: {@link #kept}. */
  private final @Nullable String text;

  private final int length;

  /** The file of the only run; null: the runs below. */
  private final @Nullable SourceText source;

  private final int lineStart;
  private final int line;
  private final int column;
  private final Runs runs;

  /** Where each run begins in the text, and in a file. */
  private static final class Runs {
    /** One, which the text's own numbers place. */
    static final Runs ONE = new Runs(new int[] {0}, new Origin[0]);

    final int[] starts;
    final Origin[] origins;

    Runs(int[] starts, Origin[] origins) {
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
      @Nullable String text, int length, SourceText source, int lineStart, int line, int column) {
    this.text = text;
    this.length = length;
    this.source = source;
    this.lineStart = lineStart;
    this.line = line;
    this.column = column;
    this.runs = Runs.ONE;
  }

  private TracedText(String text, int[] starts, Origin[] origins) {
    this.text = text;
    this.length = text.length();
    this.source = null;
    this.lineStart = 0;
    this.line = 0;
    this.column = 0;
    this.runs = new Runs(starts, origins);
  }

  /** A text of one origin. */
  static TracedText literal(String text, Origin origin) {
    return new TracedText(text, new int[] {0}, new Origin[] {origin});
  }

  /**
   * A part of the line that the source is at, as it stands there.
   *
   * @param from index in the line, from 0
   */
  static TracedText inLine(String text, SourceText source, int from) {
    return new TracedText(
        text, text.length(), source, source.lineStart(), source.lineNumber(), from + 1);
  }

  /**
   * This text without its characters, which are taken out of the file again when they are needed:
   * for places that keep a hundred thousand until the end of the file.
   */
  public TracedText kept() {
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

  /** The origin of a character; of the last run for the place behind the end. */
  public Origin originAt(int index) {
    if (source != null) {
      return new Origin(source, source.lineAt(lineStart), line, column + index, 0, null);
    }
    int run = runs.at(index);
    return runs.origins[run].advanced(index - runs.starts[run]);
  }

  /** Whether it stands in a file as it is, without any expansion. */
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
    Origin[] newOrigins = new Origin[newStarts.length];
    for (int i = first; i <= last; i++) {
      newStarts[i - first] = Math.max(0, runs.starts[i] - from);
      newOrigins[i - first] =
          i == first ? runs.origins[i].advanced(from - runs.starts[i]) : runs.origins[i];
    }
    return new TracedText(cut(from, to), newStarts, newOrigins);
  }

  /** The characters of a part; equal short ones are mostly the same object. */
  String cut(int from, int to) {
    return source != null ? source.pool().text(text(), from, to) : text().substring(from, to);
  }

  TracedText substring(int from) {
    return substring(from, length);
  }

  TracedText strip() {
    return stripped(0, length);
  }

  /** A part, the blanks around it taken off. */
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

  static boolean isBlank(char c) {
    return c == ' ' || c == '\t' || c == '\f' || c == '\u000b';
  }

  @Override
  public String toString() {
    return text();
  }

  /** Puts runs together. */
  static final class Builder {
    private final StringBuilder text = new StringBuilder();
    private final List<Origin> origins = new ArrayList<>();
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

    /** The characters of a definition, at the place where its name stood. */
    Builder append(TracedText value, Origin use) {
      if (value.isEmpty()) {
        return this;
      }
      Runs runs = value.runs;
      for (int i = 0; i < runs.starts.length; i++) {
        Origin inner = value.source != null ? value.originAt(0) : runs.origins[i];
        Origin definition = inner.definition() != null ? inner.definition() : inner;
        run(
            new Origin(
                use.source(), use.lineText(), use.line(), use.column(), use.length(), definition),
            text.length() + runs.starts[i]);
      }
      text.append(value.text());
      return this;
    }

    private void run(Origin origin, int start) {
      if (origins.size() == starts.length) {
        starts = java.util.Arrays.copyOf(starts, starts.length * 2);
      }
      starts[origins.size()] = start;
      origins.add(origin);
    }

    TracedText build(Origin whenEmpty) {
      if (origins.isEmpty()) {
        return literal("", whenEmpty);
      }
      return new TracedText(
          text.toString(),
          java.util.Arrays.copyOf(starts, origins.size()),
          origins.toArray(new Origin[0]));
    }
  }
}

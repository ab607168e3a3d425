package dev.sluice.cli.top;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A line of the screen.
 *
 * @param selected the user's keys are about it
 */
record Line(List<Span> spans, boolean selected) {
  /** Blanks between two parts of a line. */
  private static final int GAP = 2;

  Line {
    spans = List.copyOf(spans);
  }

  /** How a part of a line stands out; without colours the words say the same. */
  enum Style {
    PLAIN,
    TITLE,
    GOOD,
    WARNING,
    BAD
  }

  /** A part of a line in one style. Whatever text it is made of, a terminal can show it. */
  record Span(String text, Style style) {
    Span {
      text = PlainText.of(text);
    }

    static Span of(String text) {
      return new Span(text, Style.PLAIN);
    }
  }

  static final Line EMPTY = new Line(List.of(), false);

  /** A line of one style, cut short where it is too long. */
  static Line of(String text, Style style, int columns) {
    return new Line(List.of(new Span(PlainText.cut(text, columns), style)), false);
  }

  /** The parts that fit into a line, in this order; one that does not fit is left out whole. */
  static Line ofParts(List<Span> parts, int columns) {
    var spans = new ArrayList<Span>();
    int used = 0;
    for (Span part : parts) {
      int gap = spans.isEmpty() ? 0 : GAP;
      if (!part.text().isEmpty() && used + gap + part.text().length() <= columns) {
        if (gap > 0) {
          spans.add(Span.of(" ".repeat(gap)));
        }
        spans.add(part);
        used += gap + part.text().length();
      }
    }
    return new Line(spans, false);
  }

  /** Without what would not fit into a very narrow window. */
  Line within(int columns) {
    int room = columns;
    var kept = new ArrayList<Span>();
    for (Span span : spans) {
      String text = span.text().substring(0, Math.min(room, span.text().length()));
      kept.add(new Span(text, span.style()));
      room -= text.length();
    }
    return new Line(kept, selected);
  }

  /** The characters alone. */
  String text() {
    return spans.stream().map(Span::text).collect(Collectors.joining());
  }
}

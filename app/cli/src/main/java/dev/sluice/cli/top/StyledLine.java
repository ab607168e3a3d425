package dev.sluice.cli.top;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * One line of the screen of {@code sluice top}, as a list of styled spans. {@link
 * TopScreenRenderer} builds the lines, and {@link FullScreenTerminal} sends them to the terminal.
 *
 * @param selected whether this is the selected row, which is shown inverted
 */
record StyledLine(List<Span> spans, boolean selected) {
  /** The number of spaces between two parts of a line. */
  private static final int GAP = 2;

  StyledLine {
    spans = List.copyOf(spans);
  }

  /** The emphasis of a span. The text must convey the same meaning on a terminal without colors. */
  enum Style {
    PLAIN,
    TITLE,
    GOOD,
    WARNING,
    BAD
  }

  /**
   * A part of a line in one style. The constructor replaces characters that are unsafe for a
   * terminal.
   */
  record Span(String text, Style style) {
    Span {
      text = FixedWidthText.sanitize(text);
    }

    static Span of(String text) {
      return new Span(text, Style.PLAIN);
    }
  }

  static final StyledLine EMPTY = new StyledLine(List.of(), false);

  /** Returns a line in a single style, truncated to the given width. */
  static StyledLine of(String text, Style style, int columns) {
    return new StyledLine(List.of(new Span(FixedWidthText.truncate(text, columns), style)), false);
  }

  /**
   * Joins the parts, in order, into a line of at most the given width. A part that does not fit is
   * omitted, not truncated.
   */
  static StyledLine ofParts(List<Span> parts, int columns) {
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
    return new StyledLine(spans, false);
  }

  /** Returns this line clipped to the given width, for very narrow windows. */
  StyledLine clippedTo(int columns) {
    int remaining = columns;
    var kept = new ArrayList<Span>();
    for (Span span : spans) {
      String text = span.text().substring(0, Math.min(remaining, span.text().length()));
      kept.add(new Span(text, span.style()));
      remaining -= text.length();
    }
    return new StyledLine(kept, selected);
  }

  /** Returns the line's text without styles. */
  String text() {
    return spans.stream().map(Span::text).collect(Collectors.joining());
  }
}

package dev.sluice.cli.top;

import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.top.Line.Span;
import dev.sluice.cli.top.Line.Style;
import dev.sluice.cli.top.Listing.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Draws {@link Top} as lines: the director, the list or a page over it, the keys. */
final class Screen {
  private static final int HEADER = 4;

  /** The selected line in words. */
  private static final int DETAIL = 2;

  /** With so few lines the list is worth more than the header. */
  private static final int SMALL = 10;

  private Screen() {}

  private static int headerLines(int rows) {
    return Math.clamp(rows - SMALL, 1, HEADER);
  }

  /** How many lines of the list there is room for, without heading, explanation and keys. */
  static int listLines(int rows) {
    return Math.max(1, rows - headerLines(rows) - DETAIL - 2);
  }

  /** How many lines of a page there is room for, without title and keys. */
  static int pageLines(int rows) {
    return Math.max(1, rows - headerLines(rows) - 2);
  }

  /**
   * The whole screen.
   *
   * @param now on the scale of {@link System#nanoTime}
   */
  static List<Line> draw(Top top, long now) {
    var lines =
        new ArrayList<>(Header.lines(top, age(top, now)).subList(0, headerLines(top.rows())));
    int columns = top.columns();
    switch (top.mode()) {
      case Mode.Browsing _, Mode.Filtering _ -> list(top, lines);
      case Mode.Reading page -> page(top, page.title(), page.text(), page.first(), lines);
      case Mode.Asking(var change, String text, long _) ->
          page(top, "'sluice " + change.operation().word() + "' would do this:", text, 0, lines);
    }
    lines.add(Line.ofParts(keys(top), columns));
    return lines.stream().limit(top.rows()).map(line -> line.within(columns)).toList();
  }

  /** Everything, for who has no terminal. */
  static List<Line> whole(Top top) {
    var lines = new ArrayList<>(Header.lines(top, ""));
    var columns = new Columns(top);
    lines.add(columns.heading());
    top.listing().rows().forEach(row -> lines.add(columns.line(row, false)));
    return lines;
  }

  /** How old the answer is, and why there is no newer one; empty: that is on its way. */
  private static String age(Top top, long now) {
    if (!top.isLate(now)) {
      return "";
    }
    return HumanUnits.text(Duration.ofNanos(now - top.reading().nanos()))
        + " old: "
        + (top.silence().isEmpty() ? "the daemon does not answer" : top.silence());
  }

  private static void list(Top top, List<Line> lines) {
    var columns = new Columns(top);
    Listing listing = top.listing();
    Row selected = listing.selected();
    lines.add(columns.heading());
    int end = lines.size() + listing.lines();
    for (Row row : listing.visible()) {
      lines.add(columns.line(row, row.equals(selected)));
    }
    if (listing.rows().isEmpty()) {
      lines.add(Line.of("  " + nothing(top), Style.PLAIN, top.columns()));
    }
    fill(lines, end);
    String detail = selected == null ? "" : columns.detail(selected);
    boolean news = !top.said().isEmpty();
    List<String> words = PlainText.wrapped(news ? top.said() : detail, top.columns());
    for (int i = 0; i < DETAIL; i++) {
      // The last line says whether there is more.
      String text =
          i == DETAIL - 1
              ? String.join(" ", words.subList(Math.min(i, words.size()), words.size()))
              : words.get(i);
      lines.add(Line.of(text, news ? Style.TITLE : Style.PLAIN, top.columns()));
    }
  }

  private static String nothing(Top top) {
    int all = top.reading().services().size();
    return all == 0
        ? "there is no service"
        : top.listing().filter().isEmpty()
            ? "no trouble with any service (" + all + ")"
            : "no service matches the filter";
  }

  private static void page(Top top, String title, String text, int first, List<Line> lines) {
    lines.add(Line.of(title, Style.TITLE, top.columns()));
    int end = lines.size() + pageLines(top.rows());
    List<String> all = PlainText.wrapped(text, top.columns());
    for (int i = first; i < all.size() && lines.size() < end; i++) {
      lines.add(Line.of(all.get(i), Style.PLAIN, top.columns()));
    }
    fill(lines, end);
  }

  private static void fill(List<Line> lines, int end) {
    while (lines.size() < end) {
      lines.add(Line.EMPTY);
    }
  }

  /** The last line: what the list leaves out, and the keys. */
  private static List<Span> keys(Top top) {
    var parts = new ArrayList<Span>();
    Listing listing = top.listing();
    switch (top.mode()) {
      case Mode.Browsing _ -> {
        if (listing.sorting() != Sorting.TROUBLE) {
          parts.add(new Span(listing.sorting().word(), Style.TITLE));
        }
        if (listing.faultsOnly()) {
          parts.add(new Span("faults only", Style.TITLE));
        }
        if (!listing.filter().isEmpty()) {
          parts.add(new Span("/" + listing.filter(), Style.TITLE));
        }
        for (Action action : Action.values()) {
          parts.add(Span.of(action.hint()));
        }
      }
      case Mode.Filtering _ -> {
        parts.add(new Span("/" + listing.filter() + "_", Style.TITLE));
        parts.add(Span.of("Enter applies it"));
        parts.add(Span.of("Esc clears it"));
      }
      case Mode.Reading _ -> parts.add(Span.of("Esc back  Up Down PgUp PgDn  q quit"));
      case Mode.Asking _ -> parts.add(new Span("Do it?  y yes  n no", Style.TITLE));
    }
    return parts;
  }
}

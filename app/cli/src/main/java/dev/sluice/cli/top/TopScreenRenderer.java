package dev.sluice.cli.top;

import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.top.ScrollableServiceList.Row;
import dev.sluice.cli.top.StyledLine.Span;
import dev.sluice.cli.top.StyledLine.Style;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Renders the state of {@link TopViewModel}, the model of {@code sluice top}, as a list of lines:
 * the header, the service list or a page of text, and the key hints. It does no I/O; {@link
 * FullScreenTerminal} writes the lines to the terminal.
 */
final class TopScreenRenderer {
  private static final int MAX_HEADER_LINES = 4;

  /** The number of lines below the list that describe the selected row. */
  private static final int DETAIL_LINES = 2;

  /**
   * The header shrinks, down to one line, in order to leave this many lines for the rest of the
   * screen.
   */
  private static final int MIN_BODY_LINES = 10;

  private TopScreenRenderer() {}

  private static int headerLines(int rows) {
    return Math.clamp(rows - MIN_BODY_LINES, 1, MAX_HEADER_LINES);
  }

  /**
   * Returns how many rows of the list fit, after subtracting the header, the column headings, the
   * detail lines and the key hints.
   */
  static int listLines(int rows) {
    return Math.max(1, rows - headerLines(rows) - DETAIL_LINES - 2);
  }

  /**
   * Returns how many lines of a text page fit, after subtracting the header, the title and the key
   * hints.
   */
  static int pageLines(int rows) {
    return Math.max(1, rows - headerLines(rows) - 2);
  }

  /**
   * Renders the whole screen.
   *
   * @param now the current time, on the scale of {@link System#nanoTime}
   */
  static List<StyledLine> draw(TopViewModel top, long now) {
    var lines =
        new ArrayList<>(
            TopHeaderRenderer.lines(top, staleWarning(top, now))
                .subList(0, headerLines(top.rows())));
    int columns = top.columns();
    switch (top.mode()) {
      case TopInputMode.Browsing _, TopInputMode.Filtering _ -> list(top, lines);
      case TopInputMode.Paging page -> page(top, page.title(), page.text(), page.first(), lines);
      case TopInputMode.Confirming(var change, String text, long _) ->
          page(
              top, "'sluice " + change.operation().wireName() + "' would do this:", text, 0, lines);
    }
    lines.add(StyledLine.ofParts(footer(top), columns));
    return lines.stream().limit(top.rows()).map(line -> line.clippedTo(columns)).toList();
  }

  /** Renders the header and all rows, for output that does not go to a terminal. */
  static List<StyledLine> drawAll(TopViewModel top) {
    var lines = new ArrayList<>(TopHeaderRenderer.lines(top, ""));
    var columns = new ServiceListLayout(top);
    lines.add(columns.heading());
    top.listing().rows().forEach(row -> lines.add(columns.line(row, false)));
    return lines;
  }

  /** Returns how old the data is and why, or an empty string if the data is not stale. */
  private static String staleWarning(TopViewModel top, long now) {
    if (!top.isStale(now)) {
      return "";
    }
    return HumanUnits.text(Duration.ofNanos(now - top.sample().nanos()))
        + " old: "
        + (top.pollError().isEmpty() ? "the daemon does not answer" : top.pollError());
  }

  private static void list(TopViewModel top, List<StyledLine> lines) {
    var columns = new ServiceListLayout(top);
    ScrollableServiceList listing = top.listing();
    Row selected = listing.selected();
    lines.add(columns.heading());
    int end = lines.size() + listing.lines();
    for (Row row : listing.visible()) {
      lines.add(columns.line(row, row.equals(selected)));
    }
    if (listing.rows().isEmpty()) {
      lines.add(StyledLine.of("  " + emptyListMessage(top), Style.PLAIN, top.columns()));
    }
    fill(lines, end);
    String detail = selected == null ? "" : columns.detail(selected);
    boolean hasMessage = !top.message().isEmpty();
    List<String> words = FixedWidthText.wrapped(hasMessage ? top.message() : detail, top.columns());
    for (int i = 0; i < DETAIL_LINES; i++) {
      // The last detail line gets all remaining text, so that its truncation mark shows that there
      // is more.
      String text =
          i == DETAIL_LINES - 1
              ? String.join(" ", words.subList(Math.min(i, words.size()), words.size()))
              : words.get(i);
      lines.add(StyledLine.of(text, hasMessage ? Style.TITLE : Style.PLAIN, top.columns()));
    }
  }

  private static String emptyListMessage(TopViewModel top) {
    int all = top.sample().services().size();
    return all == 0
        ? "there is no service"
        : top.listing().filter().isEmpty()
            ? "no trouble with any service (" + all + ")"
            : "no service matches the filter";
  }

  private static void page(
      TopViewModel top, String title, String text, int first, List<StyledLine> lines) {
    lines.add(StyledLine.of(title, Style.TITLE, top.columns()));
    int end = lines.size() + pageLines(top.rows());
    List<String> all = FixedWidthText.wrapped(text, top.columns());
    for (int i = first; i < all.size() && lines.size() < end; i++) {
      lines.add(StyledLine.of(all.get(i), Style.PLAIN, top.columns()));
    }
    fill(lines, end);
  }

  private static void fill(List<StyledLine> lines, int end) {
    while (lines.size() < end) {
      lines.add(StyledLine.EMPTY);
    }
  }

  /**
   * Returns the last line of the screen, which shows the active sort order and filters, and the key
   * hints.
   */
  private static List<Span> footer(TopViewModel top) {
    var parts = new ArrayList<Span>();
    ScrollableServiceList listing = top.listing();
    switch (top.mode()) {
      case TopInputMode.Browsing _ -> {
        if (listing.sorting() != ServiceSortOrder.TROUBLE) {
          parts.add(new Span(listing.sorting().label(), Style.TITLE));
        }
        if (listing.faultsOnly()) {
          parts.add(new Span("faults only", Style.TITLE));
        }
        if (!listing.filter().isEmpty()) {
          parts.add(new Span("/" + listing.filter(), Style.TITLE));
        }
        for (TopKeyBinding action : TopKeyBinding.values()) {
          parts.add(Span.of(action.hint()));
        }
      }
      case TopInputMode.Filtering _ -> {
        parts.add(new Span("/" + listing.filter() + "_", Style.TITLE));
        parts.add(Span.of("Enter applies it"));
        parts.add(Span.of("Esc cancels"));
      }
      case TopInputMode.Paging _ -> parts.add(Span.of("Esc back  Up Down PgUp PgDn  q quit"));
      case TopInputMode.Confirming _ -> parts.add(new Span("Do it?  y yes  n no", Style.TITLE));
    }
    return parts;
  }
}

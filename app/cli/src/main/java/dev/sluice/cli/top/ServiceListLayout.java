package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport.Check;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.cli.status.ServiceStatusFormatter;
import dev.sluice.cli.text.ClientRatesFormatter;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.top.ScrollableServiceList.Row;
import dev.sluice.cli.top.StyledLine.Span;
import dev.sluice.cli.top.StyledLine.Style;
import dev.sluice.cli.top.TopServiceSummary.Fault;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Lays out and formats the rows of the service list in {@code sluice top}.
 *
 * <p>The terminal's width is handed out in this order: the full name, the state, as many numeric
 * columns as fit, and then the description of what is wrong. {@link TopScreenRenderer} creates a
 * new instance for each frame.
 */
final class ServiceListLayout {
  private static final String HEADING = "SERVICE";
  private static final String SELECTION_MARK = "> ";

  /** The indentation of a server's row below its service. */
  private static final int INDENT = 2;

  /** The width of the longest state with its server count, {@code BELOW_QUORUM 999/1000}. */
  private static final int MAX_STATE_WIDTH = 21;

  private static final int NUMBER_WIDTH = 6;

  /** The column WHY is left out if it would be narrower than this. */
  private static final int MIN_REASON_WIDTH = 16;

  /** The numeric columns. In a narrow terminal, the last ones are dropped first. */
  private enum NumericColumn {
    SERVED("OK/S"),
    FAILED("FAIL/S"),
    CONNECTIONS("CONN/S"),
    ACTIVE("ACTIVE"),
    PACKETS("PKT/S"),
    WEIGHT("WEIGHT"),
    BITS("BIT/S");

    private final String heading;

    NumericColumn(String heading) {
      this.heading = heading;
    }
  }

  private final TopViewModel top;
  private final int nameWidth;
  private final int stateWidth;
  private final int numericColumnCount;
  private final int reasonWidth;

  /** Computes the column widths from all rows, including those that are scrolled out of view. */
  ServiceListLayout(TopViewModel top) {
    this.top = top;
    int maxNameWidth = HEADING.length();
    for (TopServiceSummary s : top.sample().services()) {
      maxNameWidth = Math.max(maxNameWidth, s.label().length());
    }
    for (Row row : top.listing().rows()) {
      if (row instanceof Row.OfServer(String _, Real server)) {
        maxNameWidth = Math.max(maxNameWidth, INDENT + server.label().length());
      }
    }
    int available = top.columns() - SELECTION_MARK.length();
    nameWidth = Math.clamp(maxNameWidth, 0, Math.max(0, available));
    stateWidth = Math.clamp(available - nameWidth - 1, 0, MAX_STATE_WIDTH);
    int left = available - nameWidth - 1 - stateWidth;
    numericColumnCount = Math.clamp(left / (NUMBER_WIDTH + 1), 0, NumericColumn.values().length);
    int rest = left - numericColumnCount * (NUMBER_WIDTH + 1) - 2;
    reasonWidth = rest < MIN_REASON_WIDTH ? 0 : rest;
  }

  /** Returns the line with the column headings. */
  StyledLine heading() {
    var text = new StringBuilder("  ");
    text.append(FixedWidthText.alignLeft(HEADING, nameWidth))
        .append(' ')
        .append(FixedWidthText.alignLeft("STATE", stateWidth));
    for (int i = 0; i < numericColumnCount; i++) {
      text.append(' ')
          .append(FixedWidthText.alignRight(NumericColumn.values()[i].heading, NUMBER_WIDTH));
    }
    return StyledLine.of(text + (reasonWidth > 0 ? "  WHY" : ""), Style.TITLE, top.columns());
  }

  /** Renders the row of a service or a server. */
  StyledLine line(Row row, boolean selected) {
    var spans = new ArrayList<Span>();
    spans.add(Span.of(selected ? SELECTION_MARK : " ".repeat(SELECTION_MARK.length())));
    switch (row) {
      case Row.OfService(TopServiceSummary s) -> {
        spans.add(
            Span.of(
                FixedWidthText.alignLeft(FixedWidthText.truncate(s.label(), nameWidth), nameWidth)
                    + " "));
        spans.add(new Span(cell(stateLabel(s), s.up() + "/" + s.size()), style(s.fault())));
      }
      case Row.OfServer(String service, Real r) -> {
        String text = " ".repeat(INDENT) + r.label();
        spans.add(
            Span.of(
                FixedWidthText.alignLeft(FixedWidthText.truncate(text, nameWidth), nameWidth)
                    + " "));
        spans.add(
            new Span(
                cell(
                    r.displayState().toUpperCase(Locale.ROOT),
                    r.paused() == null ? stateDuration(service, r) : ""),
                r.showsPause() ? Style.WARNING : style(r.state())));
      }
    }
    TopTrafficCounts rate = top.traffic().of(row.key());
    for (int i = 0; i < numericColumnCount; i++) {
      spans.add(
          Span.of(
              " "
                  + FixedWidthText.alignRight(
                      number(NumericColumn.values()[i], row, rate), NUMBER_WIDTH)));
    }
    if (reasonWidth > 0) {
      spans.add(Span.of("  " + FixedWidthText.truncate(reason(row), reasonWidth)));
    }
    return new StyledLine(spans, selected);
  }

  private String cell(String word, String number) {
    return FixedWidthText.alignLeft(
        FixedWidthText.truncate((word + " " + number).stripTrailing(), stateWidth), stateWidth);
  }

  /**
   * Returns the service's state, or a more alarming label if clients fail in a way that the health
   * checks do not detect.
   */
  private static String stateLabel(TopServiceSummary s) {
    boolean checksPass = s.state() == ServiceCondition.UP;
    return switch (s.fault()) {
      case ALL -> s.state() == ServiceCondition.DOWN ? "DOWN" : "NOT SERVED";
      case SOME -> checksPass ? "TROUBLE" : s.state().name();
      case MANY, NONE -> s.state().name();
    };
  }

  private static Style style(Fault fault) {
    return switch (fault) {
      case ALL, MANY -> Style.BAD;
      case SOME -> Style.WARNING;
      case NONE -> Style.GOOD;
    };
  }

  private static Style style(ServerCondition state) {
    return switch (state) {
      case UP -> Style.GOOD;
      case DOWN -> Style.BAD;
      case UNCHECKED -> Style.PLAIN;
      default -> Style.WARNING;
    };
  }

  /**
   * Returns how long a server has been in its state or, for a drain with a deadline, how much time
   * is left.
   */
  private String stateDuration(String service, Real server) {
    Instant now = top.sample().at();
    ServiceOverride drained = findDrain(service, server);
    // A drained server may also be down. In that case the time since its check failed is shown.
    boolean waits = server.drain() != null || server.state().isTakenOut();
    if (drained != null && waits) {
      String deadline = drained.deadline();
      return deadline == null
          ? HumanUnits.since(drained.since(), now)
          : HumanUnits.text(Duration.between(now, HumanUnits.parseInstant(deadline))) + " left";
    }
    Check check = server.check();
    return check == null ? "" : HumanUnits.since(check.since(), now);
  }

  private @Nullable ServiceOverride findDrain(String service, Real server) {
    return TopDrainToggle.findDrain(service, server, top.sample().status().overrides());
  }

  private static String number(NumericColumn column, Row row, @Nullable TopTrafficCounts rate) {
    ClientCounts clients = row instanceof Row.OfService(TopServiceSummary s) ? s.clients() : null;
    String unknown = row instanceof Row.OfService ? "-" : "";
    return switch (column) {
      case SERVED ->
          clients == null
              ? unknown
              : perSecond(clients.served() + clients.unverified())
                  + (clients.unverified() > 0 ? "?" : "");
      case FAILED -> clients == null ? unknown : perSecond(clients.failed());
      case CONNECTIONS -> rate == null ? "-" : HumanUnits.amount(rate.connections());
      case PACKETS -> rate == null ? "-" : HumanUnits.amount(rate.inPackets());
      case BITS -> rate == null ? "-" : HumanUnits.amount(8 * rate.inBytes());
      case ACTIVE ->
          HumanUnits.amount(
              switch (row) {
                case Row.OfService(TopServiceSummary s) -> s.active();
                case Row.OfServer(String _, Real r) -> r.active();
              });
      case WEIGHT ->
          switch (row) {
            case Row.OfService(TopServiceSummary s) ->
                FixedWidthText.truncate(s.scheduler(), NUMBER_WIDTH);
            case Row.OfServer(String _, Real r) -> Integer.toString(r.weight());
          };
    };
  }

  private static String perSecond(long count) {
    return ClientRatesFormatter.rate(ClientRates.perSecond(count));
  }

  /**
   * Returns what is wrong with a service. If nothing else is, returns why connection attempts fail
   * or have an unknown outcome.
   */
  private static String problemSummary(TopServiceSummary s) {
    ClientCounts clients = s.clients();
    return s.trouble().isEmpty() && clients != null && clients.attempts() > clients.served()
        ? ClientRatesFormatter.rates(clients)
        : s.trouble();
  }

  /**
   * Returns the text of the column WHY: what is wrong with a service, or the last check result of a
   * server.
   */
  String reason(Row row) {
    return switch (row) {
      case Row.OfService(TopServiceSummary s) -> problemSummary(s);
      case Row.OfServer(String _, Real r) -> {
        Check check = r.check();
        yield ServiceStatusFormatter.pauseReasonPrefix(r)
            + (check == null ? "not checked" : ServiceStatusFormatter.lastCheckResult(check));
      }
    };
  }

  /**
   * Returns the description of the selected row, including details that may not have fit into its
   * columns.
   */
  String detail(Row row) {
    return switch (row) {
      case Row.OfService(TopServiceSummary s) -> problemSummary(s);
      case Row.OfServer(String service, Real r) ->
          (findDrain(service, r) == null ? "" : "drained; ")
              + "weight "
              + r.weight()
              + (r.weight() == r.configuredWeight() ? "" : " of " + r.configuredWeight())
              + ", active "
              + HumanUnits.amount(r.active())
              + ", inactive "
              + HumanUnits.amount(r.inactive())
              + "; "
              + reason(row);
    };
  }
}

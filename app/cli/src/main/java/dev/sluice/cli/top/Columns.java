package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport.Check;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.cli.status.ServiceText;
import dev.sluice.cli.text.ClientRatesText;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.top.Line.Span;
import dev.sluice.cli.top.Line.Style;
import dev.sluice.cli.top.Listing.Row;
import dev.sluice.cli.top.ServiceLine.Fault;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The list's columns: the name in full, its state, then as many numbers as there is room for, then
 * what is wrong.
 */
final class Columns {
  private static final String HEADING = "SERVICE";
  private static final String MARK = "> ";

  /** A server stands below its service. */
  private static final int INDENT = 2;

  /** The longest state with its number: {@code BELOW_QUORUM 999/1000}. */
  private static final int STATE = 21;

  private static final int NUMBER = 6;

  /** Less room is too little for words. */
  private static final int WORDS = 16;

  /** Numbers in the order in which they give way, the last one first. */
  private enum Figure {
    SERVED("OK/S"),
    FAILED("FAIL/S"),
    CONNECTIONS("CONN/S"),
    ACTIVE("ACTIVE"),
    PACKETS("PKT/S"),
    WEIGHT("WEIGHT"),
    BITS("BIT/S");

    private final String heading;

    Figure(String heading) {
      this.heading = heading;
    }
  }

  private final Top top;
  private final int name;
  private final int state;
  private final int numbers;
  private final int words;

  /** Columns for what there is to list; those that are not on the screen count, too. */
  Columns(Top top) {
    this.top = top;
    int longest = HEADING.length();
    for (ServiceLine s : top.reading().services()) {
      longest = Math.max(longest, s.label().length());
    }
    for (Row row : top.listing().rows()) {
      if (row instanceof Row.OfServer(String _, Real server)) {
        longest = Math.max(longest, INDENT + server.label().length());
      }
    }
    int room = top.columns() - MARK.length();
    name = Math.clamp(longest, 0, Math.max(0, room));
    state = Math.clamp(room - name - 1, 0, STATE);
    int left = room - name - 1 - state;
    numbers = Math.clamp(left / (NUMBER + 1), 0, Figure.values().length);
    int rest = left - numbers * (NUMBER + 1) - 2;
    words = rest < WORDS ? 0 : rest;
  }

  /** The names of the columns. */
  Line heading() {
    var text = new StringBuilder("  ");
    text.append(PlainText.left(HEADING, name)).append(' ').append(PlainText.left("STATE", state));
    for (int i = 0; i < numbers; i++) {
      text.append(' ').append(PlainText.right(Figure.values()[i].heading, NUMBER));
    }
    return Line.of(text + (words > 0 ? "  WHY" : ""), Style.TITLE, top.columns());
  }

  /** A line of the list. */
  Line line(Row row, boolean selected) {
    var spans = new ArrayList<Span>();
    spans.add(Span.of(selected ? MARK : " ".repeat(MARK.length())));
    switch (row) {
      case Row.OfService(ServiceLine s) -> {
        spans.add(Span.of(PlainText.left(PlainText.cut(s.label(), name), name) + " "));
        spans.add(new Span(cell(word(s), s.up() + "/" + s.size()), style(s.fault())));
      }
      case Row.OfServer(String service, Real r) -> {
        String text = " ".repeat(INDENT) + r.label();
        spans.add(Span.of(PlainText.left(PlainText.cut(text, name), name) + " "));
        spans.add(
            new Span(
                cell(
                    r.shownState().toUpperCase(Locale.ROOT),
                    r.paused() == null ? howLong(service, r) : ""),
                r.showsPause() ? Style.WARNING : style(r.state())));
      }
    }
    Counts rate = top.traffic().of(row.place());
    for (int i = 0; i < numbers; i++) {
      spans.add(Span.of(" " + PlainText.right(number(Figure.values()[i], row, rate), NUMBER)));
    }
    if (words > 0) {
      spans.add(Span.of("  " + PlainText.cut(why(row), words)));
    }
    return new Line(spans, selected);
  }

  private String cell(String word, String number) {
    return PlainText.left(PlainText.cut((word + " " + number).stripTrailing(), state), state);
  }

  /** The state's word, unless clients are in trouble that the checks do not see. */
  private static String word(ServiceLine s) {
    boolean unseen = s.state() == ServiceCondition.UP;
    return switch (s.fault()) {
      case ALL -> s.state() == ServiceCondition.DOWN ? "DOWN" : "NOT SERVED";
      case SOME -> unseen ? "TROUBLE" : s.state().name();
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

  /** How long it is in its state, or how long it still has. */
  private String howLong(String service, Real server) {
    Instant now = top.reading().at();
    ServiceOverride drained = drained(service, server);
    // It may be down as well.
    boolean waits = server.drain() != null || server.state().isTakenOut();
    if (drained != null && waits) {
      String deadline = drained.deadline();
      return deadline == null
          ? HumanUnits.since(drained.since(), now)
          : HumanUnits.text(Duration.between(now, HumanUnits.moment(deadline))) + " left";
    }
    Check check = server.check();
    return check == null ? "" : HumanUnits.since(check.since(), now);
  }

  private @Nullable ServiceOverride drained(String service, Real server) {
    return Drains.order(service, Traffic.Place.of(service, server).server(), top.reading());
  }

  private static String number(Figure column, Row row, @Nullable Counts rate) {
    ClientCounts clients = row instanceof Row.OfService(ServiceLine s) ? s.clients() : null;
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
                case Row.OfService(ServiceLine s) -> s.active();
                case Row.OfServer(String _, Real r) -> r.active();
              });
      case WEIGHT ->
          switch (row) {
            case Row.OfService(ServiceLine s) -> PlainText.cut(s.scheduler(), NUMBER);
            case Row.OfServer(String _, Real r) -> Integer.toString(r.weight());
          };
    };
  }

  private static String perSecond(long count) {
    return ClientRatesText.rate(ClientRates.perSecond(count));
  }

  /** Without another fault, the reason why attempts fail or their outcome is unknown. */
  private static String trouble(ServiceLine s) {
    ClientCounts clients = s.clients();
    return s.trouble().isEmpty() && clients != null && clients.attempts() > clients.served()
        ? ClientRatesText.rates(clients)
        : s.trouble();
  }

  /** What is wrong with a service; what the last check of a server saw. */
  String why(Row row) {
    return switch (row) {
      case Row.OfService(ServiceLine s) -> trouble(s);
      case Row.OfServer(String _, Real r) -> {
        Check check = r.check();
        yield ServiceText.pause(r) + (check == null ? "not checked" : ServiceText.evidence(check));
      }
    };
  }

  /** The selected line in words, with what may have had no room in its columns. */
  String detail(Row row) {
    return switch (row) {
      case Row.OfService(ServiceLine s) -> trouble(s);
      case Row.OfServer(String service, Real r) ->
          (drained(service, r) == null ? "" : "drained; ")
              + "weight "
              + r.weight()
              + (r.weight() == r.configuredWeight() ? "" : " of " + r.configuredWeight())
              + ", active "
              + HumanUnits.amount(r.active())
              + ", inactive "
              + HumanUnits.amount(r.inactive())
              + "; "
              + why(row);
    };
  }
}

package dev.sluice.cli.top;

import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.RouteState;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SiteRole;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.ConnectionTable;
import dev.sluice.api.status.StatusReport.Interface;
import dev.sluice.api.status.StatusReport.Peer;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.api.status.SyncState;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.status.WayState;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.ProblemEntry;
import dev.sluice.cli.top.Line.Span;
import dev.sluice.cli.top.Line.Style;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The director as a whole, above the list. Each line has its subject, so that nothing jumps. */
final class Header {
  /** The room of an amount, as {@code 81.2k}: its line is of one length whatever happens. */
  private static final int AMOUNT = 5;

  private static final int BITS = 8;

  private Header() {}

  /**
   * The lines, the most important ones first.
   *
   * @param age of what is shown, and why; empty: it is new
   */
  static List<Line> lines(Top top, String age) {
    StatusReport head = top.reading().head();
    int columns = top.columns();
    return List.of(
        Line.ofParts(director(top.reading()), columns),
        age.isEmpty()
            ? worstProblem(head, top.reading().at(), columns)
            : Line.of(age, Style.BAD, columns),
        Line.ofParts(addresses(head, top.reading().at(), columns), columns),
        Line.ofParts(traffic(top), columns));
  }

  private static List<Span> director(Reading reading) {
    StatusReport head = reading.head();
    var parts =
        new ArrayList<>(
            List.of(
                new Span("sluice " + head.version(), Style.TITLE),
                new Span(reading.director(), Style.TITLE),
                Span.of("generation " + head.generation()),
                plane(head.plane())));
    head.peers().stream()
        .map(Header::peer)
        .sorted(Comparator.comparing(span -> span.style() == Style.PLAIN))
        .forEach(parts::add);
    return parts;
  }

  private static Span plane(Plane plane) {
    if (plane.failed()) {
      return new Span("plane FAILED", Style.BAD);
    }
    String hooks =
        plane.interfaces().stream()
            .map(Interface::hook)
            .filter(Objects::nonNull)
            .distinct()
            .collect(Collectors.joining(", "));
    return Span.of("plane " + plane.kind().word() + (hooks.isEmpty() ? "" : " (" + hooks + ")"));
  }

  /** The page of problems has the rest. */
  static Span peer(Peer peer) {
    PeerState state = peer.state();
    if (state == null) {
      boolean inSync =
          peer.taking().state() == WayState.IN_STEP && peer.giving().state() == WayState.IN_STEP;
      return new Span(
          peer.address() + (inSync ? " in sync" : " not in sync"),
          inSync ? Style.PLAIN : Style.WARNING);
    }
    String name =
        Objects.requireNonNullElse(state.name(), peer.address())
            .replaceFirst("^(\\D[^.]*)\\..*", "$1");
    if (state.sync() == SyncState.DOWN) {
      return new Span(name + " NO ANSWER", Style.BAD);
    }
    if (!ProblemEntry.criticalOf(peer).isEmpty()) {
      return new Span(name + " CRITICAL", Style.BAD);
    }
    int trouble = Objects.requireNonNullElse(state.troubleCount(), 0);
    boolean calm = state.sync() == SyncState.IN_SYNC && state.drifted() == 0 && trouble == 0;
    return new Span(
        name
            + (state.version() == null ? "" : " " + state.version())
            + (state.drifted() > 0
                ? " differs"
                : state.sync() == SyncState.ONE_WAY || state.sync() == SyncState.BEHIND
                    ? " not in sync"
                    : " " + state.text())
            + (trouble == 0 ? "" : ", trouble " + trouble),
        calm ? Style.PLAIN : Style.WARNING);
  }

  /** Code and remedy are on the page of problems: this line needs its room for the summary. */
  private static Line worstProblem(StatusReport head, Instant now, int columns) {
    List<ProblemEntry> entries = ProblemEntry.of(head, false);
    if (entries.isEmpty()) {
      return Line.of("no problems", Style.GOOD, columns);
    }
    ProblemEntry worst = entries.getFirst();
    String age = HumanUnits.since(worst.problem().since(), now);
    int more = ProblemEntry.count(entries) - 1;
    Style style =
        switch (worst.problem().severity()) {
          case CRITICAL -> Style.BAD;
          case WARNING -> Style.WARNING;
          case NOTICE -> Style.PLAIN;
        };
    return Line.of(
        worst.severityWord()
            + worst.where()
            + (age.isEmpty() ? "" : " " + age)
            + (more == 0 ? " (w): " : " (w: " + more + " more): ")
            + worst.problem().summary(),
        style,
        columns);
  }

  private static List<Span> addresses(StatusReport head, Instant now, int columns) {
    List<Span> parts = announced(head.announce(), head.site());
    if (head.announce() == null || !head.vrrp().isEmpty()) {
      int used = parts.stream().mapToInt(part -> part.text().length() + 2).sum();
      parts.addAll(vrrp(head.vrrp(), now, columns - used));
    }
    return parts;
  }

  /** A site that is drained, and how many addresses each class has. */
  static List<Span> announced(@Nullable AnnounceReport report, @Nullable SiteReport site) {
    var parts = new ArrayList<Span>();
    if (site != null && site.state() == SiteRole.DRAINED) {
      parts.add(new Span("site " + site.name() + " DRAINED", Style.WARNING));
    }
    if (report != null) {
      parts.add(new Span("Announced", Style.TITLE));
      var counts = new TreeMap<RouteState, Integer>(Comparator.comparing(RouteState::word));
      report.addresses().forEach(a -> counts.merge(a.state(), 1, Integer::sum));
      counts.forEach((state, count) ->
          parts.add(
              new Span(
                  count + " " + state.name(), state.wantsClients() ? Style.PLAIN : Style.WARNING)));
    }
    return parts;
  }

  /** Those in trouble first: there may be more than the line has room for. */
  private static List<Span> vrrp(List<VrrpReport> instances, Instant now, int columns) {
    var parts = new ArrayList<Span>();
    parts.add(new Span("VRRP", Style.TITLE));
    if (instances.isEmpty()) {
      parts.add(Span.of("none"));
    }
    int used = parts.getFirst().text().length();
    int shown = 0;
    List<VrrpReport> sorted =
        instances.stream().sorted(Comparator.comparing((VrrpReport v) -> isWell(v))).toList();
    for (VrrpReport v : sorted) {
      String text =
          v.name()
              + " "
              + v.state().word()
              + " "
              + HumanUnits.since(v.since(), now)
              + (v.standsBackSince() == null ? "" : " (drained)");
      String more = "and " + (instances.size() - shown) + " more";
      boolean last = shown == instances.size() - 1;
      if (used + 2 + text.length() + (last ? 0 : 2 + more.length()) > columns) {
        parts.add(Span.of(more));
        break;
      }
      parts.add(new Span(text, isWell(v) ? Style.PLAIN : Style.BAD));
      used += 2 + text.length();
      shown++;
    }
    return parts;
  }

  private static boolean isWell(VrrpReport instance) {
    return instance.state() == InstanceState.MASTER || instance.state() == InstanceState.BACKUP;
  }

  private static List<Span> traffic(Top top) {
    Traffic traffic = top.traffic();
    Counts total = traffic.total();
    ConnectionTable table = top.reading().head().plane().table();
    return List.of(
        Span.of(flow("in", total.inPackets(), total.inBytes())),
        table == null
            ? Span.of("")
            : new Span(
                "table " + amount(table.entries()) + "/" + HumanUnits.amount(table.places()),
                table.full() ? Style.BAD : Style.PLAIN),
        Span.of(traffic.hasAnswers() ? flow("out", total.outPackets(), total.outBytes()) : ""));
  }

  private static String flow(String way, long packets, long bytes) {
    return way + " " + amount(packets) + " pkt/s " + amount(BITS * bytes) + " bit/s";
  }

  private static String amount(long n) {
    return PlainText.right(HumanUnits.amount(n), AMOUNT);
  }
}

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
import dev.sluice.cli.top.StyledLine.Span;
import dev.sluice.cli.top.StyledLine.Style;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the four lines above the service list of {@code sluice top}: this director and its peers,
 * the worst problem, the VRRP instances and announced addresses, and the total traffic. Each
 * subject has a fixed line, so that the layout stays still between updates.
 */
final class TopHeaderRenderer {
  /**
   * The width of an amount such as {@code 81.2k}. Amounts are padded, so that the traffic line
   * keeps its length.
   */
  private static final int AMOUNT_WIDTH = 5;

  private static final int BITS_PER_BYTE = 8;

  private TopHeaderRenderer() {}

  /**
   * Returns the header's lines, the most important one first.
   *
   * @param staleWarning a warning with the age of stale data and the reason, or an empty string if
   *     the data is current
   */
  static List<StyledLine> lines(TopViewModel top, String staleWarning) {
    StatusReport status = top.sample().status();
    int columns = top.columns();
    return List.of(
        StyledLine.ofParts(director(top.sample()), columns),
        staleWarning.isEmpty()
            ? worstProblem(status, top.sample().at(), columns)
            : StyledLine.of(staleWarning, Style.BAD, columns),
        StyledLine.ofParts(addresses(status, top.sample().at(), columns), columns),
        StyledLine.ofParts(traffic(top), columns));
  }

  private static List<Span> director(DaemonStatusSample sample) {
    StatusReport status = sample.status();
    var parts =
        new ArrayList<>(
            List.of(
                new Span("sluice " + status.version(), Style.TITLE),
                new Span(sample.director(), Style.TITLE),
                Span.of("generation " + status.generation()),
                plane(status.plane())));
    status.peers().stream()
        .map(TopHeaderRenderer::peer)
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
    return Span.of(
        "plane " + plane.kind().wireName() + (hooks.isEmpty() ? "" : " (" + hooks + ")"));
  }

  /**
   * Summarizes a peer's connection sync and its number of problems in a few words. The problems
   * page has the details.
   */
  static Span peer(Peer peer) {
    PeerState state = peer.state();
    if (state == null) {
      // The peer has not reported its state, so check the inbound and the outbound direction of
      // sync.
      boolean inSync =
          peer.taking().state() == WayState.IN_STEP && peer.giving().state() == WayState.IN_STEP;
      return new Span(
          peer.address() + (inSync ? " in sync" : " not in sync"),
          inSync ? Style.PLAIN : Style.WARNING);
    }
    // Strip the domain from a host name, but leave an IP address intact.
    String name =
        Objects.requireNonNullElse(state.name(), peer.address())
            .replaceFirst("^(\\D[^.]*)\\..*", "$1");
    if (state.sync() == SyncState.DOWN) {
      return new Span(name + " NO ANSWER", Style.BAD);
    }
    if (ProblemEntry.hasCritical(peer)) {
      return new Span(name + " CRITICAL", Style.BAD);
    }
    int problemCount = Objects.requireNonNullElse(state.troubleCount(), 0);
    boolean healthy =
        state.sync() == SyncState.IN_SYNC && state.drifted() == 0 && problemCount == 0;
    return new Span(
        name
            + (state.version() == null ? "" : " " + state.version())
            + (state.drifted() > 0
                ? " differs"
                : state.sync() == SyncState.ONE_WAY || state.sync() == SyncState.BEHIND
                    ? " not in sync"
                    : " " + state.text())
            + (problemCount == 0 ? "" : ", trouble " + problemCount),
        healthy ? Style.PLAIN : Style.WARNING);
  }

  /**
   * Returns the line about the worst problem. It shows only the summary, and hints with "(w)" at
   * the key that opens the problems page, which has the code and the fix.
   */
  private static StyledLine worstProblem(StatusReport status, Instant now, int columns) {
    List<ProblemEntry> entries = ProblemEntry.of(status, false);
    if (entries.isEmpty()) {
      return StyledLine.of("no problems", Style.GOOD, columns);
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
    return StyledLine.of(
        worst.severityLabel()
            + worst.onPeerSuffix()
            + (age.isEmpty() ? "" : " " + age)
            + (more == 0 ? " (w): " : " (w: " + more + " more): ")
            + worst.problem().summary(),
        style,
        columns);
  }

  private static List<Span> addresses(StatusReport status, Instant now, int columns) {
    List<Span> parts = announced(status.announce(), status.site());
    if (status.announce() == null || !status.vrrp().isEmpty()) {
      int used = parts.stream().mapToInt(part -> part.text().length() + 2).sum();
      parts.addAll(vrrp(status.vrrp(), now, columns - used));
    }
    return parts;
  }

  /**
   * Returns a warning if this site is drained, and the number of announced addresses in each route
   * state.
   */
  static List<Span> announced(@Nullable AnnounceReport report, @Nullable SiteReport site) {
    var parts = new ArrayList<Span>();
    if (site != null && site.state() == SiteRole.DRAINED) {
      parts.add(new Span("site " + site.name() + " DRAINED", Style.WARNING));
    }
    if (report != null) {
      parts.add(new Span("Announced", Style.TITLE));
      var counts = new TreeMap<RouteState, Integer>(Comparator.comparing(RouteState::wireName));
      report.addresses().forEach(a -> counts.merge(a.state(), 1, Integer::sum));
      counts.forEach((state, count) ->
          parts.add(
              new Span(
                  count + " " + state.name(), state.wantsClients() ? Style.PLAIN : Style.WARNING)));
    }
    return parts;
  }

  /**
   * Summarizes the VRRP instances. Unhealthy instances come first, because not all instances may
   * fit into the line.
   */
  private static List<Span> vrrp(List<VrrpReport> instances, Instant now, int columns) {
    var parts = new ArrayList<Span>();
    parts.add(new Span("VRRP", Style.TITLE));
    if (instances.isEmpty()) {
      parts.add(Span.of("none"));
    }
    int used = parts.getFirst().text().length();
    int shown = 0;
    List<VrrpReport> sorted =
        instances.stream().sorted(Comparator.comparing((VrrpReport v) -> isHealthy(v))).toList();
    for (VrrpReport v : sorted) {
      String text =
          v.name()
              + " "
              + v.state().wireName()
              + " "
              + HumanUnits.since(v.since(), now)
              + (v.standsBackSince() == null ? "" : " (drained)");
      String more = "and " + (instances.size() - shown) + " more";
      boolean last = shown == instances.size() - 1;
      if (used + 2 + text.length() + (last ? 0 : 2 + more.length()) > columns) {
        parts.add(Span.of(more));
        break;
      }
      parts.add(new Span(text, isHealthy(v) ? Style.PLAIN : Style.BAD));
      used += 2 + text.length();
      shown++;
    }
    return parts;
  }

  private static boolean isHealthy(VrrpReport instance) {
    return instance.state() == InstanceState.MASTER || instance.state() == InstanceState.BACKUP;
  }

  private static List<Span> traffic(TopViewModel top) {
    TopRateCalculator traffic = top.traffic();
    TopTrafficCounts total = traffic.total();
    ConnectionTable table = top.sample().status().plane().table();
    return List.of(
        Span.of(throughput("in", total.inPackets(), total.inBytes())),
        table == null
            ? Span.of("")
            : new Span(
                "table " + amount(table.entries()) + "/" + HumanUnits.amount(table.places()),
                table.full() ? Style.BAD : Style.PLAIN),
        Span.of(
            traffic.hasReplies() ? throughput("out", total.outPackets(), total.outBytes()) : ""));
  }

  private static String throughput(String direction, long packets, long bytes) {
    return direction + " " + amount(packets) + " pkt/s " + amount(BITS_PER_BYTE * bytes) + " bit/s";
  }

  private static String amount(long n) {
    return FixedWidthText.alignRight(HumanUnits.amount(n), AMOUNT_WIDTH);
  }
}

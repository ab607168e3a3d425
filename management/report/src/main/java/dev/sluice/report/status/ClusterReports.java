package dev.sluice.report.status;

import dev.sluice.api.rollout.Revision;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClusterReport;
import dev.sluice.director.DirectorView;
import dev.sluice.director.site.SiteOverviewBuilder.OtherDirector;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the table of all directors. This director's row comes from the summary that it sends to
 * its peers, so the table is the same on each of them.
 */
final class ClusterReports {
  /** A director with several instances gets the first of these states that one of them has. */
  private static final List<State> ROLES =
      List.of(State.MASTER, State.FAULT, State.BACKUP, State.INIT);

  /**
   * What is known about one director.
   *
   * @param summary null if it does not report
   * @param absence why it does not report
   * @param clients its attempts of the last 5 seconds; null if they are unknown
   */
  record Member(
      String name,
      boolean here,
      @Nullable String site,
      @Nullable DirectorSummary summary,
      String absence,
      @Nullable ClientCounts clients) {}

  private ClusterReports() {}

  /** Returns the table, or null if there is no other director. Call it on the core thread. */
  static @Nullable ClusterReport of(DirectorView view, ClusterClientRates traffic) {
    Map<InetAddress, ClientCounts> counts = traffic.ofPeers();
    List<Member> members = new ArrayList<>();
    view.otherDirectors().forEach(other -> members.add(member(other, counts.get(other.address()))));
    if (members.isEmpty()) {
      return null;
    }
    DirectorSummary own = view.summary();
    String name = view.configuration().directorName().orElse(own.name());
    members.add(new Member(name, true, own.site(), own, "", traffic.local()));
    return of(members);
  }

  static ClusterReport of(List<Member> members) {
    Map<String, List<ClientCounts>> sites = new TreeMap<>();
    for (Member member : members) {
      if (member.site != null) {
        sites
            .computeIfAbsent(member.site, _ -> new ArrayList<>())
            .addAll(Stream.ofNullable(member.clients).toList());
      }
    }
    return new ClusterReport(
        members.stream()
            .sorted(
                Comparator.comparing((Member member) -> Objects.toString(member.site, ""))
                    .thenComparing(Member::name))
            .map(ClusterReports::row)
            .toList(),
        sites.entrySet().stream()
            .map(site ->
                new ClusterReport.Site(
                    site.getKey(),
                    site.getValue().stream()
                        .reduce(ClientCounts::plus)
                        .map(ClusterReport.Rates::of)
                        .orElse(null)))
            .toList());
  }

  private static Member member(OtherDirector other, @Nullable ClientCounts clients) {
    Peer peer = other.peer();
    return new Member(
        Objects.requireNonNullElse(other.name(), Addresses.text(other.address())),
        false,
        other.site(),
        other.summary(),
        peer == null ? "connection sync does not connect to it" : peer.inbound().reason(),
        clients);
  }

  private static ClusterReport.Director row(Member member) {
    DirectorSummary summary = member.summary;
    Optional<PeerReport> report = Optional.ofNullable(summary).map(DirectorSummary::report);
    return new ClusterReport.Director(
        member.name,
        member.here,
        member.site,
        summary == null ? "unreachable" : state(summary),
        summary == null ? member.absence : reason(summary),
        report.map(PeerReport::version).filter(version -> !version.isEmpty()).orElse(null),
        report.map(PeerReport::revision).flatMap(ClusterReports::number).orElse(null),
        member.clients == null ? null : ClusterReport.Rates.of(member.clients));
  }

  private static Optional<Long> number(PeerReport.FileRevision revision) {
    try {
      return Optional.of(Revision.parse(revision.line()).number());
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private static String state(DirectorSummary summary) {
    boolean drained = isDrained(summary);
    String state =
        Stream.concat(
                role(summary).map(it -> drained ? "drained" : StatusReports.wireName(it)).stream(),
                routeClass(summary).stream())
            .collect(Collectors.joining("/"));
    return !state.isEmpty() ? state : drained ? "drained" : "unknown";
  }

  /** 0.4.0 reports no class, but only the addresses that it offers to the routers. */
  private static Optional<String> routeClass(DirectorSummary summary) {
    return routes(summary)
        .map(DrainStatus.Routes::worstClass)
        .or(() ->
            summary.announced().stream()
                .findFirst()
                .map(address -> summary.backupCause(address) == null ? "up" : "backup"));
  }

  private static String reason(DirectorSummary summary) {
    Optional<DrainStatus.Routes> routes = routes(summary);
    if (routes.filter(it -> it.newClients() == DrainStatus.NewClients.LOST).isPresent()) {
      return "has lost its clients, while others keep theirs";
    }
    Optional<String> ofRoutes = routes.map(DrainStatus.Routes::reason).filter(it -> !it.isEmpty());
    if (ofRoutes.isPresent() || isDrained(summary)) {
      return ofRoutes.orElse(
          role(summary).filter(State.MASTER::equals).isPresent()
              ? "drained by an operator, but still MASTER"
              : "drained by an operator");
    }
    String site = summary.site();
    if (site != null && summary.siteCommands().isDrained(site)) {
      return "the site is drained, until 'undrain site " + site + "'";
    }
    boolean isImpaired =
        summary.routers().stream().anyMatch(router -> router.state() == State.FAULT)
            || (summary.health() != null && !summary.health().unforwarded().isEmpty());
    return Stream.ofNullable(isImpaired ? summary.report() : null)
        .flatMap(report -> report.problems().stream())
        .map(PeerReport.ProblemLine::summary)
        .findFirst()
        .orElse("");
  }

  private static Optional<State> role(DirectorSummary summary) {
    return ROLES.stream()
        .filter(state -> summary.routers().stream().anyMatch(router -> router.state() == state))
        .findFirst();
  }

  private static Optional<DrainStatus.Routes> routes(DirectorSummary summary) {
    return Optional.ofNullable(summary.drainStatus()).map(DrainStatus::routes);
  }

  static boolean isDrained(DirectorSummary summary) {
    return summary.drainStatus() != null && summary.drainStatus().drained();
  }
}

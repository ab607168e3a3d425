package dev.sluice.director.site;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.SiteCondition;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SiteRole;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.readiness.OperatorDrains;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SiteState;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the overview of all sites (data centers) for the status: which directors each site has,
 * and whether it serves, is drained or is unreachable. It combines the {@code cluster} block, the
 * peers' summaries and the known site drains. It keeps no state, and computes each result on demand
 * on the core thread.
 */
public record SiteOverviewBuilder(
    Supplier<Configuration> configuration,
    ServiceCatalog catalog,
    PeerTracker peers,
    OperatorDrains drains,
    SiteHealth health) {

  /**
   * Ranks the states that the directors of one site report; the greatest represents the site. A
   * director that has clients ranks higher, because its state is what the clients experience. Among
   * those, the healthiest ranks highest, because clients go there.
   */
  private static final Comparator<SiteState> BY_RELEVANCE =
      Comparator.comparing(SiteState::hasClients)
          .thenComparing(SiteState::healthy)
          .thenComparingInt(SiteState::serversUp);

  private static final Set<SiteCondition> NOT_SERVING =
      Set.of(SiteCondition.DRAINED, SiteCondition.UNREACHABLE, SiteCondition.DOWN);

  /**
   * A director of the cluster other than this one.
   *
   * @param name its name in the {@code cluster} block, or else the one that it has reported
   * @param peer null if connection sync does not connect to it
   */
  public record OtherDirector(
      @Nullable String name, InetAddress address, @Nullable String site, @Nullable Peer peer) {
    /** Returns what the director reports, or null if it is not connected. */
    public @Nullable DirectorSummary summary() {
      return peer == null ? null : peer.summary();
    }
  }

  /**
   * A director and the state that it reports for its site. The state is null if the director
   * reports none.
   */
  private record DirectorReport(SiteReport.Director director, @Nullable SiteState state) {}

  /** Returns the peers, and then the other members of the {@code cluster} block. */
  public List<OtherDirector> otherDirectors() {
    Cluster cluster = configuration.get().cluster();
    String self = configuration.get().directorName().orElse(null);
    List<Cluster.Director> unconnected =
        new ArrayList<>(cluster == null ? List.of() : cluster.directors());
    unconnected.removeIf(member -> member.name().equals(self));
    List<OtherDirector> all = new ArrayList<>();
    for (Peer peer : peers.all()) {
      Optional<Cluster.Director> entry = entryOf(peer);
      entry.ifPresent(unconnected::remove);
      if (!peer.isSelf()) {
        String name = entry.map(Cluster.Director::name).orElse(peer.name());
        all.add(new OtherDirector(name, peer.address(), siteOf(peer), peer));
      }
    }
    unconnected.forEach(
        member -> all.add(new OtherDirector(member.name(), member.address(), member.site(), null)));
    return all;
  }

  /**
   * Returns whether a server that a peer has connections to is missing here by design. That is the
   * case if the peer is in another site, and either the service exists only in that site, or the
   * common configuration file gives each site its own servers.
   */
  public boolean isOtherSiteServer(InetAddress address, VirtualServer.Key service, RealKey server) {
    String localSite = drains.siteName();
    Peer peer =
        localSite == null
            ? null
            : peers.all().stream().filter(p -> p.address().equals(address)).findAny().orElse(null);
    String peerSite = peer == null ? null : siteOf(peer);
    return peer != null
        && peerSite != null
        && !peerSite.equals(localSite)
        && (!catalog.isConfigured(service) || entryOf(peer).map(Cluster.Director::site).isPresent())
        && catalog.lacksServer(service, server);
  }

  /** Returns the directors to which the {@code cluster} block assigns a site. */
  private Stream<Cluster.Director> directorsWithSite() {
    return Stream.ofNullable(configuration.get().cluster())
        .flatMap(cluster -> cluster.directors().stream())
        .filter(director -> director.site() != null);
  }

  private Optional<Cluster.Director> entryOf(Peer peer) {
    return Optional.ofNullable(configuration.get().cluster())
        .flatMap(cluster -> cluster.entryOf(peer.address(), peer.name()));
  }

  private @Nullable String siteOf(Peer peer) {
    return peer.summary() != null && peer.site() != null
        ? peer.site()
        : entryOf(peer).map(Cluster.Director::site).orElse(peer.site());
  }

  /** Returns the section of the status about sites, or null if this director has no site. */
  public @Nullable SiteReport report() {
    Site localSite = drains.site();
    if (localSite == null) {
      return null;
    }
    List<SiteReport.Line> lines =
        reportsBySite(localSite.name()).entrySet().stream()
            .map(e -> toStatusLine(e.getKey(), e.getValue()))
            .toList();
    return new SiteReport(
        localSite.name(),
        drains.isSiteDrained()
            ? SiteRole.DRAINED
            : localSite.backup() ? SiteRole.BACKUP : SiteRole.UP,
        health.addresses(),
        lines.stream()
            .skip(1)
            .map(this::toOtherSite)
            .filter(other -> other.drained() || !other.directors().isEmpty())
            .sorted(Comparator.comparing(SiteReport.Other::name))
            .toList(),
        lines);
  }

  /** Returns a problem if a site is drained while no other site is known to serve. */
  public List<Problem> problems() {
    SiteReport report = drains.siteCommands().bySite().isEmpty() ? null : report();
    List<SiteReport.Line> all = report == null ? List.of() : report.sites();
    List<String> drained =
        all.stream().map(SiteReport.Line::name).filter(drains.siteCommands()::isDrained).toList();
    if (drained.isEmpty()
        || all.size() == 1
        || !all.stream().allMatch(site -> NOT_SERVING.contains(site.state()))) {
      return List.of();
    }
    if (drained.size() == all.size()) {
      return List.of(
          ProblemCode.ALL_SITES_DRAINED.of(
              Subject.DIRECTOR,
              "every site is drained (%s): name servers find no healthy site, and routers have no site to prefer"
                  .formatted(String.join(", ", drained))));
    }
    return List.of(
        ProblemCode.ALL_SITES_DRAINED.of(
            Subject.DIRECTOR,
            all.stream()
                .map(site -> site.name() + " is " + site.state().wireName())
                .collect(Collectors.joining(", ", "no site is known to serve: ", "")),
            // The remedy is conditional, because a site that is unreachable from here may still
            // serve its clients.
            "unless clients still reach another site, run 'sluice undrain site %s'"
                .formatted(drained.getFirst())));
  }

  private SiteReport.Other toOtherSite(SiteReport.Line site) {
    return new SiteReport.Other(
        site.name(),
        drains.siteCommands().isDrained(site.name()),
        site.directors().stream()
            .filter(SiteReport.Director::reachable)
            .flatMap(director -> Stream.ofNullable(director.address()))
            .toList());
  }

  /**
   * Returns the directors of each site. The local site comes first, then the sites of the {@code
   * cluster} block in its order, and then all others.
   */
  private Map<String, List<DirectorReport>> reportsBySite(String localSite) {
    Map<String, List<DirectorReport>> all = new LinkedHashMap<>();
    String self = configuration.get().directorName().orElse(null);
    add(
        all,
        localSite,
        new DirectorReport(
            new SiteReport.Director(
                self, /* address= */ null, /* here= */ true, /* reachable= */ true),
            health.state()));
    directorsWithSite().forEach(director -> all.putIfAbsent(director.site(), new ArrayList<>()));
    otherDirectors().forEach(other -> add(all, other.site(), directorReport(other)));
    drains.siteCommands().bySite().keySet().stream()
        .filter(drains.siteCommands()::isDrained)
        .sorted()
        .forEach(name -> all.putIfAbsent(name, List.of()));
    return all;
  }

  private static void add(
      Map<String, List<DirectorReport>> bySite, @Nullable String site, DirectorReport report) {
    if (site != null) {
      bySite.computeIfAbsent(site, _ -> new ArrayList<>()).add(report);
    }
  }

  private static DirectorReport directorReport(OtherDirector other) {
    DirectorSummary summary = other.summary();
    return new DirectorReport(
        new SiteReport.Director(
            other.name(), Addresses.text(other.address()), false, summary != null),
        summary == null || summary.drainStatus() == null ? null : summary.drainStatus().site());
  }

  private SiteReport.Line toStatusLine(String name, List<DirectorReport> reports) {
    List<SiteReport.Director> directors = reports.stream().map(DirectorReport::director).toList();
    SiteState siteState =
        reports.stream()
            .map(DirectorReport::state)
            .filter(Objects::nonNull)
            .max(BY_RELEVANCE)
            .orElse(null);
    SiteCondition state =
        drains.siteCommands().isDrained(name)
            ? SiteCondition.DRAINED
            : directors.stream().anyMatch(SiteReport.Director::reachable)
                ? condition(siteState)
                : SiteCondition.UNREACHABLE;
    return siteState == null
        ? new SiteReport.Line(
            name, state, /* healthy= */ null, /* serversUp= */ null, /* servers= */ null, directors)
        : new SiteReport.Line(
            name,
            state,
            siteState.healthy(),
            siteState.serversUp(),
            siteState.servers(),
            directors);
  }

  private static SiteCondition condition(@Nullable SiteState siteState) {
    if (siteState == null) {
      return SiteCondition.UNKNOWN;
    }
    if (siteState.borrows()) {
      return SiteCondition.BORROWING;
    }
    return !siteState.healthy()
        ? SiteCondition.DOWN
        : siteState.standby() ? SiteCondition.STANDBY : SiteCondition.SERVING;
  }
}

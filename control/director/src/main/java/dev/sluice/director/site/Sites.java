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
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.readiness.Drains;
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

/** All sites, from the block {@code cluster} and from what the peers say. It keeps no state. */
public record Sites(
    Supplier<Configuration> running,
    ServiceCatalog catalog,
    Peers peers,
    Drains drains,
    SiteHealth health) {

  /** Clients meet the directors that have them, and go to the best of those. */
  private static final Comparator<SiteState> TELLS_MOST =
      Comparator.comparing(SiteState::hasClients)
          .thenComparing(SiteState::healthy)
          .thenComparingInt(SiteState::serversUp);

  private static final Set<SiteCondition> NOT_SERVING =
      Set.of(SiteCondition.DRAINED, SiteCondition.UNREACHABLE, SiteCondition.DOWN);

  /** A director, and how it sees its site; null: it does not say. */
  private record Witness(SiteReport.Director director, @Nullable SiteState state) {}

  /**
   * Whether a peer's connections to a server are of no use here by design: the peer is in another
   * site, and either the service is that site's own, or the common file gives us other servers.
   */
  public boolean isForeign(InetAddress address, VirtualServer.Key service, RealKey server) {
    String own = drains.siteName();
    Peer peer =
        own == null
            ? null
            : peers.all().stream().filter(p -> p.address().equals(address)).findAny().orElse(null);
    String its = peer == null ? null : siteOf(peer);
    return peer != null
        && its != null
        && !its.equals(own)
        && (!catalog.isConfigured(service) || entryOf(peer).isPresent())
        && catalog.lacks(service, server);
  }

  /** The directors to which the block gives a site. */
  private Stream<Cluster.Director> entries() {
    return Stream.ofNullable(running.get().cluster())
        .flatMap(cluster -> cluster.directors().stream())
        .filter(director -> director.site() != null);
  }

  private Optional<Cluster.Director> entryOf(Peer peer) {
    return Optional.ofNullable(running.get().cluster())
        .flatMap(cluster -> cluster.entryOf(peer.address(), peer.name()))
        .filter(director -> director.site() != null);
  }

  private @Nullable String siteOf(Peer peer) {
    return peer.summary() != null && peer.site() != null
        ? peer.site()
        : entryOf(peer).map(Cluster.Director::site).orElse(peer.site());
  }

  /** The status's part; null: there is no site. */
  public @Nullable SiteReport report() {
    Site own = drains.site();
    if (own == null) {
      return null;
    }
    List<SiteReport.Line> lines =
        witnesses(own.name()).entrySet().stream().map(e -> line(e.getKey(), e.getValue())).toList();
    return new SiteReport(
        own.name(),
        drains.isSiteDrained() ? SiteRole.DRAINED : own.backup() ? SiteRole.BACKUP : SiteRole.UP,
        health.addresses(),
        lines.stream()
            .skip(1)
            .map(this::other)
            .filter(other -> other.drained() || !other.directors().isEmpty())
            .sorted(Comparator.comparing(SiteReport.Other::name))
            .toList(),
        lines);
  }

  /** That a site is drained while no other is known to serve, if so. */
  public List<Problem> problems() {
    SiteReport report = drains.orders().bySite().isEmpty() ? null : report();
    List<SiteReport.Line> all = report == null ? List.of() : report.sites();
    List<String> drained =
        all.stream().map(SiteReport.Line::name).filter(drains.orders()::drained).toList();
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
                .map(site -> site.name() + " is " + site.state().word())
                .collect(Collectors.joining(", ", "no site is known to serve: ", "")),
            // An unreachable site may only be cut off from this one.
            "unless clients still reach another site, run 'sluice undrain site %s'"
                .formatted(drained.getFirst())));
  }

  private SiteReport.Other other(SiteReport.Line site) {
    return new SiteReport.Other(
        site.name(),
        drains.orders().drained(site.name()),
        site.directors().stream()
            .filter(SiteReport.Director::reachable)
            .flatMap(director -> Stream.ofNullable(director.address()))
            .toList());
  }

  /** By site: ours, those of the block in its order, and then all others. */
  private Map<String, List<Witness>> witnesses(String own) {
    Map<String, List<Witness>> all = new LinkedHashMap<>();
    String self = running.get().directorName().orElse(null);
    add(
        all,
        own,
        new Witness(
            new SiteReport.Director(
                self, /* address= */ null, /* here= */ true, /* reachable= */ true),
            health.state()));
    entries().forEach(director -> all.putIfAbsent(director.site(), new ArrayList<>()));
    List<Cluster.Director> unheard =
        new ArrayList<>(entries().filter(director -> !director.name().equals(self)).toList());
    for (Peer peer : peers.all()) {
      Optional<Cluster.Director> entry = entryOf(peer);
      entry.ifPresent(unheard::remove);
      String name = entry.map(Cluster.Director::name).orElse(peer.name());
      add(all, siteOf(peer), witness(name, peer.address(), peer.summary()));
    }
    unheard.forEach(one -> add(all, one.site(), witness(one.name(), one.address(), null)));
    drains.orders().bySite().keySet().stream()
        .filter(drains.orders()::drained)
        .sorted()
        .forEach(name -> all.putIfAbsent(name, List.of()));
    return all;
  }

  private static void add(Map<String, List<Witness>> to, @Nullable String site, Witness witness) {
    if (site != null) {
      to.computeIfAbsent(site, _ -> new ArrayList<>()).add(witness);
    }
  }

  private static Witness witness(
      @Nullable String name, InetAddress address, @Nullable DirectorSummary its) {
    return new Witness(
        new SiteReport.Director(name, Addresses.text(address), false, its != null),
        its == null || its.standing() == null ? null : its.standing().site());
  }

  private SiteReport.Line line(String name, List<Witness> witnesses) {
    List<SiteReport.Director> directors = witnesses.stream().map(Witness::director).toList();
    SiteState seen =
        witnesses.stream()
            .map(Witness::state)
            .filter(Objects::nonNull)
            .max(TELLS_MOST)
            .orElse(null);
    SiteCondition state =
        drains.orders().drained(name)
            ? SiteCondition.DRAINED
            : directors.stream().anyMatch(SiteReport.Director::reachable)
                ? condition(seen)
                : SiteCondition.UNREACHABLE;
    return seen == null
        ? new SiteReport.Line(
            name, state, /* healthy= */ null, /* serversUp= */ null, /* servers= */ null, directors)
        : new SiteReport.Line(
            name, state, seen.healthy(), seen.serversUp(), seen.servers(), directors);
  }

  private static SiteCondition condition(@Nullable SiteState seen) {
    if (seen == null) {
      return SiteCondition.UNKNOWN;
    }
    if (seen.borrows()) {
      return SiteCondition.BORROWING;
    }
    return !seen.healthy()
        ? SiteCondition.DOWN
        : seen.standby() ? SiteCondition.STANDBY : SiteCondition.SERVING;
  }
}

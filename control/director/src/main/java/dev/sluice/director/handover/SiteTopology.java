package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.api.status.RouteState;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.Site;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.symptom.DeadTunnel;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of which directors are in which site (data center) and which addresses they announce
 * to routers, as far as this director knows. {@link SiteDrainRules} uses it to find out whether
 * other sites can take the clients of one site. It is immutable.
 *
 * @param site the site that is to be drained or undrained
 * @param directors this director and all peers that report to it
 * @param siteDrains which sites are currently drained
 * @param weakAddresses addresses that the site may announce only with a less preferred route (the
 *     class {@code drain}). Such a route still attracts the clients if no other site has a better
 *     one
 */
record SiteTopology(
    String site,
    List<Director> directors,
    SiteDrainCommands siteDrains,
    Set<InetAddress> weakAddresses) {
  /** The reason why an address cannot leave the site. */
  static final String NO_OTHER_ANNOUNCER =
      "no director of another site announces it as up or backup, to a router";

  /**
   * One director of the cluster.
   *
   * @param name the director's address, or "this director"
   * @param site the director's site, or null if it has none or runs a release without sites
   * @param announced the addresses that it announces with the class {@code up} or {@code backup}
   * @param inSync whether connection sync between it and this director keeps up in both directions
   * @param networks the networks of its site's servers
   * @param deadTunnels the tunnels to other sites whose probes fail there
   */
  record Director(
      String name,
      @Nullable String site,
      Set<InetAddress> announced,
      boolean inSync,
      List<Net> networks,
      List<DeadTunnel> deadTunnels) {
    /** Returns the addresses that both directors announce. */
    Set<InetAddress> sharedWith(Director other) {
      return announced.stream().filter(other.announced::contains).collect(Collectors.toSet());
    }
  }

  /** Returns this director, followed by the peers that report to it. */
  static List<Director> directorsOf(HandoverContext context) {
    List<Director> directors = new ArrayList<>();
    Site own = context.drains().site();
    directors.add(
        new Director(
            DirectorServingState.LOCAL_NAME,
            context.drains().siteName(),
            context.announcements().offeredAddresses(),
            /* inSync= */ true,
            own == null ? List.of() : own.tiers().networks(),
            context.localHealth().deadTunnels()));
    for (Peer peer : context.peers().all()) {
      DirectorSummary summary = peer.summary();
      if (summary != null) {
        boolean inSync = peer.outbound().isKeepingUp() && peer.inbound().isKeepingUp();
        DrainStatus status = summary.drainStatus();
        directors.add(
            new Director(
                Addresses.text(peer.address()),
                summary.site(),
                summary.announced(),
                inSync,
                status == null ? List.of() : status.networks(),
                status == null ? List.of() : status.deadTunnels()));
      }
    }
    return directors;
  }

  /**
   * Returns why the site cannot be drained at all, or null if that depends only on its individual
   * addresses.
   */
  @Nullable String refusal() {
    if (siteDirectors().isEmpty()) {
      List<String> knownSites =
          directors.stream()
              .map(Director::site)
              .filter(Objects::nonNull)
              .distinct()
              .sorted()
              .toList();
      return "no director of a site '"
          + site
          + "' is known here"
          + (knownSites.isEmpty() ? "" : ", but of " + String.join(", ", knownSites))
          + HandoverMessages.FORCE_HINT;
    }
    if (otherDirectors().isEmpty()) {
      return directors.stream()
              .map(Director::site)
              .filter(other -> !site.equals(other))
              .findFirst()
              .map(other ->
                  "site "
                      + other
                      + " is drained, and no other one is left for the clients: 'sluice undrain site "
                      + other
                      + "' first")
              .orElse(
                  "no director of another site is reachable: connection_sync needs a peer line"
                      + " for the directors of all sites, and 'sluice get peers' says why one is down")
          + HandoverMessages.FORCE_HINT;
    }
    return directors.stream()
        .filter(d -> !d.inSync)
        .findFirst()
        .map(d ->
            "connections are not in sync with "
                + d.name
                + ": 'sluice get peers' says why"
                + HandoverMessages.FORCE_HINT)
        .orElse(null);
  }

  /**
   * Returns the addresses that the site announces, each with the directors that would take its
   * clients. One of the {@code weakAddresses} is included only if no other site announces it,
   * because its clients are elsewhere already otherwise.
   */
  List<Announced> addressMoves() {
    return Stream.concat(
            siteDirectors().stream().flatMap(d -> d.announced.stream()),
            weakAddresses.stream().filter(address -> addressMove(address).obstacle() != null))
        .distinct()
        .map(this::addressMove)
        .sorted(Comparator.comparing(Announced::address))
        .toList();
  }

  private Announced addressMove(InetAddress address) {
    List<String> announcers =
        otherDirectors().stream()
            .filter(d -> d.announced.contains(address))
            .map(Director::name)
            .toList();
    return new Announced(
        Addresses.text(address),
        RouteState.DRAIN,
        announcers,
        announcers.isEmpty() ? NO_OTHER_ANNOUNCER + HandoverMessages.FORCE_HINT : null);
  }

  /** Returns the directors inside the site. */
  List<Director> siteDirectors() {
    return directors.stream().filter(d -> site.equals(d.site)).toList();
  }

  /** Returns the directors outside the site, except for those whose own site is drained. */
  List<Director> otherDirectors() {
    return directors.stream()
        .filter(d -> d.site == null || !(site.equals(d.site) || siteDrains.isDrained(d.site)))
        .toList();
  }
}

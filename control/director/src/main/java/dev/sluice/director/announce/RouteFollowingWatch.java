package dev.sluice.director.announce;

import dev.sluice.announce.AnnouncementStatus;
import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.readiness.OperatorDrains;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.DrainStatus.BackupCause;
import dev.sluice.sync.DrainStatus.NewClients;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Notices when routers do not send new clients where the route classes say: they stay away from the
 * class up, or come to a class that a peer beats. It also notices when name servers keep sending
 * clients to a drained site. Only they can repair that, so it moves nothing.
 *
 * <p>It remembers in which seconds a client came, not how many, so that a quiet night or a small
 * share of the clients raises no warning.
 */
public final class RouteFollowingWatch {
  /** Routers get this long to follow a new class. */
  private static final int WINDOW_SECONDS = 30;

  /** Clients come steadily if they came in this many seconds of the window. */
  private static final int STEADY_SECONDS = 25;

  /** A director counts as serving if it has had a client within this time. */
  private static final int RECENT_SECONDS = 3;

  /** Caches of DNS records get this long, because their TTL is not known here. */
  private static final int TTL_SECONDS = 300;

  private final VipOwnershipTable addresses;
  private final AnnouncementController announcements;
  private final ReadinessEvaluator readiness;
  private final OperatorDrains drains;

  /** Has a bit for each second with a client of the class up. The lowest bit is the newest. */
  private long wanted;

  /** Likewise, for the addresses that a peer announces with a better class. */
  private long unwanted;

  /** Likewise, for the other addresses of a site that name servers should have left by now. */
  private long unwantedByDns;

  private long secondsReplaced;
  private long secondsUp;
  private boolean wasSteady;
  private NewClients newClients = NewClients.FEW;
  private @Nullable AnnouncementStatus outranked;

  /** Creates a watch that has seen no client yet. */
  public RouteFollowingWatch(
      VipOwnershipTable addresses,
      AnnouncementController announcements,
      ReadinessEvaluator readiness,
      OperatorDrains drains) {
    this.readiness = readiness;
    this.drains = drains;
    this.addresses = addresses;
    this.announcements = announcements;
  }

  /** Records the last second's clients. */
  public void on(DirectorInput.Clients clients) {
    AnnounceReporter routes = announcements.reporter();
    boolean isReplaced = drains.isSiteDrained() && readiness.otherSites().anyHealthy();
    secondsReplaced = isReplaced ? secondsReplaced + 1 : 0;
    Set<InetAddress> reached =
        routes == null && !isReplaced
            ? Set.of()
            : Stream.concat(clients.served().stream(), clients.unserved().stream())
                .flatMap(service -> addresses.addressesOf(service).stream())
                .collect(Collectors.toSet());
    boolean isStrayByDns =
        secondsReplaced > TTL_SECONDS && !addresses.owners().announced().containsAll(reached);
    unwantedByDns = unwantedByDns << 1 | (isStrayByDns ? 1 : 0);
    if (routes == null) {
      unwanted = 0;
      secondsUp = 0;
      return;
    }
    Optional<AnnouncementStatus> stray =
        routes.addresses().stream()
            .filter(route -> reached.contains(route.address()) && isOutranked(route, routes))
            .findFirst();
    unwanted = unwanted << 1 | (stray.isPresent() ? 1 : 0);
    outranked = stray.orElse(outranked);
    List<InetAddress> up =
        routes.addresses().stream()
            .filter(route -> route.announced() == RouteClass.UP)
            .map(AnnouncementStatus::address)
            .toList();
    secondsUp = up.isEmpty() ? 0 : secondsUp + 1;
    wanted = up.isEmpty() ? 0 : wanted << 1 | (up.stream().anyMatch(reached::contains) ? 1 : 0);
    newClients = evaluate(up, routes);
  }

  private NewClients evaluate(List<InetAddress> up, AnnounceReporter routes) {
    if (isSteady(wanted)) {
      wasSteady = true;
      return NewClients.STEADY;
    }
    // A single second with a client may be a probe.
    boolean silent = count(wanted, WINDOW_SECONDS / 2) <= 1;
    if (!silent && secondsUp >= Long.SIZE && Long.bitCount(wanted) < STEADY_SECONDS) {
      wasSteady = false;
    }
    return silent
            && wasSteady
            && secondsUp >= WINDOW_SECONDS
            && up.stream()
                .flatMap(address -> routes.announcingPeers(address).stream())
                .anyMatch(peer -> newClientsOf(peer) == NewClients.STEADY)
        ? NewClients.LOST
        : NewClients.FEW;
  }

  private static boolean isSteady(long seconds) {
    return count(seconds, WINDOW_SECONDS) >= STEADY_SECONDS && count(seconds, RECENT_SECONDS) > 0;
  }

  private static int count(long seconds, int last) {
    return Long.bitCount(seconds & ((1L << last) - 1));
  }

  private static boolean isOutranked(AnnouncementStatus route, AnnounceReporter routes) {
    return route.announced() != null
        && route.announced() != RouteClass.UP
        && routes.announcingPeers(route.address()).stream()
            .flatMap(peer -> Stream.ofNullable(peer.summary()))
            .anyMatch(peer ->
                route.announced() != RouteClass.BACKUP
                    || peer.backupCause(route.address()) == null);
  }

  private static Optional<DrainStatus.Routes> routesOf(Peer peer) {
    return Optional.ofNullable(peer.summary())
        .map(DirectorSummary::drainStatus)
        .map(DrainStatus::routes);
  }

  /** Returns what a peer reports about its new clients. */
  public static NewClients newClientsOf(Peer peer) {
    return routesOf(peer).map(DrainStatus.Routes::newClients).orElse(NewClients.FEW);
  }

  /** Returns whether this director's clients have stopped coming, while a peer's have not. */
  public boolean hasLostClients() {
    return secondsUp > 0 && newClients == NewClients.LOST;
  }

  /** Returns the report for the peers, or null if the configuration announces nothing. */
  public DrainStatus.@Nullable Routes report() {
    AnnounceReporter routes = announcements.reporter();
    if (routes == null || routes.addresses().isEmpty()) {
      return null;
    }
    Map<InetAddress, BackupCause> backups = new LinkedHashMap<>();
    for (AnnouncementStatus route : routes.addresses()) {
      if (route.announced() == RouteClass.BACKUP) {
        backups.put(
            route.address(),
            route.decisive() == null ? BackupCause.CONFIGURED : BackupCause.SHORTAGE);
      }
    }
    AnnouncementStatus worst =
        Collections.max(
            routes.addresses(),
            Comparator.comparing(
                route -> exportedClass(route, routes.router()),
                Comparator.nullsLast(Comparator.<RouteClass>naturalOrder())));
    return new DrainStatus.Routes(
        RouteClass.wireName(exportedClass(worst, routes.router())),
        reason(worst, routes.router()),
        newClients,
        backups);
  }

  /** Returns the class that routers get, or null if they get no route. */
  private static @Nullable RouteClass exportedClass(
      AnnouncementStatus route, RoutingDaemonSnapshot router) {
    return router.exporting(route.address()).isEmpty() ? null : route.announced();
  }

  private static String reason(AnnouncementStatus route, RoutingDaemonSnapshot router) {
    boolean isExported = exportedClass(route, router) != null;
    if (route.announced() == null || (isExported && route.announced() != RouteClass.UP)) {
      return route.lastingReason();
    }
    if (!router.troubles().isEmpty()) {
      return router.troubles().getFirst().diagnosis().fact();
    }
    return isExported ? "" : "the routing daemon does not export the route yet";
  }

  /** Returns a problem for each way in which routers do not follow. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    if (hasLostClients()) {
      all.add(
          ProblemCode.CLIENTS_MISDIRECTED.of(
              Subject.DIRECTOR,
              "announce: this director announces up, but has lost its clients, while a peer keeps getting new ones",
              "check that its router passes the route on, and that the routers spread clients with ECMP"));
    }
    if (outranked != null && isSteady(unwanted)) {
      all.add(
          ProblemCode.CLIENTS_MISDIRECTED.of(
              Subject.address(outranked.address()),
              "announce: %s has the class %s here, but keeps getting new clients, although a peer announces a better class"
                  .formatted(
                      Addresses.text(outranked.address()),
                      RouteClass.wireName(outranked.announced())),
              "routers beyond the neighboring AS do not get the MED: rank the routes by their communities there, or use the option --prepend of 'sluice announce-config'"));
    }
    if (isSteady(unwantedByDns)) {
      all.add(
          ProblemCode.CLIENTS_MISDIRECTED.of(
              Subject.of(Subject.Kind.SITE, String.valueOf(drains.siteName())),
              "site %s has been drained for more than %d minutes, but keeps getting new clients, although another site serves"
                  .formatted(drains.siteName(), TTL_SECONDS / 60),
              "check that the name servers poll /healthz, that the record's TTL has passed, and that no client has the VIP in its configuration"));
    }
    return all;
  }
}

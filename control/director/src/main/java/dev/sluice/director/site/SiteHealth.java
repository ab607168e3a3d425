package dev.sluice.director.site;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.SiteReport;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.director.readiness.Drains;
import dev.sluice.director.readiness.Hold;
import dev.sluice.director.readiness.Purpose;
import dev.sluice.director.readiness.Readiness;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.pool.OwnServers;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SiteState;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The block {@code site}: how the site's own servers stand, and the health of each address. */
public final class SiteHealth {
  /** Counting visits every server, so each thousand of them earns a rest until the next count. */
  private static final long REST_NANOS = Moment.SECOND / 100;

  private final AddressTable addresses;
  private final ServiceCatalog catalog;
  private final PlaneLoader loader;
  private final Readiness readiness;
  private final Drains drains;
  private final Peers peers;
  private final Reach reach;
  private final Outbox out;
  private Readiness.@Nullable Basis basis;
  private boolean atHome;
  private List<AddressHealth.Service> judged = List.of();
  private List<SiteReport.Address> health = List.of();
  private @Nullable SiteState state;
  private boolean counted;
  private long countAt = Long.MIN_VALUE;

  /** The pools of which a server has passed its checks since the start. */
  private Set<VirtualServer.Key> checked = Set.of();

  /** Connects the parts. */
  public SiteHealth(
      AddressTable addresses,
      ServiceCatalog catalog,
      PlaneLoader loader,
      Readiness readiness,
      Drains drains,
      Peers peers,
      Reach reach,
      Outbox out) {
    this.addresses = addresses;
    this.catalog = catalog;
    this.loader = loader;
    this.readiness = readiness;
    this.drains = drains;
    this.peers = peers;
    this.reach = reach;
    this.out = out;
  }

  /** Judges the addresses, if something has changed. */
  public void reconcile(Moment now) {
    Site site = drains.site();
    if (site == null) {
      judged = List.of();
      state = null;
      basis = null;
      return;
    }
    Readiness.Basis next = readiness.basis();
    if (!next.equals(basis)) {
      update(site, next);
      counted = false;
    }
    if (!counted && now.nanos() >= countAt) {
      counted = true;
      count(site, now);
    }
  }

  private void count(Site site, Moment now) {
    Map<InetAddress, Boolean> servers = new HashMap<>();
    long visited = 0;
    for (ServicePool pool : catalog.all()) {
      pool.ownServing()
          .forEach((server, up) -> servers.merge(server.address(), up, Boolean::logicalAnd));
      visited += pool.config().realServers().size();
    }
    countAt = now.nanos() + visited / 1_000 * REST_NANOS;
    state =
        new SiteState(
            judged.stream().anyMatch(s -> !addresses.isElsewhere(s.key())),
            site.backup(),
            // Borrowing dead servers helps nobody.
            judged.stream()
                .anyMatch(s -> s.own().borrows() && !readiness.of(s.key()).contains(Hold.QUORUM)),
            isHealthy(),
            (int) servers.values().stream().filter(up -> up).count(),
            servers.size());
  }

  /** A service by firewall mark may have no known address. */
  private boolean isHealthy() {
    return health.isEmpty()
        ? judged.isEmpty()
            || judged.stream()
                .anyMatch(s -> s.holds().stream().noneMatch(h -> h.counts(Purpose.SITE_HEALTH)))
        : health.stream().anyMatch(SiteReport.Address::healthy);
  }

  private void update(Site site, Readiness.Basis next) {
    basis = next;
    judged = judge();
    atHome = site.tiers().networks().stream().anyMatch(addresses::hasOwnAddressIn);
    health = health(site, next.active().stream().anyMatch(h -> h.counts(Purpose.SITE_HEALTH)));
    // While the plane is loaded, the file stays as the daemon before left it.
    if (!loader.isAwaited() && site.healthFile() != null) {
      out.set(new Effect.PublishHealth(health));
    }
  }

  private List<AddressHealth.Service> judge() {
    List<AddressHealth.Service> all = new ArrayList<>();
    Set<VirtualServer.Key> passed = new HashSet<>();
    catalog
        .poolsByService()
        .forEach((key, pool) -> {
          OwnServers own = pool.ownServers();
          if (own != null) {
            List<Hold> holds = new ArrayList<>(readiness.of(key));
            if (!own.quorate()) {
              // It says more than the service's own quorum.
              holds.remove(Hold.QUORUM);
              holds.add(Hold.SITE_QUORUM);
            }
            if (checked.contains(pool.key()) || pool.proven()) {
              passed.add(pool.key());
            }
            // With ha_suspend no check comes, and a VRRP backup would say DOWN for good.
            if (!passed.contains(pool.key()) && !addresses.suspendsChecks(pool.config())) {
              holds.add(Hold.FIRST_CHECK);
            }
            all.add(new AddressHealth.Service(key, holds, own));
          }
        });
    checked = passed;
    return all;
  }

  private List<SiteReport.Address> health(Site site, boolean awaitsOrders) {
    Map<InetAddress, List<AddressHealth.Service>> byAddress = new LinkedHashMap<>();
    for (AddressHealth.Service service : judged) {
      for (InetAddress address : addresses.of(service.key())) {
        byAddress.computeIfAbsent(address, _ -> new ArrayList<>()).add(service);
      }
    }
    AddressHealth.Order order =
        drains.isSiteDrained()
            ? AddressHealth.Order.DRAINED
            : awaitsOrders ? AddressHealth.Order.AWAITED : AddressHealth.Order.NONE;
    boolean ofAll = readiness.needsAllQuorums();
    return byAddress.entrySet().stream()
        .map(e ->
            AddressHealth.of(e.getKey(), site.name(), order, e.getValue(), ofAll, catalog.names()))
        .toList();
  }

  /**
   * The peers that stand in this site and name another one, or the other way round.
   *
   * @param about only doubts that concern the site of this name
   */
  public List<Problem> doubts(@Nullable String about) {
    Site own = drains.site();
    List<Problem> doubts = new ArrayList<>();
    for (Peer peer : peers.all()) {
      DirectorSummary its = peer.summary();
      if (own != null
          && its != null
          && (own.name().equals(about) || Objects.equals(its.site(), about))) {
        Diagnosis doubt =
            own.name().equals(its.site())
                ? SiteNames.copied(own, isAtHome(), peer.address(), its.standing())
                : SiteNames.doubt(own, peer.address(), its.site());
        if (doubt != null) {
          doubts.add(
              ProblemCode.SITE_MISMATCH.of(Subject.peer(peer.address(), peer.name()), doubt));
        }
      }
    }
    return doubts;
  }

  /** Whether this machine has an address in a network of its site. */
  public boolean isAtHome() {
    return atHome;
  }

  /** The health of each address. */
  List<SiteReport.Address> addresses() {
    return health;
  }

  /** How the site stands, a second ago at most; null: there is no site. */
  public @Nullable SiteState state() {
    return state == null || !state.healthy() || canServe()
        ? state
        : new SiteState(
            state.hasClients(),
            state.standby(),
            state.borrows(),
            false,
            state.serversUp(),
            state.servers());
  }

  /** Healthy servers are of no use without a route, nor is a VIP without its program. */
  private boolean canServe() {
    return health.isEmpty()
        ? reach.isAnyRouted() && !(judged.isEmpty() && reach.programsDown().getAsBoolean())
        : health.stream()
            .anyMatch(a -> a.healthy() && reach.isRouted(InetAddress.ofLiteral(a.address())));
  }

  /** The problems of this site. */
  public List<Problem> problems() {
    List<Problem> all = doubts(drains.siteName());
    List<AddressHealth.Service> borrowing = judged.stream().filter(s -> s.own().borrows()).toList();
    if (!borrowing.isEmpty()) {
      String summary =
          "site %s has %s in %s%s: it also uses healthy servers of other sites"
              .formatted(
                  drains.siteName(),
                  borrowing.getFirst().own().text(),
                  catalog.names().label(borrowing.getFirst().key()),
                  borrowing.size() == 1
                      ? ""
                      : " (and too few in " + (borrowing.size() - 1) + " more)");
      all.add(
          ProblemCode.SITE_BORROWS_SERVERS.of(
              Subject.of(Subject.Kind.SITE, String.valueOf(drains.siteName())), summary));
    }
    return all;
  }
}

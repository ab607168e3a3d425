package dev.sluice.director.site;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.SiteReport;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.readiness.GatedAction;
import dev.sluice.director.readiness.OperatorDrains;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.director.readiness.ReadinessHold;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.pool.LocalSiteServers;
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
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the health of this director's site, the data center that the {@code site} block describes.
 * It produces two results: the health of each VIP, which is written to the {@code health_file} for
 * DNS servers, and a {@link SiteState} with server counts, which is published to the peers and
 * shown in the status.
 *
 * <p>The director calls {@link #reconcile} on the core thread. The results are computed again only
 * when the inputs of {@link ReadinessEvaluator} change.
 */
public final class SiteHealth {
  /**
   * The minimum delay between two counts, for each thousand servers. A count visits every server,
   * so large configurations are counted less often.
   */
  private static final long COUNT_DELAY_PER_1000_SERVERS_NANOS = ClockReading.SECOND / 100;

  private final VipOwnershipTable addresses;
  private final ServiceCatalog catalog;
  private final PlaneLoader loader;
  private final ReadinessEvaluator readiness;
  private final OperatorDrains drains;
  private final PeerTracker peers;
  private final SiteReachability reachability;
  private final EffectOutbox out;
  private ReadinessEvaluator.@Nullable Basis basis;
  private boolean inSiteNetwork;
  private List<VipDnsHealth.Service> evaluatedServices = List.of();
  private List<SiteReport.Address> addressHealth = List.of();
  private @Nullable SiteState state;
  private boolean countCurrent;

  /** Whether an address is healthy only because its shortage of servers is waived. */
  private boolean shortOfServers;

  private long nextCountNanos = Long.MIN_VALUE;

  /** The pools in which some server has passed its checks since the start. */
  private Set<VirtualServer.Key> provenPools = Set.of();

  public SiteHealth(
      VipOwnershipTable addresses,
      ServiceCatalog catalog,
      PlaneLoader loader,
      ReadinessEvaluator readiness,
      OperatorDrains drains,
      PeerTracker peers,
      SiteReachability reachability,
      EffectOutbox out) {
    this.addresses = addresses;
    this.catalog = catalog;
    this.loader = loader;
    this.readiness = readiness;
    this.drains = drains;
    this.peers = peers;
    this.reachability = reachability;
    this.out = out;
  }

  /**
   * Evaluates the addresses again if their readiness has changed, and counts the servers when the
   * delay allows it.
   */
  public void reconcile(ClockReading now) {
    Site site = drains.site();
    if (site == null) {
      evaluatedServices = List.of();
      state = null;
      basis = null;
      return;
    }
    ReadinessEvaluator.Basis next = readiness.basis();
    if (!next.equals(basis)) {
      update(site, next);
      countCurrent = false;
    }
    if (!countCurrent && now.nanos() >= nextCountNanos) {
      countCurrent = true;
      countServers(site, now);
    }
  }

  private void countServers(Site site, ClockReading now) {
    Map<InetAddress, Boolean> servers = new HashMap<>();
    long visited = 0;
    for (ServicePool pool : catalog.all()) {
      pool.localServingByServer()
          .forEach((server, up) -> servers.merge(server.address(), up, Boolean::logicalAnd));
      visited += pool.config().realServers().size();
    }
    nextCountNanos = now.nanos() + visited / 1_000 * COUNT_DELAY_PER_1000_SERVERS_NANOS;
    state =
        new SiteState(
            evaluatedServices.stream().anyMatch(s -> !addresses.isServedByPeer(s.key())),
            site.backup(),
            // A site with too few healthy servers borrows those of other sites. Report that only if
            // it gives a service its quorum, because borrowing dead servers helps nobody.
            evaluatedServices.stream()
                .anyMatch(s ->
                    s.servers().borrowing()
                        && !readiness.holdsOf(s.key()).contains(ReadinessHold.QUORUM)),
            isHealthy(),
            (int) servers.values().stream().filter(up -> up).count(),
            servers.size(),
            !addressHealth.stream().allMatch(SiteReport.Address::healthy),
            shortOfServers,
            site.tiers().quorum());
  }

  /**
   * Returns whether any address is healthy. If no address is known, as can happen with
   * firewall-mark services, the services are evaluated directly.
   */
  private boolean isHealthy() {
    return addressHealth.isEmpty()
        ? evaluatedServices.isEmpty()
            || evaluatedServices.stream()
                .anyMatch(s -> s.holds().stream().noneMatch(h -> h.blocks(GatedAction.SITE_HEALTH)))
        : addressHealth.stream().anyMatch(SiteReport.Address::healthy);
  }

  private void update(Site site, ReadinessEvaluator.Basis next) {
    basis = next;
    evaluatedServices = evaluateServices();
    inSiteNetwork = site.tiers().networks().stream().anyMatch(addresses::hasNonVirtualAddressIn);
    addressHealth = addressHealth(site, next);
    // While the data plane is first loading, the file stays as the previous daemon left it.
    if (!loader.isFirstLoadPending() && site.healthFile() != null) {
      out.addIfChanged(new DirectorEffect.WriteHealthFile(addressHealth));
    }
  }

  private List<VipDnsHealth.Service> evaluateServices() {
    List<VipDnsHealth.Service> all = new ArrayList<>();
    Set<VirtualServer.Key> passed = new HashSet<>();
    catalog
        .poolsByService()
        .forEach((key, pool) -> {
          LocalSiteServers siteServers = pool.localSiteServers();
          if (siteServers != null) {
            List<ReadinessHold> holds = new ArrayList<>(readiness.holdsOf(key));
            if (!siteServers.hasQuorum()) {
              // Report the site's quorum, which is more informative than the service's quorum.
              holds.remove(ReadinessHold.QUORUM);
              holds.add(ReadinessHold.SITE_QUORUM);
            }
            if (provenPools.contains(pool.key()) || pool.hasProvenServer()) {
              passed.add(pool.key());
            }
            // Do not wait for a first check that ha_suspend suspends. A VRRP backup would otherwise
            // report DOWN forever.
            if (!passed.contains(pool.key()) && !addresses.suspendsChecks(pool.config())) {
              holds.add(ReadinessHold.FIRST_CHECK);
            }
            all.add(new VipDnsHealth.Service(key, holds, siteServers));
          }
        });
    provenPools = passed;
    return all;
  }

  private List<SiteReport.Address> addressHealth(Site site, ReadinessEvaluator.Basis inputs) {
    Map<InetAddress, List<VipDnsHealth.Service>> byAddress = new LinkedHashMap<>();
    for (VipDnsHealth.Service service : evaluatedServices) {
      for (InetAddress address : addresses.addressesOf(service.key())) {
        byAddress.computeIfAbsent(address, _ -> new ArrayList<>()).add(service);
      }
    }
    VipDnsHealth.SiteDrainState drainState =
        drains.isSiteDrained()
            ? VipDnsHealth.SiteDrainState.DRAINED
            : inputs.active().stream().anyMatch(h -> h.blocks(GatedAction.SITE_HEALTH))
                ? VipDnsHealth.SiteDrainState.AWAITED
                : VipDnsHealth.SiteDrainState.NONE;
    boolean requireAll = readiness.needsAllQuorums();
    BiFunction<InetAddress, List<VipDnsHealth.Service>, SiteReport.Address> evaluate =
        (address, services) ->
            VipDnsHealth.evaluate(
                address, site.name(), drainState, services, requireAll, catalog.names());
    List<SiteReport.Address> all = new ArrayList<>();
    Set<InetAddress> waived = readiness.withWaivedShortage(byAddress.keySet());
    shortOfServers = false;
    byAddress.forEach((address, services) -> {
      SiteReport.Address health = evaluate.apply(address, services);
      if (!health.healthy() && waived.contains(address)) {
        health =
            evaluate.apply(address, services.stream().map(SiteHealth::withoutShortage).toList());
        shortOfServers |= health.healthy();
      }
      all.add(health);
    });
    return List.copyOf(all);
  }

  private static VipDnsHealth.Service withoutShortage(VipDnsHealth.Service service) {
    return new VipDnsHealth.Service(
        service.key(),
        service.holds().stream().filter(hold -> !hold.isShortage()).toList(),
        service.servers());
  }

  /**
   * Returns a problem for each peer whose site seems to be misconfigured: the peer is in this
   * site's networks but names another site, or names this site but appears to be elsewhere.
   *
   * @param siteName the site to check; a peer is included only if it or this director names that
   *     site
   */
  public List<Problem> siteMismatches(@Nullable String siteName) {
    Site localSite = drains.site();
    List<Problem> mismatches = new ArrayList<>();
    for (Peer peer : peers.all()) {
      DirectorSummary summary = peer.summary();
      if (localSite != null
          && summary != null
          && (localSite.name().equals(siteName) || Objects.equals(summary.site(), siteName))) {
        Diagnosis mismatch =
            localSite.name().equals(summary.site())
                ? SiteMismatchCheck.checkSameName(
                    localSite, isInSiteNetwork(), peer.address(), summary.drainStatus())
                : SiteMismatchCheck.checkDifferentName(localSite, peer.address(), summary.site());
        if (mismatch != null) {
          mismatches.add(
              ProblemCode.SITE_MISMATCH.of(Subject.peer(peer.address(), peer.name()), mismatch));
        }
      }
    }
    return mismatches;
  }

  /** Returns whether this host has an address in one of its site's networks. */
  public boolean isInSiteNetwork() {
    return inSiteNetwork;
  }

  /** Returns the health of each address. */
  List<SiteReport.Address> addresses() {
    return addressHealth;
  }

  /**
   * Returns the state of the site, which is at most a second old, or null if no site is configured.
   * The state is unhealthy if clients cannot reach the healthy services.
   */
  public @Nullable SiteState state() {
    return state == null || !state.healthy() || canServe() ? state : state.unhealthy();
  }

  /**
   * Returns whether clients can reach something healthy here. Healthy servers are of no use without
   * a route. A VIP that a program on the director serves ({@code track_program}) is of no use while
   * that program is down.
   */
  private boolean canServe() {
    return addressHealth.isEmpty()
        ? reachability.isAnyRouted()
            && !(evaluatedServices.isEmpty() && reachability.programsDown().getAsBoolean())
        : addressHealth.stream()
            .anyMatch(
                a -> a.healthy() && reachability.isRouted(InetAddress.ofLiteral(a.address())));
  }

  /**
   * Returns the problems of this site: mismatched site names, and services that borrow servers of
   * other sites.
   */
  public List<Problem> problems() {
    List<Problem> all = siteMismatches(drains.siteName());
    List<VipDnsHealth.Service> borrowing =
        evaluatedServices.stream().filter(s -> s.servers().borrowing()).toList();
    if (!borrowing.isEmpty()) {
      String summary =
          "site %s has %s in %s%s: it also uses healthy servers of other sites"
              .formatted(
                  drains.siteName(),
                  borrowing.getFirst().servers().text(),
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

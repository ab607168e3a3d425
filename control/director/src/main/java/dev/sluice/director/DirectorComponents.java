package dev.sluice.director;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.announce.AnnouncementController;
import dev.sluice.director.announce.RouteFollowingWatch;
import dev.sluice.director.catalog.ColocatedRealServers;
import dev.sluice.director.catalog.PrimaryServerTracker;
import dev.sluice.director.catalog.RedispatchCounter;
import dev.sluice.director.catalog.RefusedDatagramMonitor;
import dev.sluice.director.catalog.ServerPauseManager;
import dev.sluice.director.catalog.ServerVipProber;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.change.ClientBlockValidator;
import dev.sluice.director.change.RuntimeChangeManager;
import dev.sluice.director.cluster.ConfigRevisionTracker;
import dev.sluice.director.cluster.ConnectionSyncPolicy;
import dev.sluice.director.cluster.DualMasterTracker;
import dev.sluice.director.cluster.ForwardingPeerFinder;
import dev.sluice.director.cluster.KubernetesRoleCoordinator;
import dev.sluice.director.cluster.LocalHealthReporter;
import dev.sluice.director.cluster.MaglevSyncPolicy;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.cluster.SharedOverrides;
import dev.sluice.director.drain.LocalDrainStatus;
import dev.sluice.director.drain.RemoteSiteTracker;
import dev.sluice.director.drain.ServerDrainTracker;
import dev.sluice.director.drain.SiteDrainMonitor;
import dev.sluice.director.drift.DriftDetector;
import dev.sluice.director.election.ClientArrivalMonitor;
import dev.sluice.director.election.GarpRefresher;
import dev.sluice.director.election.ImpairmentTracker;
import dev.sluice.director.election.QuorumTracker;
import dev.sluice.director.election.VrrpController;
import dev.sluice.director.floating.FloatingAddressManager;
import dev.sluice.director.handover.FloatingIpHandoverRules;
import dev.sluice.director.handover.Handover;
import dev.sluice.director.handover.HandoverContext;
import dev.sluice.director.handover.PreemptionGuard;
import dev.sluice.director.handover.ShutdownHandoverRules;
import dev.sluice.director.handover.TrackedProgramRules;
import dev.sluice.director.path.PathComparison;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.readiness.OperatorDrains;
import dev.sluice.director.readiness.ReadinessEvaluator;
import dev.sluice.director.readiness.TimedReadinessHolds;
import dev.sluice.director.site.SiteHealth;
import dev.sluice.director.site.SiteOverviewBuilder;
import dev.sluice.director.site.SiteReachability;
import dev.sluice.sync.SharedChangeVersion;
import java.util.function.Supplier;

/**
 * Creates and holds the components (parts) of a {@link Director}, the decision-making core of one
 * load balancer host. Each part owns some of the director's state, and reads only parts that are
 * created before it, so the dependencies have no cycles. All parts write their effects, the actions
 * that they ask the daemon to carry out, to one {@link EffectOutbox}, and run on the daemon's core
 * thread. The table in docs/architecture.md says what each part owns.
 */
record DirectorComponents(
    VipOwnershipTable addresses,
    PlaneLoader loader,
    PlaneState plane,
    ServiceSourceMerger sources,
    ServiceCatalog catalog,
    ServiceReconciler services,
    ColocatedRealServers localServers,
    ServerPauseManager pauses,
    ServerVipProber vipProber,
    PrimaryServerTracker primaries,
    RefusedDatagramMonitor refusedDatagrams,
    RedispatchCounter redispatches,
    PeerTracker peers,
    ConfigRevisionTracker revisions,
    SharedOverrides sharedOverrides,
    ClientBlockValidator blocks,
    RuntimeChangeManager changes,
    DualMasterTracker dualMaster,
    MaglevSyncPolicy maglevSync,
    ConnectionSyncPolicy syncPolicy,
    LocalHealthReporter healthReporter,
    ServerDrainTracker serverDrains,
    DriftDetector drift,
    TimedReadinessHolds timedHolds,
    OperatorDrains drains,
    KubernetesRoleCoordinator kubernetes,
    ReadinessEvaluator readiness,
    QuorumTracker quorums,
    PathComparison paths,
    VrrpController instances,
    ClientArrivalMonitor arrivals,
    GarpRefresher garpRefresher,
    AnnouncementController announcements,
    RouteFollowingWatch routeWatch,
    SiteHealth siteHealth,
    SiteOverviewBuilder sites,
    RemoteSiteTracker otherSites,
    SiteDrainMonitor siteClients,
    LocalDrainStatus drainStatus,
    FloatingAddressManager floating,
    ShutdownHandoverRules stopRules,
    FloatingIpHandoverRules floatingRules,
    Handover handover,
    PreemptionGuard preemptionGuard) {

  /**
   * Creates all parts in dependency order.
   *
   * @param seed a number that is unique among the directors
   * @param activeConfiguration supplies the configuration that is currently in effect
   */
  static DirectorComponents create(
      DirectorOptions options,
      long seed,
      Supplier<Configuration> activeConfiguration,
      EffectOutbox out) {
    var addresses = new VipOwnershipTable(out);
    var loader = new PlaneLoader(options.plane(), out);
    var plane = new PlaneState(loader, out);
    var sources = new ServiceSourceMerger();
    var catalog = new ServiceCatalog(sources, addresses, loader, out);
    var services = new ServiceReconciler(sources, catalog, addresses, loader, plane, out);
    var peers = new PeerTracker(out);
    var revisions = new ConfigRevisionTracker(peers, out);
    // The origin identifies this process in the changes that it shares with its peers. One value is
    // reserved for "unknown", and is replaced.
    long origin = seed == SharedChangeVersion.UNKNOWN_ORIGIN ? 1 : seed;
    var dualMaster = new DualMasterTracker(peers);
    var maglevSync = new MaglevSyncPolicy(catalog, services, addresses, plane, peers, out);
    var syncPolicy =
        new ConnectionSyncPolicy(addresses, services, loader, peers, dualMaster, maglevSync, out);
    var healthReporter = new LocalHealthReporter(catalog, services, addresses, plane, peers, out);
    var timedHolds = new TimedReadinessHolds(services, peers, loader, out);
    var drains = new OperatorDrains(origin, out);
    var kubernetes =
        new KubernetesRoleCoordinator(sources.kubernetes(), addresses, peers, seed, out);
    var readiness =
        new ReadinessEvaluator(
            addresses, catalog, services, loader, plane, peers, timedHolds, drains, kubernetes);
    var otherSites = new RemoteSiteTracker(drains, readiness, activeConfiguration);
    var quorums = new QuorumTracker(catalog, services, addresses, readiness, peers);
    var instances =
        new VrrpController(
            options,
            addresses,
            loader,
            plane,
            readiness,
            quorums,
            new ImpairmentTracker(catalog, readiness),
            drains.director(),
            out);
    var forwardingPeers = new ForwardingPeerFinder(sources, addresses, peers, instances::all);
    var sharedOverrides =
        new SharedOverrides(sources, catalog, plane, peers, forwardingPeers, origin, out);
    var blocks = new ClientBlockValidator(activeConfiguration, addresses, loader, sources);
    var arrivals =
        new ClientArrivalMonitor(activeConfiguration, addresses, services, peers, instances, out);
    var announcements = new AnnouncementController(readiness, drains, peers, out);
    var routeWatch = new RouteFollowingWatch(addresses, announcements, readiness, drains);
    var reachability =
        new SiteReachability(
            activeConfiguration,
            announcements::offeredAddresses,
            () -> TrackedProgramRules.areAllGroupsDown(activeConfiguration.get(), instances));
    var siteHealth =
        new SiteHealth(addresses, catalog, loader, readiness, drains, peers, reachability, out);
    var siteClients =
        new SiteDrainMonitor(addresses, catalog, loader, healthReporter, peers, drains, instances);
    var floating = new FloatingAddressManager(peers, out);
    var handoverContext =
        new HandoverContext(
            activeConfiguration,
            instances,
            peers,
            revisions,
            announcements,
            routeWatch,
            siteHealth,
            drains,
            readiness,
            sources,
            services,
            healthReporter,
            floating);
    var stopRules = new ShutdownHandoverRules(handoverContext);
    var floatingRules = new FloatingIpHandoverRules(handoverContext, stopRules);
    var handover =
        new Handover(handoverContext, maglevSync, loader, floatingRules, stopRules, seed, out);
    return new DirectorComponents(
        addresses,
        loader,
        plane,
        sources,
        catalog,
        services,
        new ColocatedRealServers(activeConfiguration, catalog, addresses, loader, out),
        new ServerPauseManager(catalog, services, addresses, out),
        new ServerVipProber(catalog, services, peers::electionPeers, out),
        new PrimaryServerTracker(catalog, addresses, peers::all, peers::electionPeers, out),
        new RefusedDatagramMonitor(catalog, out),
        new RedispatchCounter(catalog, out),
        peers,
        revisions,
        sharedOverrides,
        blocks,
        new RuntimeChangeManager(
            options, sources, catalog, services, sharedOverrides, blocks, otherSites, out),
        dualMaster,
        maglevSync,
        syncPolicy,
        healthReporter,
        new ServerDrainTracker(sources, catalog, addresses, loader, plane, peers, out),
        new DriftDetector(options, sources, peers, out),
        timedHolds,
        drains,
        kubernetes,
        readiness,
        quorums,
        new PathComparison(catalog, addresses, plane, peers, syncPolicy, seed, out),
        instances,
        arrivals,
        new GarpRefresher(
            activeConfiguration, addresses, services, loader, arrivals, peers, instances, out),
        announcements,
        routeWatch,
        siteHealth,
        new SiteOverviewBuilder(activeConfiguration, catalog, peers, drains, siteHealth),
        otherSites,
        siteClients,
        new LocalDrainStatus(
            instances, drains, siteHealth, siteClients, routeWatch, healthReporter, peers),
        floating,
        stopRules,
        floatingRules,
        handover,
        new PreemptionGuard(handoverContext, options, seed));
  }

  /** Makes each part forget what it has derived from its inputs. */
  void recompute() {
    sources.recompute();
    changes.recompute();
    services.recompute();
    localServers.recompute();
    pauses.recompute();
    vipProber.recompute();
    primaries.recompute();
    revisions.recompute();
    syncPolicy.recompute();
    serverDrains.recompute();
    drift.recompute();
    instances.recompute();
    preemptionGuard.recompute();
  }
}

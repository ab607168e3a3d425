package dev.sluice.daemon;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.token.TokenStore;
import dev.sluice.check.CheckEngine;
import dev.sluice.check.CheckListener;
import dev.sluice.check.CheckResult;
import dev.sluice.check.ProbeReport;
import dev.sluice.daemon.announce.RouteAnnouncementService;
import dev.sluice.daemon.bfd.BfdService;
import dev.sluice.daemon.command.HandoverCommandHandler;
import dev.sluice.daemon.command.SiteHealthFileWriter;
import dev.sluice.daemon.connectionlog.ConnectionLog;
import dev.sluice.daemon.discovery.DiscoveredServerHealthView;
import dev.sluice.daemon.discovery.ServerDiscoveryService;
import dev.sluice.daemon.floating.FloatingIpCallExecutor;
import dev.sluice.daemon.forwarding.DataPlaneController;
import dev.sluice.daemon.forwarding.FirewallRulePoller;
import dev.sluice.daemon.forwarding.LoopbackVipManager;
import dev.sluice.daemon.forwarding.PlaneGrowthWaiter;
import dev.sluice.daemon.http.HttpApiService;
import dev.sluice.daemon.ipvs.IpvsadmRuleStore;
import dev.sluice.daemon.ipvs.IpvsadmService;
import dev.sluice.daemon.ipvs.SyncDaemonManager;
import dev.sluice.daemon.ipvs.table.MissedServices;
import dev.sluice.daemon.journal.EventHistory;
import dev.sluice.daemon.journal.JournalEventBus;
import dev.sluice.daemon.journal.JournalLogger;
import dev.sluice.daemon.kubernetes.KubernetesService;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.loop.StallReporter;
import dev.sluice.daemon.override.ChangeCommandHandler;
import dev.sluice.daemon.override.OverrideStore;
import dev.sluice.daemon.override.PrimaryServerFile;
import dev.sluice.daemon.plane.PlaneSelector;
import dev.sluice.daemon.process.AdvertGapExecutor;
import dev.sluice.daemon.process.HeapReclaimer;
import dev.sluice.daemon.process.MemoryLockKeeper;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.ClientLossMonitor;
import dev.sluice.daemon.reload.ReloadControlFiles;
import dev.sluice.daemon.sync.ConnectionSyncService;
import dev.sluice.daemon.vrrp.VrrpService;
import dev.sluice.diagnose.splitbrain.SplitBrainWatch;
import dev.sluice.diagnose.watch.ServiceDiagnostics;
import dev.sluice.director.Director;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.director.port.DirectorOptions.PlanePolicy;
import dev.sluice.hooks.notify.Notifier;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.thread.StallMonitor;
import dev.sluice.linux.thread.SupervisedTimers;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.linux.thread.WatchedScheduler;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.dbus.DbusAdapter;
import dev.sluice.report.history.TrafficRecorder;
import dev.sluice.report.snmp.DaemonSnmpDataSource;
import dev.sluice.report.snmp.SnmpService;
import dev.sluice.report.source.ServiceStateSources;
import dev.sluice.report.status.ClusterClientRates;
import dev.sluice.report.status.OverviewRowCache;
import dev.sluice.sync.ConnectionAttemptCounts;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Creates all components of a running daemon and wires them together: the director, which makes all
 * decisions, the data plane, the protocol drivers (VRRP, BFD, health checks, connection sync), the
 * stores and the management interfaces. This class decides nothing itself. Drivers post their state
 * to the director as inputs, and {@link EffectExecutor} passes the director's effects, which are
 * the actions that it requests, back to the drivers.
 *
 * <p>{@link SubsystemLifecycle} creates one instance on the main thread, and starts and stops the
 * components. Each component documents its own threading. The {@code poll} methods and {@link
 * #reclaimHeap} run on the core thread.
 */
final class Subsystems {
  final ScheduledThreadPoolExecutor coreExecutor =
      withCancelPolicies(
          new WatchedScheduler(
              "the core thread", StallMonitor.Kind.LOOP, Subsystems::newCoreThread));
  final CoreThread core = new CoreThread(coreExecutor);
  final ScheduledThreadPoolExecutor timers =
      withCancelPolicies(new SupervisedTimers("sluice-scripts"));
  final ScriptRunner scripts = new ScriptRunner(timers);
  final FloatingIpCallExecutor floating = new FloatingIpCallExecutor(scripts);
  final StallReporter stalls = new StallReporter();
  final TokenStore tokens;
  final OverdueCheckMonitor overdueChecks;
  final EventHistory events;
  final FirewallRulePoller firewall = new FirewallRulePoller();
  final TrafficRecorder traffic = new TrafficRecorder();
  final OverviewRowCache overviewRows = new OverviewRowCache();
  final HeapReclaimer heap;
  final MemoryLockKeeper memoryLock = new MemoryLockKeeper();
  final SiteHealthFileWriter healthFile =
      new SiteHealthFileWriter(StateFile.thread("writing the site's health file"));
  final Notifier notifier;
  final JournalEventBus journal;
  final DirectorLoop director;
  final CheckEngine checks;
  final PlaneSelector planeChoice;
  final DataPlaneController plane;
  final PlaneGrowthWaiter planeGrowth;
  final LoopbackVipManager loopback;
  final ConnectionLog connectionLog;
  final HandoverCommandHandler handovers;
  final VrrpService vrrp;
  final BfdService bfd;
  final ConnectionSyncService sync;
  final RouteAnnouncementService announcements;
  final ServiceDiagnostics serviceMonitor;
  final ServiceStateSources serviceFacts;
  final SplitBrainWatch conflictMonitor;
  final ClientLossMonitor lossMonitor;
  final SyncDaemonManager syncDaemons;
  final IpvsadmService ipvs;
  final OverrideStore overrides;
  final PrimaryServerFile primaries;
  final ConfigRevisionStore revisions;
  final ChangeCommandHandler serviceChanges;
  final RunningConfiguration configuration;
  final ServerDiscoveryService discovery;
  final KubernetesService kubernetes;
  final HttpApiService http;
  final SnmpService snmp;
  final DbusAdapter dbus;
  final ReloadControlFiles reloadFiles;

  /**
   * Creates and connects the components. None of them does any work until it receives a
   * configuration.
   *
   * @param api serves the requests that arrive over HTTP
   * @param commands receives the commands that arrive over D-Bus
   */
  Subsystems(RunOptions options, DaemonApi api, LifecycleCommandQueue commands) {
    RuntimeDir runtime = options.runtimeDir();
    events = new EventHistory(runtime.events());
    notifier =
        new Notifier(
            scripts, runtime.runningScriptsFile(), timers, this::append, new PipeStateReporter());
    journal =
        new JournalEventBus(
            List.of(new JournalLogger(), events, notifier::accept, this::publishToSnmpAndDbus));
    director =
        new DirectorLoop(
            new Director(directorOptions(options), ThreadLocalRandom.current().nextLong()),
            coreExecutor,
            new EffectExecutor(this)::execute);
    checks = CheckEngine.start(new CheckResultForwarder());
    planeChoice = new PlaneSelector(options);
    boolean forwards = options.plane() != RunOptions.PlaneKind.NONE;
    plane =
        new DataPlaneController(
            planeChoice, forwards, director, core::execute, this::onPlaneOpened, this::append);
    planeGrowth = new PlaneGrowthWaiter(core, plane::get);
    loopback = new LoopbackVipManager(runtime.loopbackVips());
    connectionLog = new ConnectionLog(plane::get, plane::table, System::nanoTime);
    handovers = new HandoverCommandHandler(director, runtime);
    vrrp =
        new VrrpService(
            scripts,
            timers,
            runtime,
            director,
            plane::onDualMaster,
            plane::setVirtualMacDeadline,
            this::onVrrpEvent);
    bfd = new BfdService(timers, this::append, this::onBfdChanged, vrrp);
    heap = new HeapReclaimer(new AdvertGapExecutor(this::vrrpSnapshot), bfd::runPausing);
    sync =
        new ConnectionSyncService(
            director, coreExecutor, plane::get, this::append, this::localTraffic, vrrp::copyKeys);
    announcements = new RouteAnnouncementService(director, this::append);
    serviceMonitor =
        new ServiceDiagnostics(
            director.view(), core::execute, this::append, director::post, vrrp::sendGarp);
    serviceFacts =
        new ServiceStateSources(
            director.view(), plane::get, serviceMonitor, checks::snapshot, sync::peerTraffic);
    conflictMonitor =
        new SplitBrainWatch(
            vrrp::snapshot, vrrp::requestSnapshot, serviceMonitor, core::execute, this::append);
    lossMonitor =
        new ClientLossMonitor(
            new ConnectionAttemptMeter(serviceMonitor.traffic(), director.view()));
    syncDaemons = new SyncDaemonManager(director, plane::table, sync.ipvsSyncAccess(), planeChoice);
    ipvs =
        new IpvsadmService(
            serviceFacts,
            director,
            IpvsadmRuleStore.of(runtime.state()),
            new MissedServices(runtime),
            plane::openNow,
            core,
            syncDaemons,
            planeChoice::isIpvs);
    overrides = new OverrideStore(runtime.state());
    primaries = new PrimaryServerFile(runtime.state());
    revisions = new ConfigRevisionStore(runtime.state(), director, core);
    serviceChanges = new ChangeCommandHandler(director, core, overrides, planeChoice::isIpvs);
    configuration = new RunningConfiguration(options, this);
    discovery =
        new ServerDiscoveryService(
            runtime.state(),
            core::execute,
            this::append,
            service -> DiscoveredServerHealthView.of(director.view(), plane.get(), service),
            configuration::onServersDiscovered);
    kubernetes = new KubernetesService(runtime, core::execute, configuration::onKubernetesChanged);
    overdueChecks = new OverdueCheckMonitor(checks::overdue, vrrp::overduePrograms, director::post);
    tokens = new TokenStore(runtime);
    http = new HttpApiService(api, tokens, options.api());
    snmp =
        new SnmpService(
            options.snmp(),
            () ->
                new DaemonSnmpDataSource(
                    core,
                    configuration::get,
                    vrrp,
                    bfd,
                    serviceFacts,
                    ipvs,
                    options.snmp(),
                    serviceChanges::execute,
                    configuration::changeInstances));
    dbus = new DbusAdapter(vrrp, commands);
    reloadFiles = commands.reloadFiles();
  }

  private ConnectionAttemptCounts localTraffic() {
    return ClusterClientRates.forPeers(serviceMonitor.traffic());
  }

  private static DirectorOptions directorOptions(RunOptions options) {
    PlanePolicy policy =
        switch (options.plane()) {
          case NONE -> PlanePolicy.NEVER;
          case XDP, IPVS -> PlanePolicy.ALWAYS;
          case AUTO -> PlanePolicy.IF_NEEDED;
          case null -> PlanePolicy.IF_NEEDED;
        };
    return new DirectorOptions(
        options.vrrp(), options.checkers(), policy, options.xdpMode().equals("native"));
  }

  private static Thread newCoreThread(Runnable work) {
    return Thread.ofPlatform()
        .name(CoreThread.NAME)
        .daemon()
        .unstarted(() -> ThreadSupervisor.vital(work));
  }

  private static ScheduledThreadPoolExecutor withCancelPolicies(
      ScheduledThreadPoolExecutor executor) {
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return executor;
  }

  private final class CheckResultForwarder implements CheckListener {
    @Override
    public void result(CheckResult result) {
      director.postCheckResult(new DirectorInput.Checked(result));
    }

    @Override
    public void probed(ProbeReport report) {
      director.postCheckResult(new DirectorInput.Probed(report));
    }

    @Override
    public void routine(CheckResult result) {
      // A routine result changes no server's state. With ten thousand servers, forwarding these
      // results would only load the core thread.
    }
  }

  /**
   * Reports the current state of all VRRP instances and services when a new reader opens a notify
   * pipe.
   */
  private final class PipeStateReporter implements Notifier.StateProvider {
    @Override
    public void vrrp(String pipe, boolean missing) {
      vrrp.requestSnapshot(states -> append(new JournalEvent.VrrpStands(pipe, missing, states)));
    }

    @Override
    public void services(String pipe) {
      core.execute(() ->
          append(
              new JournalEvent.ServicesStand(
                  pipe, director.view().pools().stream().map(ServicePool::status).toList())));
    }
  }

  /**
   * Appends an event from VRRP to the journal (the daemon's event bus), and passes it to the
   * monitors and the IPVS sync daemons. The director does not use these events: it receives VRRP's
   * complete state instead.
   */
  private void onVrrpEvent(JournalEvent event) {
    journal.append(event);
    if (event instanceof JournalEvent.Vrrp(VrrpEvent vrrpEvent)) {
      if (vrrpEvent instanceof VrrpEvent.StateChanged change && change.to() == VrrpState.MASTER) {
        plane.prepareTakeover();
        sync.prepareTakeover();
      }
      core.execute(() -> {
        syncDaemons.onVrrpEvent(vrrpEvent);
        serviceMonitor.onVrrp(vrrpEvent);
        conflictMonitor.onVrrpEvent(vrrpEvent);
      });
    }
  }

  /**
   * Passes the state of a BFD session directly to VRRP, so that a takeover does not wait for the
   * core thread, and also posts it to the director.
   */
  private void onBfdChanged(String session, @Nullable Boolean up, String evidence) {
    vrrp.onBfdState(session, up, evidence);
    director.post(new DirectorInput.BfdSession(session, up, evidence));
  }

  /**
   * Polls the host's firewall, and passes what it found about address translation to the data
   * plane. Called once a second.
   */
  void pollFirewall() {
    DataPlane opened = plane.get();
    if (opened != null) {
      firewall.tick(configuration.get(), director.view(), opened.isBehindFirewall());
      firewall.translation().ifPresent(opened::firewall);
    }
  }

  /**
   * Fetches the state of VRRP for the service monitor, if the monitor needs it. Called once a
   * second.
   */
  void pollVrrpState() {
    if (serviceMonitor.needsVrrpSnapshot()) {
      vrrp.requestSnapshot(states -> core.execute(() -> serviceMonitor.onVrrp(states)));
    }
    // A probe has found that another director claims one of the VIPs by answering ARP for it.
    // VRRP's state shows whether that may be a former master whose addresses are about to expire.
    if (serviceMonitor.hasUndecidedClaims()) {
      vrrp.requestSnapshot(states -> core.execute(() -> serviceMonitor.evaluateClaims(states)));
    }
  }

  /**
   * Lets the heap reclaimer decide whether to run a full garbage collection, and limits the growth
   * of the heap. Called once a second.
   */
  void reclaimHeap() {
    heap.tick(System.nanoTime());
    heap.collectAfterBurst(configuration.get(), this::countServers, System.nanoTime());
    heap.limitGrowth(configuration.get(), this::countServers);
  }

  private VrrpSnapshot vrrpSnapshot() {
    return vrrp.snapshot();
  }

  private long countServers() {
    return director.view().pools().stream()
            .mapToLong(pool -> pool.config().realServers().size())
            .sum()
        + director.view().manualServices().stream()
            .mapToLong(service -> service.reals().size())
            .sum();
  }

  private void onPlaneOpened(DataPlane opened) {
    ipvs.applyTimeouts(opened);
  }

  private void publishToSnmpAndDbus(JournalEvent event) {
    snmp.accept(event);
    dbus.accept(event);
  }

  private void append(JournalEvent event) {
    journal.append(event);
  }
}

package dev.sluice.daemon;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.token.Tokens;
import dev.sluice.check.CheckEngine;
import dev.sluice.check.CheckListener;
import dev.sluice.check.CheckResult;
import dev.sluice.check.ProbeReport;
import dev.sluice.daemon.announce.AnnounceService;
import dev.sluice.daemon.bfd.BfdService;
import dev.sluice.daemon.connectionlog.ConnectionLog;
import dev.sluice.daemon.discovery.DiscoveryService;
import dev.sluice.daemon.discovery.PoolHealth;
import dev.sluice.daemon.floating.FloatingService;
import dev.sluice.daemon.forwarding.LoopbackVips;
import dev.sluice.daemon.forwarding.PlaneAdapter;
import dev.sluice.daemon.forwarding.PlaneGrowth;
import dev.sluice.daemon.http.HttpService;
import dev.sluice.daemon.ipvs.Ipvs;
import dev.sluice.daemon.ipvs.ManualRuleStore;
import dev.sluice.daemon.ipvs.SyncDaemons;
import dev.sluice.daemon.journal.EventMemory;
import dev.sluice.daemon.journal.Journal;
import dev.sluice.daemon.journal.LogReader;
import dev.sluice.daemon.kubernetes.KubernetesService;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.order.HandoverOrders;
import dev.sluice.daemon.order.HealthFile;
import dev.sluice.daemon.override.ChangeOrders;
import dev.sluice.daemon.override.OverrideKeeper;
import dev.sluice.daemon.plane.PlaneChoice;
import dev.sluice.daemon.process.HeapReclaimer;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.LossWatch;
import dev.sluice.daemon.reload.ReloadFiles;
import dev.sluice.daemon.sync.AdvertKeyReader;
import dev.sluice.daemon.sync.SyncService;
import dev.sluice.daemon.vrrp.VrrpService;
import dev.sluice.diagnose.splitbrain.RivalWatch;
import dev.sluice.diagnose.watch.ServiceWatch;
import dev.sluice.director.Director;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Options;
import dev.sluice.director.port.Options.PlanePolicy;
import dev.sluice.hooks.notify.Notifier;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.thread.SupervisedTimers;
import dev.sluice.linux.thread.Supervisor;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.report.dbus.BusService;
import dev.sluice.report.history.TrafficRecorder;
import dev.sluice.report.snmp.SnmpService;
import dev.sluice.report.snmp.SnmpSubject;
import dev.sluice.report.source.ServiceFacts;
import dev.sluice.report.status.ClusterTraffic;
import dev.sluice.report.status.FirewallWatch;
import dev.sluice.report.status.RowMemory;
import dev.sluice.sync.TrafficCounts;
import dev.sluice.vrrp.VrrpEvent;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a daemon, and the lines between them. Drivers tell the director, and {@link Effects}
 * tells the drivers; nothing is decided here.
 */
final class Subsystems {
  final ScheduledThreadPoolExecutor coreExecutor =
      configured(new ScheduledThreadPoolExecutor(1, Subsystems::coreThread));
  final CoreThread core = new CoreThread(coreExecutor);
  final ScheduledThreadPoolExecutor timers = configured(new SupervisedTimers("sluice-scripts"));
  final ScriptRunner scripts = new ScriptRunner(timers);
  final FloatingService floating = new FloatingService(scripts);
  final EventMemory events;
  final FirewallWatch firewall = new FirewallWatch();
  final TrafficRecorder traffic = new TrafficRecorder();
  final RowMemory rows = new RowMemory();
  final HeapReclaimer heap = new HeapReclaimer();
  final HealthFile healthFile = new HealthFile(StateFile.thread());
  final Notifier notifier;
  final Journal journal;
  final DirectorLoop director;
  final CheckEngine checks;
  final PlaneChoice choice;
  final PlaneAdapter plane;
  final PlaneGrowth growth;
  final LoopbackVips loopback;
  final ConnectionLog connectionLog;
  final HandoverOrders orders;
  final VrrpService vrrp;
  final BfdService bfd;
  final SyncService sync;
  final AdvertKeyReader advertKeys;
  final AnnounceService announced;
  final ServiceWatch watch;
  final ServiceFacts services;
  final RivalWatch rivals;
  final LossWatch losses;
  final SyncDaemons daemons;
  final Ipvs ipvs;
  final OverrideKeeper overrides;
  final RevisionKeeper revisions;
  final ChangeOrders changes;
  final RunningConfiguration configuration;
  final DiscoveryService discovery;
  final KubernetesService kubernetes;
  final HttpService http;
  final SnmpService snmp;
  final BusService dbus;
  final ReloadFiles reloadFiles;

  /**
   * Connects the parts; none runs until it gets a configuration.
   *
   * @param api answers what is asked by HTTP
   * @param signals takes the orders that D-Bus gives
   */
  Subsystems(RunOptions options, DaemonApi api, Orders signals) {
    RuntimeDir runtime = options.runtimeDir();
    events = new EventMemory(runtime.events());
    notifier = new Notifier(scripts, runtime.standingScripts(), timers, this::append, new States());
    journal = new Journal(List.of(new LogReader(), events, notifier::accept, this::tellMonitors));
    director =
        new DirectorLoop(
            new Director(directorOptions(options), ThreadLocalRandom.current().nextLong()),
            coreExecutor,
            new Effects(this)::perform);
    checks = CheckEngine.start(new CheckResults());
    choice = new PlaneChoice(options);
    boolean forwards = options.plane() != RunOptions.PlaneKind.NONE;
    plane = new PlaneAdapter(choice, forwards, director, core::soon, this::prepare, this::append);
    growth = new PlaneGrowth(core, plane::get);
    loopback = new LoopbackVips(runtime.loopbackVips());
    connectionLog = new ConnectionLog(plane::get, plane::table, System::nanoTime);
    orders = new HandoverOrders(director, runtime, this::append);
    vrrp =
        new VrrpService(
            scripts,
            timers,
            runtime,
            director,
            orders::switchovers,
            plane::contested,
            plane::holdResetsFrom,
            this::heard);
    bfd = new BfdService(timers, this::append, this::bfdChanged, vrrp);
    sync =
        new SyncService(
            director, coreExecutor, plane::get, this::append, this::ownTraffic, vrrp::copyKeys);
    advertKeys = new AdvertKeyReader(vrrp::copyKeys);
    announced = new AnnounceService(director, this::append);
    watch =
        new ServiceWatch(director.view(), core::soon, this::append, director::post, vrrp::announce);
    services =
        new ServiceFacts(director.view(), plane::get, watch, checks::snapshot, sync::peerTraffic);
    rivals = new RivalWatch(vrrp::snapshot, vrrp::states, watch, core::soon, this::append);
    losses = new LossWatch(new LocalClients(watch.traffic(), director.view()));
    daemons = new SyncDaemons(director.view(), plane::table, sync.access(), choice);
    ipvs =
        new Ipvs(
            services,
            director,
            ManualRuleStore.of(runtime.state()),
            plane::openNow,
            core,
            daemons,
            choice::isIpvs);
    overrides = new OverrideKeeper(runtime.state());
    revisions = new RevisionKeeper(runtime.state(), director, core);
    changes = new ChangeOrders(director, core, overrides, choice::isIpvs);
    configuration = new RunningConfiguration(options, this);
    discovery =
        new DiscoveryService(
            runtime.state(),
            core::soon,
            this::append,
            service -> PoolHealth.of(director.view(), plane.get(), service),
            configuration::serversFound);
    kubernetes = new KubernetesService(runtime, core::soon, configuration::clusterChanged);
    http = new HttpService(api, new Tokens(runtime), options.api());
    snmp =
        new SnmpService(
            options.snmp(),
            () ->
                new SnmpSubject(
                    core,
                    configuration::get,
                    vrrp,
                    bfd,
                    services,
                    ipvs,
                    options.snmp(),
                    changes::carryOut,
                    configuration::changeInstances));
    dbus = new BusService(vrrp, signals);
    reloadFiles = signals.files();
  }

  private TrafficCounts ownTraffic() {
    return ClusterTraffic.forPeers(watch.traffic());
  }

  private static Options directorOptions(RunOptions options) {
    PlanePolicy policy =
        switch (options.plane()) {
          case NONE -> PlanePolicy.NEVER;
          case XDP, IPVS -> PlanePolicy.ALWAYS;
          case AUTO -> PlanePolicy.IF_NEEDED;
          case null -> PlanePolicy.IF_NEEDED;
        };
    return new Options(
        options.vrrp(), options.checkers(), policy, options.xdpMode().equals("native"));
  }

  private static Thread coreThread(Runnable work) {
    return Thread.ofPlatform().name("sluice-core").daemon().unstarted(() -> Supervisor.vital(work));
  }

  private static ScheduledThreadPoolExecutor configured(ScheduledThreadPoolExecutor executor) {
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return executor;
  }

  private final class CheckResults implements CheckListener {
    @Override
    public void result(CheckResult result) {
      director.postResult(new Input.Checked(result));
    }

    @Override
    public void probed(ProbeReport report) {
      director.postResult(new Input.Probed(report));
    }

    @Override
    public void routine(CheckResult result) {
      // No pool needs it, and at ten thousand servers it would load the core thread.
    }
  }

  /** Reports all states to new readers of a pipe. */
  private final class States implements Notifier.States {
    @Override
    public void vrrp(String pipe, boolean missing) {
      vrrp.states(states -> append(new JournalEvent.VrrpStands(pipe, missing, states)));
    }

    @Override
    public void services(String pipe) {
      core.soon(() ->
          append(
              new JournalEvent.ServicesStand(
                  pipe, director.view().all().stream().map(ServicePool::status).toList())));
    }
  }

  /** VRRP's events are for people; the director goes by its whole state. */
  private void heard(JournalEvent event) {
    journal.append(event);
    if (event instanceof JournalEvent.Vrrp(VrrpEvent of)) {
      core.soon(() -> {
        daemons.heard(of);
        watch.heard(of);
        rivals.heard(of);
      });
    }
  }

  /** A takeover by BFD does not wait for the core thread. */
  private void bfdChanged(String session, @Nullable Boolean up, String evidence) {
    vrrp.bfd(session, up, evidence);
    director.post(new Input.BfdSession(session, up, evidence));
  }

  /** Once a second. */
  void pollFirewall() {
    Plane opened = plane.get();
    if (opened != null) {
      firewall.tick();
      opened.firewall(firewall.translation());
    }
  }

  /** Gives the watch the state of VRRP when it has asked for it. */
  void pollAdverts() {
    if (watch.asksVrrp()) {
      vrrp.states(states -> core.soon(() -> watch.heard(states)));
    }
    if (watch.hasUndecidedClaims()) {
      vrrp.states(states -> core.soon(() -> watch.judgeClaims(states)));
    }
  }

  /** Once a second. */
  void reclaimHeap() {
    heap.tick(System.nanoTime());
    heap.limitGrowth(configuration.get(), this::countServers);
  }

  private long countServers() {
    return director.view().all().stream()
            .mapToLong(pool -> pool.config().realServers().size())
            .sum()
        + director.view().byHand().stream().mapToLong(service -> service.reals().size()).sum();
  }

  private void prepare(Plane opened) {
    ipvs.tellTimeouts(opened);
  }

  private void tellMonitors(JournalEvent event) {
    snmp.accept(event);
    dbus.accept(event);
  }

  private void append(JournalEvent event) {
    journal.append(event);
  }
}

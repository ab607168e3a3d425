package dev.sluice.daemon;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.config.ActiveConfiguration;
import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.event.EventList;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsAnswer;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.override.BlockList;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.status.Overview;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrafficHistory;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.api.why.WhyAnswer;
import dev.sluice.config.ConfigText;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.ipvs.ConfiguredServiceEditor;
import dev.sluice.daemon.ipvs.IpvsadmService;
import dev.sluice.daemon.journal.EventHistory;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.override.ServerStateWaitHandler;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.ClientCertificateMonitor;
import dev.sluice.daemon.reload.ConfigFileProblems;
import dev.sluice.daemon.reload.DaemonNamespace;
import dev.sluice.daemon.reload.EditedFileMonitor;
import dev.sluice.daemon.sync.PeerDiffHandler;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.linux.ObjectNames;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.state.StateFile;
import dev.sluice.lvs.DataPlane;
import dev.sluice.report.dump.KeepalivedDumpSnapshot;
import dev.sluice.report.history.FailoverTracker;
import dev.sluice.report.history.ProblemHistory;
import dev.sluice.report.history.StoredEventSelector;
import dev.sluice.report.source.Version;
import dev.sluice.report.status.KubernetesReports;
import dev.sluice.report.status.OverviewReports;
import dev.sluice.report.status.OverviewRowCache;
import dev.sluice.report.status.ServiceSnapshotPager;
import dev.sluice.report.status.StatusReports;
import dev.sluice.report.status.WhyResponseBuilder;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests that need the daemon's {@link Subsystems} to be running: status, {@code why},
 * metrics and other reports, changes by ipvsadm, runtime overrides, and handovers (planned moves of
 * VIPs). {@link DaemonRequestHandler} calls it on the client's thread.
 *
 * <p>The state of the director, the component that makes the daemon's decisions, is confined to the
 * core thread. The request methods therefore submit a task to the {@link CoreThread} and block for
 * its result. They may be called on any other thread.
 */
final class SubsystemRequestHandler implements CommandTextProvider.DaemonState {
  private static final Path HOST_NAME_FILE = Path.of("/proc/sys/kernel/hostname");

  final Subsystems subsystems;
  private final RunOptions options;
  private final CoreThread core;
  private final DirectorView view;
  private final RunningConfiguration runningConfig;
  private final Supplier<List<Problem>> reloadProblems;
  private final EditedFileMonitor editedFiles;
  private final ClientCertificateMonitor certificate =
      new ClientCertificateMonitor(StateFile.thread("reading the client certificate"));
  private final PeerDiffHandler peerComparison;
  private final ProblemHistory history = new ProblemHistory();
  private final ProblemMonitor problemMonitor;
  private final DaemonMetricsWriter metrics;
  private final String startedAt = Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();

  /**
   * Creates the handler.
   *
   * @param reloadProblems supplies the reasons why the newest configuration file is not active; the
   *     list is empty if that file is active
   */
  SubsystemRequestHandler(
      RunOptions options,
      Subsystems subsystems,
      Supplier<List<Problem>> reloadProblems,
      DaemonNamespace namespace) {
    this.options = options;
    this.core = subsystems.core;
    this.subsystems = subsystems;
    this.view = subsystems.director.view();
    this.runningConfig = subsystems.configuration;
    this.reloadProblems = reloadProblems;
    this.metrics = new DaemonMetricsWriter(subsystems);
    this.editedFiles =
        new EditedFileMonitor(
            namespace.source(),
            options.runtimeDir(),
            StateFile.thread("looking for edits of the configuration"));
    this.peerComparison = new PeerDiffHandler(subsystems.director, core);
    this.problemMonitor =
        new ProblemMonitor(
            subsystems.sync,
            () -> queryWithFailovers(this::currentProblems),
            history,
            subsystems.journal::append,
            subsystems.director::post,
            StateFile.thread("collecting the problems"));
  }

  /** Runs the periodic checks. Called once a second on the core thread. */
  void tick() {
    editedFiles.tick();
    certificate.tick(runningConfig.get(), runningConfig.keys());
    problemMonitor.tick();
  }

  /** Stops monitoring problems, because the daemon is about to shut down. */
  void stop() {
    problemMonitor.stop();
  }

  /** Returns how the peers' services differ from the local services. */
  DriftAnswer compareWithPeers() {
    return peerComparison.run();
  }

  /**
   * Executes a switchover or a drain, which moves addresses to other directors or back. If the
   * command drains a site and asks to wait, this method also waits for the site's clients.
   */
  Answer executeHandover(HandoverCommand command) {
    Answer response = subsystems.handovers.execute(command, subsystems.vrrp.stranded());
    return command instanceof HandoverCommand.DrainSite(String site, DirectorOrder request)
            && request.waits()
            && !request.back()
            && response.value() instanceof DirectorAnswer drained
            && drained.result() == MoveResult.DONE
        ? Answer.of(
            ServerStateWaitHandler.awaitSiteDrained(site, drained, core, subsystems.director))
        : response;
  }

  @Override
  public IpvsTable services(@Nullable IpvsKey serviceKey, boolean countTemplates) {
    subsystems.plane.awaitLoaded(CoreThread.CHANGE_TIMEOUT_MILLIS);
    return subsystems.ipvs.listing(serviceKey, countTemplates, false);
  }

  @Override
  public IpvsTable sortedServices(boolean countTemplates) {
    subsystems.plane.awaitLoaded(CoreThread.CHANGE_TIMEOUT_MILLIS);
    return subsystems.ipvs.listing(null, countTemplates, true);
  }

  @Override
  public IpvsTable connections() {
    subsystems.plane.awaitLoaded(CoreThread.CHANGE_TIMEOUT_MILLIS);
    return subsystems.ipvs.connections();
  }

  /** Applies the changes that ipvsadm requests, and waits until they are stored. */
  IpvsAnswer applyIpvsChanges(List<IpvsChange> changes, boolean restore) {
    if (subsystems.plane.get() == null) {
      core.runAndWait(CoreThread.CHANGE_TIMEOUT_MILLIS, subsystems.plane::retryTakeover);
    }
    subsystems.plane.awaitLoaded(CoreThread.CHANGE_TIMEOUT_MILLIS);
    var weights =
        new ConfiguredServiceEditor(
            subsystems.director.view(), core, subsystems.serviceChanges::executeForIpvsadm);
    var response =
        new IpvsAnswer(
            weights.apply(
                changes,
                rest ->
                    subsystems
                        .planeGrowth
                        .runWithRetry(
                            () -> subsystems.ipvs.change(rest, restore),
                            IpvsadmService::changedNothing,
                            view)
                        .outcomes()));
    subsystems.ipvs.awaitStored();
    return response;
  }

  /** Applies runtime overrides, which take precedence over the configuration file. */
  ServiceChangesAnswer applyServiceChanges(ServiceChanges changes) {
    subsystems.plane.awaitLoaded(CoreThread.CHANGE_TIMEOUT_MILLIS);
    return subsystems.planeGrowth.runWithRetry(
        () -> subsystems.serviceChanges.execute(changes), answer -> answer.refused() != null, view);
  }

  /** Returns the client networks that are blocked. */
  BlockList blocks() {
    return new BlockList(
        core.callAndWait(CoreThread.QUERY_TIMEOUT_MILLIS, view::overrides).blocks().all());
  }

  /** Blocks the calling thread while it waits for real servers to reach the requested state. */
  Answer awaitServers(ServerWait wait) {
    return ServerStateWaitHandler.await(wait, core, subsystems.director);
  }

  /**
   * Returns the events after the requested position. If there are none yet, blocks the calling
   * thread for up to the requested time.
   */
  EventList events(EventQuestion query) {
    return subsystems.events.after(query.since(), Duration.ofSeconds(query.waitSeconds()));
  }

  @Override
  public StatusReport status(@Nullable String name) {
    return queryWithFailovers(() -> buildStatus(name));
  }

  private <T> T queryWithFailovers(Callable<T> query) {
    // The first requests wait a moment for the stored failovers, which the core thread must not do.
    FailoverTracker _ = subsystems.events.failovers(EventHistory.SHORT_LOAD_TIMEOUT);
    return core.callAndWait(CoreThread.QUERY_TIMEOUT_MILLIS, query);
  }

  /**
   * Explains what determined the state of an object, for {@code sluice why}. If there is no such
   * object, the response says so.
   */
  Object why(String kind, String name) {
    Object response =
        core.callAndWait(
                CoreThread.QUERY_TIMEOUT_MILLIS,
                () ->
                    new WhyResponseBuilder(
                            subsystems.serviceFacts,
                            subsystems.vrrp,
                            subsystems.conflictMonitor,
                            subsystems.bfd,
                            core)
                        .of(
                            kind,
                            name,
                            view.announceReporter(),
                            subsystems.serviceFacts.plane() == null
                                ? view.notForwardingReason()
                                : null))
            .get();
    KubernetesReports kubernetes = subsystems.kubernetes.reports();
    response = kubernetes == null ? response : kubernetes.explain(kind, name, response);
    // /healthz queries services, and a health probe must not wait long for the stored events to
    // load.
    Duration timeout =
        kind.equals("service") ? EventHistory.SHORT_LOAD_TIMEOUT : EventHistory.LONG_LOAD_TIMEOUT;
    return response instanceof WhyAnswer why
        ? StoredEventSelector.add(why, subsystems.events.earlierEvents(timeout))
        : response;
  }

  /**
   * Returns an overview of the cluster.
   *
   * @param since the edition (a rising version number) of the overview that the client already has,
   *     so that only the services that have changed since then are returned; 0 returns all services
   *     with an edition, and null returns all without one
   */
  Overview overview(@Nullable Long since) {
    if (since == null) {
      return core.callAndWait(CoreThread.QUERY_TIMEOUT_MILLIS, () -> overviewReports(null))
          .overview();
    }
    // Serve incremental requests one at a time, so that each request has to read only the few rows
    // that changed since the previous one.
    synchronized (subsystems.overviewRows) {
      return core.callAndWait(
              CoreThread.QUERY_TIMEOUT_MILLIS, () -> overviewReports(subsystems.overviewRows))
          .since(since);
    }
  }

  private OverviewReports overviewReports(@Nullable OverviewRowCache rows) {

    var snapshots = new ServiceSnapshotPager(subsystems.serviceFacts, core);
    ConnectionSync sync = runningConfig.get().connectionSync();
    return new OverviewReports(
        buildStatus(""),
        subsystems.vrrp.snapshot(),
        view.drainedSince() != null,
        view.overrides().all().size() + view.overrides().compact().all().size(),
        sync != null && sync.shareChanges(),
        subsystems.sync.snapshot(),
        runningConfig.get().cluster(),
        snapshots,
        rows == null ? null : rows.sample(snapshots));
  }

  /**
   * Returns the blocks of the active configuration that contain {@code search}, or all blocks if it
   * is null.
   */
  ActiveConfiguration configuration(@Nullable String search) {
    ConfigText text =
        core.callAndWait(
            CoreThread.QUERY_TIMEOUT_MILLIS,
            () -> {
              LoadResult loaded = runningConfig.loaded();
              return loaded == null ? ConfigText.none() : loaded.text();
            });
    ConfigText.Excerpt found =
        text.blocksWith(search == null ? "" : search, ActiveConfiguration.MAX_LINES);
    return new ActiveConfiguration(found.lines(), found.truncated());
  }

  /** Returns the connection attempts on this director, with {@code seconds} of history. */
  TrafficReport traffic(int seconds) {
    return core.callAndWait(
        CoreThread.QUERY_TIMEOUT_MILLIS,
        () -> subsystems.serviceMonitor.traffic().report(seconds, view.names()));
  }

  /**
   * Returns the traffic of the last hour for one service, or for all services if {@code service} is
   * null.
   */
  Answer history(@Nullable String service) {
    return core.callAndWait(
        CoreThread.QUERY_TIMEOUT_MILLIS,
        () -> {
          if (service == null) {
            return Answer.of(subsystems.traffic.all());
          }
          List<VirtualServer.Key> named =
              ObjectNames.isName(service) ? view.names().services(service) : List.of();
          if (!named.isEmpty()) {
            return Answer.of(subsystems.traffic.sum(service, named));
          }
          TrafficHistory serviceHistory = subsystems.traffic.of(service);
          return serviceHistory != null
                  || new ServiceSnapshotPager(subsystems.serviceFacts, core)
                      .containsService(service)
              ? Answer.of(
                  serviceHistory == null
                      ? subsystems.traffic.emptyHistory(service)
                      : serviceHistory)
              : Answer.of(Failure.notFound("service '" + service + "'"));
        });
  }

  private StatusReports statusReports() {
    return new StatusReports(
        subsystems.serviceFacts,
        subsystems.vrrp,
        subsystems.conflictMonitor,
        subsystems.bfd,
        subsystems.sync,
        subsystems.firewall.problems(),
        subsystems.memoryLock.protection(),
        core,
        history);
  }

  private List<Problem> currentProblems() {
    var daemonProblems = new ArrayList<>(reloadProblems.get());
    daemonProblems.addAll(fileProblems());
    daemonProblems.addAll(
        new DaemonProblemCollector(subsystems, options.runtimeDir(), editedFiles).collect());
    return statusReports().problems(daemonProblems, subsystems.kubernetes.reports());
  }

  private StatusReport buildStatus(@Nullable String name) {
    return statusReports()
        .report(
            name,
            Version.CURRENT,
            runningConfig.generation(),
            options.configFile() == null ? null : options.configFile().toString(),
            startedAt,
            view.notForwardingReason(),
            subsystems.planeChoice.reason(),
            reloadProblems.get(),
            fileProblems(),
            subsystems.notifier.longRuns(),
            new DaemonProblemCollector(subsystems, options.runtimeDir(), editedFiles).collect(),
            view.overrides().redacted(),
            view.announceReporter(),
            subsystems.discovery.reports(),
            view.site(),
            editedFiles.paths(),
            subsystems.kubernetes.reports());
  }

  /**
   * Returns one sentence for each part of the active file that does not run, and for a certificate
   * that expires soon.
   */
  List<String> describeFileProblems() {
    // Use the long timeout, because a timeout here would fail a reload that has been applied.
    return core.call(() ->
        Stream.concat(
                fileProblems().stream().map(Problem::sentence),
                Stream.of(subsystems.director.view().planeFault())
                    .filter(_ -> view.planeFailedToGrow()))
            .toList());
  }

  List<DataPlane.LocalPorts> localPorts() {
    return core.call(() -> {
      DataPlane plane = subsystems.plane.get();
      return plane == null ? List.of() : plane.localPorts();
    });
  }

  private List<Problem> fileProblems() {
    var faults = new ArrayList<>(subsystems.planeChoice.problems());
    certificate
        .problem(runningConfig.get(), runningConfig.keys(), Instant.now())
        .ifPresent(faults::add);
    LoadResult loaded = runningConfig.loaded();
    if (loaded != null) {
      faults.addAll(ConfigFileProblems.of(loaded, String.valueOf(options.configFile())));
    }
    return faults;
  }

  /** Writes the daemon's metrics; see {@link DaemonMetricsWriter#write}. */
  void metrics(boolean exporterNames, OutputStream out) throws IOException {
    metrics.write(status(""), exporterNames, out);
  }

  /** Returns a snapshot of the state that a dump contains. */
  KeepalivedDumpSnapshot dumpInput() {
    return core.callAndWait(
        CoreThread.QUERY_TIMEOUT_MILLIS,
        () -> {
          try (var netlink = RtnetlinkClient.open()) {
            return new KeepalivedDumpSnapshot(
                runningConfig.get(),
                subsystems.vrrp.snapshot(),
                subsystems.bfd.snapshot(),
                netlink.links(),
                netlink.addresses(),
                Files.readString(HOST_NAME_FILE).strip(),
                Instant.now(),
                ZoneId.systemDefault());
          }
        });
  }
}

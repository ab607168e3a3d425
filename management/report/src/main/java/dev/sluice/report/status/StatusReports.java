package dev.sluice.report.status;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.MemoryProtection;
import dev.sluice.api.status.ServiceProblemFormatter;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SourceReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.diagnose.splitbrain.SplitBrain;
import dev.sluice.diagnose.splitbrain.SplitBrainWatch;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.cluster.VrrpInstanceSummarizer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.report.history.ProblemHistory;
import dev.sluice.report.source.BfdStateSource;
import dev.sluice.report.source.CoreExecutor;
import dev.sluice.report.source.ServiceStateSources;
import dev.sluice.report.source.SyncStateSource;
import dev.sluice.report.source.VrrpStateSource;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link StatusReport} behind {@code sluice status}, and the list of all current
 * problems. It gathers the state of VRRP, BFD, connection sync, the data plane and the services,
 * and lets the other {@code …Reports} classes convert each part.
 *
 * <p>The daemon creates an instance for each report, and calls it on the core thread. The services
 * and the problems are lazy lists, which the requesting thread evaluates afterward.
 */
public final class StatusReports {
  private final ServiceStateSources services;
  private final VrrpStateSource vrrp;
  private final SplitBrainWatch splitBrainWatch;
  private final BfdStateSource bfd;
  private final SyncStateSource sync;
  private final List<Problem> firewall;
  private final @Nullable MemoryProtection memory;
  private final CoreExecutor core;
  private final ProblemHistory history;

  /** Creates a report builder that reads these parts of the daemon. */
  public StatusReports(
      ServiceStateSources services,
      VrrpStateSource vrrp,
      SplitBrainWatch splitBrainWatch,
      BfdStateSource bfd,
      SyncStateSource sync,
      List<Problem> firewall,
      @Nullable MemoryProtection memory,
      CoreExecutor core,
      ProblemHistory history) {
    this.services = services;
    this.vrrp = vrrp;
    this.splitBrainWatch = splitBrainWatch;
    this.bfd = bfd;
    this.sync = sync;
    this.firewall = firewall;
    this.memory = memory;
    this.core = core;
    this.history = history;
  }

  /**
   * Builds the status of the daemon at this moment. Call it on the core thread. The report's
   * services and problems are computed when they are read, which must happen on another thread.
   *
   * @param name selects the services to include; empty for none, null for all
   * @param planeNote a remark about the data plane, or null
   * @param planeReason why this type of plane was chosen, or null
   * @param refusal why the newest configuration file was refused; empty if that file is active
   * @param fileFaults the problems for parts of the active file that do not run
   * @param notifying the notify scripts that have been running for a while
   * @param others the problems of the daemon's other parts
   * @param overrides the runtime overrides
   * @param announced the announced routes, or null if nothing is announced to routers
   * @param sources the sources of discovered real servers
   * @param site the director's site, or null if it has none
   * @param editedFiles the configuration files that were edited since the last reload
   * @param kubernetes the Kubernetes state, or null if the director serves no cluster
   */
  public StatusReport report(
      @Nullable String name,
      String version,
      long generation,
      @Nullable String configFile,
      String startedAt,
      @Nullable String planeNote,
      @Nullable String planeReason,
      List<Problem> refusal,
      List<Problem> fileFaults,
      List<LongRunningScript> notifying,
      List<Problem> others,
      List<ServiceOverride> overrides,
      @Nullable AnnounceReporter announced,
      List<SourceReport> sources,
      @Nullable SiteReport site,
      List<String> editedFiles,
      @Nullable KubernetesReports kubernetes) {
    VrrpSnapshot snapshot = vrrp.snapshot();
    BfdSnapshot sessions = bfd.snapshot();
    var readings = new ServiceSnapshotPager(services, core);
    var formatter = new ServiceReports(NanoTimeFormatter.now());
    List<ActiveSymptom> symptoms = services.watch().symptoms();
    List<SplitBrain> splitBrains = splitBrainWatch.splitBrains(snapshot);
    ServiceNameLookup names = services.view().names();

    List<Problem> problems =
        problems(
            snapshot,
            sessions,
            splitBrains,
            Stream.of(refusal, fileFaults, others).flatMap(List::stream).toList(),
            kubernetes);
    return new StatusReport(
        version,
        ProcessHandle.current().pid(),
        generation,
        configFile,
        startedAt,
        VrrpReports.instances(vrrp, snapshot, bfd.withoutFailover(sessions)),
        VrrpReports.groups(snapshot),
        VrrpReports.scripts(snapshot, vrrp.longRuns(), notifying),
        name == null
            ? readings.all(formatter::service)
            : readings.matchingServiceOrServer(name, formatter::service),
        PlaneReports.of(
            services.plane(),
            planeNote,
            planeReason,
            planeFault() != null,
            services.view().isTablePending(),
            services.watch().localPorts().reports()),
        BfdReports.of(sessions),
        StatusReport.warningsOf(problems),
        VrrpReports.loop(snapshot, memory),
        SymptomReports.of(splitBrains, symptoms, readings, formatter, names),
        BfdReports.counters(sessions.unmatched()),
        PeerReports.of(sync.snapshot(), services.view()),
        refusal.isEmpty() ? null : refusal.getFirst().sentence(),
        fileFaults.stream().map(Problem::sentence).toList(),
        overrides,
        announced == null ? null : announced.report(),
        sources,
        site,
        editedFiles,
        services.view().floating(),
        kubernetes == null ? null : kubernetes.report(),
        StatusReport.flappingOf(problems),
        problems,
        services.view().revisions().own().number(),
        services.view().overrides().blocks().size(),
        "".equals(name) ? List.of() : readings.peersMissingFromRates(),
        readings.cluster());
  }

  /**
   * Returns the same problems as {@link #report}, without building the rest of the status. Call it
   * on the core thread, and read the list on another thread.
   */
  public List<Problem> problems(List<Problem> ofDaemon, @Nullable KubernetesReports kubernetes) {
    VrrpSnapshot snapshot = vrrp.snapshot();
    return problems(
        snapshot, bfd.snapshot(), splitBrainWatch.splitBrains(snapshot), ofDaemon, kubernetes);
  }

  private List<Problem> problems(
      VrrpSnapshot snapshot,
      BfdSnapshot sessions,
      List<SplitBrain> splitBrains,
      List<Problem> ofDaemon,
      @Nullable KubernetesReports kubernetes) {
    List<Problem> found =
        Stream.of(
                services.view().problems(),
                services.watch().problems(services.plane()),
                SymptomReports.problems(splitBrains, services.watch().droppedAdverts()),
                VrrpProblems.of(snapshot, this::isAbandoned),
                ProblemCode.SCRIPT_NOT_RUN.ofEach(Subject.Kind.SCRIPT, vrrp.scriptsNotRun()),
                ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, vrrp.memoryFault()),
                BfdReports.problems(sessions),
                PeerReports.problems(sync.snapshot(), sync.missing(), services.view()),
                kubernetes == null ? List.<Problem>of() : kubernetes.problems(),
                ofDaemon)
            .flatMap(List::stream)
            .toList();
    var troubled = ServiceSnapshotPager.ofUnhealthy(services, core);
    boolean peerIsDown = found.stream().anyMatch(problem -> problem.is(ProblemCode.PEER_DOWN));
    SiteReport sites = peerIsDown ? services.view().site() : null;
    return new LazyList<>(
        () -> withServices(found, troubled, new UnreachableSiteProblems(sites, found)));
  }

  /**
   * Adds the problems of the unhealthy services, which are read a page at a time. It must not run
   * on the core thread.
   */
  private List<Problem> withServices(
      List<Problem> found, ServiceSnapshotPager readings, UnreachableSiteProblems sites) {
    var formatter = new ServiceReports(NanoTimeFormatter.now());
    List<Problem> all = new ArrayList<>(found);
    readings
        .unhealthy(snapshot -> {
          StatusReport.Service service = formatter.service(snapshot);
          List<Problem> problems = ServiceProblemFormatter.of(snapshot.key().toString(), service);
          problems.forEach(problem -> sites.consider(service, problem));
          return problems;
        })
        .forEach(all::addAll);
    all.addAll(firewall);
    history.hide(sites.replaced());
    return history.collect(sites.fold(all), Instant.now());
  }

  private boolean isAbandoned(VrrpSnapshot.Instance instance) {
    SyncSnapshot now = sync.snapshot();
    return now != null
        && services.view().instances().stream()
            .filter(i -> i.name().equals(instance.name()))
            .anyMatch(i ->
                VrrpProblems.isAbandoned(
                    VrrpInstanceSummarizer.of(i),
                    instance.since(),
                    PeerTracker.electionPeers(
                        now.peers(), services.view().configuration().cluster())));
  }

  /** Returns why the data plane forwards less than it should, or null if it has no such fault. */
  private @Nullable String planeFault() {
    return services.plane() == null && services.view().planeFault().isEmpty()
        ? null
        : services.view().notForwardingReason();
  }

  static String wireName(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}

package dev.sluice.report.status;

import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SourceReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.diagnose.splitbrain.RivalWatch;
import dev.sluice.diagnose.splitbrain.Trouble;
import dev.sluice.diagnose.symptom.ActiveSymptom;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.Routers;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.report.history.ProblemHistory;
import dev.sluice.report.source.BfdSource;
import dev.sluice.report.source.CoreTurns;
import dev.sluice.report.source.ServiceFacts;
import dev.sluice.report.source.SyncSource;
import dev.sluice.report.source.VrrpSource;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Puts the whole status together. */
public final class StatusReports {
  private final ServiceFacts services;
  private final VrrpSource vrrp;
  private final RivalWatch rivals;
  private final BfdSource bfd;
  private final SyncSource sync;
  private final List<Problem> firewall;
  private final CoreTurns core;
  private final ProblemHistory history;

  /** Reports on these parts of the daemon. */
  public StatusReports(
      ServiceFacts services,
      VrrpSource vrrp,
      RivalWatch rivals,
      BfdSource bfd,
      SyncSource sync,
      List<Problem> firewall,
      CoreTurns core,
      ProblemHistory history) {
    this.services = services;
    this.vrrp = vrrp;
    this.rivals = rivals;
    this.bfd = bfd;
    this.sync = sync;
    this.firewall = firewall;
    this.core = core;
    this.history = history;
  }

  /**
   * The daemon at this moment; to be asked on the core thread. Its services and its problems are
   * made while they are read, which any other thread may.
   *
   * @param name of the services to report on; empty: none; null: all
   * @param planeNote what is to be said of the plane; null: nothing
   * @param planeReason why it is of its kind; null: there is none
   * @param refusal of the newest configuration file; empty: it is in force
   * @param fileFaults what the file in force has and nobody runs
   * @param notifying notify scripts that have not ended for a while
   * @param others the problems of the daemon's other parts
   * @param overrides what holds over the configuration file
   * @param announced null: nothing is announced to routers
   * @param sources of real servers
   * @param site null: the director has none
   * @param editedFiles of the configuration, since the last reload
   * @param kubernetes null: it serves no cluster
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
      @Nullable AnnounceReports announced,
      List<SourceReport> sources,
      @Nullable SiteReport site,
      List<String> editedFiles,
      @Nullable KubernetesReports kubernetes) {
    VrrpSnapshot snapshot = vrrp.snapshot();
    BfdSnapshot sessions = bfd.snapshot();
    var readings = new ServiceSnapshots(services, core);
    var words = new ServiceReports(CalendarTime.now());
    List<ActiveSymptom> signs = services.watch().signs();
    List<Trouble> troubles = rivals.troubles(snapshot);
    NameLookup names = services.view().names();

    List<Problem> problems =
        problems(
            snapshot,
            sessions,
            troubles,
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
        name == null ? readings.all(words::service) : readings.named(name, words::service),
        PlaneReports.of(
            services.plane(),
            planeNote,
            planeReason,
            planeFault() != null,
            services.watch().localPorts().reports()),
        BfdReports.of(sessions),
        StatusReport.warningsOf(problems),
        VrrpReports.loop(snapshot),
        SymptomReports.of(troubles, signs, readings, words, names),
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
        "".equals(name) ? List.of() : readings.ratesLack());
  }

  /** The problems of {@link #report}, without the cost of the rest; the same threads apply. */
  public List<Problem> problems(List<Problem> ofDaemon, @Nullable KubernetesReports kubernetes) {
    VrrpSnapshot snapshot = vrrp.snapshot();
    return problems(snapshot, bfd.snapshot(), rivals.troubles(snapshot), ofDaemon, kubernetes);
  }

  private List<Problem> problems(
      VrrpSnapshot snapshot,
      BfdSnapshot sessions,
      List<Trouble> troubles,
      List<Problem> ofDaemon,
      @Nullable KubernetesReports kubernetes) {
    List<Problem> found =
        Stream.of(
                services.view().problems(),
                services.watch().problems(services.plane()),
                SymptomReports.problems(troubles, services.watch().droppedAdverts()),
                VrrpProblems.of(snapshot, this::isAbandoned),
                ProblemCode.SCRIPT_NOT_RUN.ofEach(Subject.Kind.SCRIPT, vrrp.scriptsNotRun()),
                ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, vrrp.memoryFault()),
                BfdReports.problems(sessions),
                PeerReports.problems(sync.snapshot(), sync.missing(), services.view()),
                kubernetes == null ? List.<Problem>of() : kubernetes.problems(),
                ofDaemon)
            .flatMap(List::stream)
            .toList();
    var troubled = ServiceSnapshots.ofTroubled(services, core);
    boolean peerIsDown = found.stream().anyMatch(problem -> problem.is(ProblemCode.PEER_DOWN));
    SiteReport sites = peerIsDown ? services.view().site() : null;
    return new LazyList<>(() -> withServices(found, troubled, new UnreachableSites(sites, found)));
  }

  /** Reads the services a page at a time, and keeps only their problems. Not on the core thread. */
  private List<Problem> withServices(
      List<Problem> found, ServiceSnapshots readings, UnreachableSites sites) {
    var words = new ServiceReports(CalendarTime.now());
    List<Problem> all = new ArrayList<>(found);
    readings
        .troubled(snapshot -> {
          StatusReport.Service service = words.service(snapshot);
          List<Problem> problems = ServerTrouble.of(snapshot.key().toString(), service);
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
                    Routers.of(i),
                    instance.since(),
                    Peers.ofElection(now.peers(), services.view().configuration().cluster())));
  }

  /** Why the plane forwards less than it should; null: it does not. */
  private @Nullable String planeFault() {
    return services.plane() == null && services.view().planeFault().isEmpty()
        ? null
        : services.view().planeNote();
  }

  static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}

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
import dev.sluice.api.token.Tokens;
import dev.sluice.api.why.WhyAnswer;
import dev.sluice.config.ConfigText;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.ipvs.Ipvs;
import dev.sluice.daemon.journal.EventMemory;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.override.ServerWaits;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.EditedFiles;
import dev.sluice.daemon.reload.FileFaults;
import dev.sluice.daemon.reload.HomeNamespace;
import dev.sluice.daemon.sync.PeerComparison;
import dev.sluice.director.DirectorView;
import dev.sluice.director.port.Order;
import dev.sluice.linux.ObjectNames;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.state.StateFile;
import dev.sluice.report.dump.DumpInput;
import dev.sluice.report.history.EarlierEvents;
import dev.sluice.report.history.Failovers;
import dev.sluice.report.history.ProblemHistory;
import dev.sluice.report.source.Version;
import dev.sluice.report.status.KubernetesReports;
import dev.sluice.report.status.OverviewReports;
import dev.sluice.report.status.RowMemory;
import dev.sluice.report.status.ServiceSnapshots;
import dev.sluice.report.status.StatusReports;
import dev.sluice.report.status.WhyReports;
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
import org.jspecify.annotations.Nullable;

/**
 * Answers questions about a running {@link Engine}, and makes ipvsadm's changes; for any thread.
 */
final class EngineAnswers implements CommandTexts.Subject {
  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  final Subsystems parts;
  private final RunOptions options;
  private final CoreThread core;
  private final DirectorView view;
  private final RunningConfiguration running;
  private final Supplier<List<Problem>> refusal;
  private final EditedFiles edited;
  private final PeerComparison comparison;
  private final ProblemHistory history = new ProblemHistory();
  private final ProblemMonitor problems;
  private final MetricsAnswer metrics;
  private final String startedAt = Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();

  /**
   * Answers for these.
   *
   * @param refusal of the newest file; empty: that file is in force
   */
  EngineAnswers(
      RunOptions options, Subsystems parts, Supplier<List<Problem>> refusal, HomeNamespace home) {
    this.options = options;
    this.core = parts.core;
    this.parts = parts;
    this.view = parts.director.view();
    this.running = parts.configuration;
    this.refusal = refusal;
    this.metrics = new MetricsAnswer(parts);
    this.edited = new EditedFiles(home.source(), options.runtimeDir(), StateFile.thread());
    this.comparison = new PeerComparison(parts.director, core);
    this.problems =
        new ProblemMonitor(
            parts.sync,
            () -> afterDiskReads(this::currentProblems),
            history,
            parts.journal::append,
            parts.director::post,
            StateFile.thread());
  }

  /** Once a second. */
  void tick() {
    edited.tick();
    problems.tick();
  }

  /** The daemon begins to stop. */
  void stop() {
    problems.stop();
  }

  /** How the services of the peers differ. */
  DriftAnswer drift() {
    return comparison.run();
  }

  /** Moves addresses to other directors, or back. */
  Answer move(Order order) {
    Answer answer = parts.orders.carryOut(order, parts.vrrp.stranded());
    return order instanceof Order.DrainSite(String site, DirectorOrder given)
            && given.waits()
            && !given.back()
            && answer.value() instanceof DirectorAnswer drained
            && drained.result() == MoveResult.DONE
        ? Answer.of(ServerWaits.afterDrain(site, drained, core, parts.director))
        : answer;
  }

  @Override
  public IpvsTable services(@Nullable IpvsKey only, boolean templates) {
    parts.plane.await(CoreThread.CHANGE_MILLIS);
    return parts.ipvs.listing(only, templates, false);
  }

  @Override
  public IpvsTable sortedServices(boolean templates) {
    parts.plane.await(CoreThread.CHANGE_MILLIS);
    return parts.ipvs.listing(null, templates, true);
  }

  @Override
  public IpvsTable connections() {
    parts.plane.await(CoreThread.CHANGE_MILLIS);
    return parts.ipvs.connections();
  }

  /** Makes changes that ipvsadm asks for. */
  IpvsAnswer ipvsChange(List<IpvsChange> changes) {
    if (parts.plane.get() == null) {
      core.run(CoreThread.CHANGE_MILLIS, parts.plane::retryTakeover);
    }
    parts.plane.await(CoreThread.CHANGE_MILLIS);
    IpvsAnswer answer = parts.growth.command(() -> parts.ipvs.change(changes), Ipvs::refusal);
    parts.ipvs.awaitStored();
    return answer;
  }

  /** Makes changes over the configuration file. */
  ServiceChangesAnswer change(ServiceChanges changes) {
    parts.plane.await(CoreThread.CHANGE_MILLIS);
    return parts.growth.command(
        () -> parts.changes.carryOut(changes), ServiceChangesAnswer::refused);
  }

  /** The blocked networks. */
  BlockList blocks() {
    return new BlockList(core.ask(CoreThread.ANSWER_MILLIS, view::overrides).blocks().all());
  }

  /** Waits for real servers, on the caller's thread. */
  Answer await(ServerWait wait) {
    return ServerWaits.await(wait, core, parts.director);
  }

  /** What happened since; waits for something, on the caller's thread. */
  EventList events(EventQuestion question) {
    return parts.events.after(question.since(), Duration.ofSeconds(question.waitSeconds()));
  }

  @Override
  public StatusReport status(@Nullable String name) {
    return afterDiskReads(() -> report(name));
  }

  private <T> T afterDiskReads(Callable<T> question) {
    new Tokens(options.runtimeDir()).verify(); // Here: the core thread must not wait for a disk.
    Failovers _ = parts.events.failovers(EventMemory.BRIEF);
    return core.ask(CoreThread.ANSWER_MILLIS, question);
  }

  /** What decided on the state of an object, or that there is none. */
  Object why(String kind, String name) {
    Object answer =
        core.ask(
                CoreThread.ANSWER_MILLIS,
                () ->
                    new WhyReports(parts.services, parts.vrrp, parts.rivals, parts.bfd, core)
                        .of(
                            kind,
                            name,
                            view.announced(),
                            parts.services.plane() == null ? view.planeNote() : null))
            .get();
    KubernetesReports cluster = parts.kubernetes.reports();
    answer = cluster == null ? answer : cluster.explain(kind, name, answer);
    // /healthz asks about services.
    Duration patience = kind.equals("service") ? EventMemory.BRIEF : EventMemory.PATIENT;
    return answer instanceof WhyAnswer why
        ? EarlierEvents.add(why, parts.events.earlier(patience))
        : answer;
  }

  /**
   * The cluster at one glance.
   *
   * @param since as {@link dev.sluice.api.request.Request.Overview} has it
   */
  Overview overview(@Nullable Long since) {
    if (since == null) {
      return core.ask(CoreThread.ANSWER_MILLIS, () -> glance(null)).overview();
    }
    // One after the other: the next one then finds little that has changed.
    synchronized (parts.rows) {
      return core.ask(CoreThread.ANSWER_MILLIS, () -> glance(parts.rows)).since(since);
    }
  }

  private OverviewReports glance(@Nullable RowMemory rows) {

    var readings = new ServiceSnapshots(parts.services, core);
    ConnectionSync sync = running.get().connectionSync();
    return new OverviewReports(
        report(""),
        parts.vrrp.snapshot(),
        view.overrides().all().size(),
        sync != null && sync.shareChanges(),
        parts.sync.snapshot(),
        running.get().cluster(),
        readings,
        rows == null ? null : rows.look(readings));
  }

  /** The blocks of the active configuration that contain a text; null: all. */
  ActiveConfiguration configuration(@Nullable String search) {
    ConfigText text =
        core.ask(
            CoreThread.ANSWER_MILLIS,
            () -> {
              LoadResult loaded = running.loaded();
              return loaded == null ? ConfigText.none() : loaded.text();
            });
    ConfigText.Excerpt found =
        text.blocksWith(search == null ? "" : search, ActiveConfiguration.MAX_LINES);
    return new ActiveConfiguration(found.lines(), found.truncated());
  }

  /** The connection attempts on this director, with so many seconds of history. */
  TrafficReport traffic(int seconds) {
    return core.ask(
        CoreThread.ANSWER_MILLIS, () -> parts.watch.traffic().report(seconds, view.names()));
  }

  /** The traffic of the last hour. */
  Answer history(@Nullable String service) {
    return core.ask(
        CoreThread.ANSWER_MILLIS,
        () -> {
          if (service == null) {
            return Answer.of(parts.traffic.all());
          }
          List<VirtualServer.Key> named =
              ObjectNames.isName(service) ? view.names().services(service) : List.of();
          if (!named.isEmpty()) {
            return Answer.of(parts.traffic.sum(service, named));
          }
          TrafficHistory one = parts.traffic.of(service);
          return one != null || new ServiceSnapshots(parts.services, core).isNamed(service)
              ? Answer.of(one == null ? parts.traffic.none(service) : one)
              : Answer.of(Failure.notFound("service '" + service + "'"));
        });
  }

  private StatusReports reports() {
    return new StatusReports(
        parts.services,
        parts.vrrp,
        parts.rivals,
        parts.bfd,
        parts.sync,
        parts.firewall.problems(parts.services, core),
        core,
        history);
  }

  private List<Problem> currentProblems() {
    var own = new ArrayList<>(refusal.get());
    own.addAll(faultsOfFile());
    own.addAll(new DaemonProblems(parts, options.runtimeDir(), edited).all());
    return reports().problems(own, parts.kubernetes.reports());
  }

  private StatusReport report(@Nullable String name) {
    return reports()
        .report(
            name,
            Version.CURRENT,
            running.generation(),
            options.configFile() == null ? null : options.configFile().toString(),
            startedAt,
            view.planeNote(),
            parts.choice.reason(),
            refusal.get(),
            faultsOfFile(),
            parts.notifier.longRuns(),
            new DaemonProblems(parts, options.runtimeDir(), edited).all(),
            view.overrides().withoutBlocks(),
            view.announced(),
            parts.discovery.reports(),
            view.site(),
            edited.paths(),
            parts.kubernetes.reports());
  }

  /** Parts of the file in force that do not run, and keys that expire soon. */
  List<String> fileFaults() {
    return core.ask(CoreThread.ANSWER_MILLIS, this::faultsOfFile).stream()
        .map(Problem::sentence)
        .toList();
  }

  private List<Problem> faultsOfFile() {
    var faults = new ArrayList<>(parts.choice.problems());
    running.keys().validity(running.get(), Instant.now()).ifPresent(faults::add);
    LoadResult loaded = running.loaded();
    if (loaded != null) {
      faults.addAll(FileFaults.of(loaded, String.valueOf(options.configFile())));
    }
    return faults;
  }

  /** Writes the daemon's metrics; see {@link MetricsAnswer#write}. */
  void metrics(boolean exporterNames, OutputStream out) throws IOException {
    metrics.write(status(""), exporterNames, out);
  }

  /** The contents of a dump at this moment. */
  DumpInput dumpInput() {
    return core.ask(
        CoreThread.ANSWER_MILLIS,
        () -> {
          try (var netlink = RouteNetlink.open()) {
            return new DumpInput(
                running.get(),
                parts.vrrp.snapshot(),
                parts.bfd.snapshot(),
                netlink.links(),
                netlink.addresses(),
                Files.readString(HOST_NAME).strip(),
                Instant.now(),
                ZoneId.systemDefault());
          }
        });
  }
}

package dev.sluice.daemon;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.TrackerKind;
import dev.sluice.check.OverdueCheck;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.Addresses;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * Polls both check engines for overdue results. It lists them as problems, and tells the director
 * of those that a peer could do better. Runs on the core thread.
 */
final class OverdueCheckMonitor {
  private static final System.Logger LOG = System.getLogger(OverdueCheckMonitor.class.getName());

  private final LongFunction<List<OverdueCheck>> serverChecks;
  private final LongFunction<Map<String, OverdueCheck>> programChecks;
  private final Consumer<DirectorInput> director;
  private List<OverdueCheck> servers = List.of();
  private Map<String, OverdueCheck> programs = Map.of();

  /**
   * Whether the last tick has found overdue checks. They count only from the second tick on,
   * because all checks are late for a moment when a paused process continues.
   */
  private boolean suspected;

  private DirectorInput.ChecksNotRunning posted = DirectorInput.ChecksNotRunning.NONE;

  OverdueCheckMonitor(
      LongFunction<List<OverdueCheck>> serverChecks,
      LongFunction<Map<String, OverdueCheck>> programChecks,
      Consumer<DirectorInput> director) {
    this.serverChecks = serverChecks;
    this.programChecks = programChecks;
    this.director = director;
  }

  void tick(long nowNanos) {
    boolean wereCurrent = areAllCurrent();
    List<OverdueCheck> foundServers = serverChecks.apply(nowNanos);
    Map<String, OverdueCheck> foundPrograms = programChecks.apply(nowNanos);
    servers = suspected ? foundServers : List.of();
    programs = suspected ? foundPrograms : Map.of();
    suspected = !foundServers.isEmpty() || !foundPrograms.isEmpty();
    if (wereCurrent && !areAllCurrent()) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0}",
          problems(new ServiceNameLookup(ServicePlan.empty())).getFirst().summary());
    } else if (!wereCurrent && areAllCurrent()) {
      LOG.log(System.Logger.Level.INFO, "all checks have current results again");
    }
    var next =
        areAllCurrent()
            ? DirectorInput.ChecksNotRunning.NONE
            : new DirectorInput.ChecksNotRunning(
                servers.stream()
                    .filter(OverdueCheckMonitor::isNotRunning)
                    .map(check -> check.id().service())
                    .collect(Collectors.toSet()),
                programs.entrySet().stream()
                    .filter(program -> isNotRunning(program.getValue()))
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet()));
    if (!next.equals(posted)) {
      posted = next;
      director.accept(next);
    }
  }

  private boolean areAllCurrent() {
    return servers.isEmpty() && programs.isEmpty();
  }

  private static boolean isNotRunning(OverdueCheck check) {
    return check.cause() == OverdueCheck.Cause.NOT_RUNNING;
  }

  /** Returns one problem for each program, and one for each service. */
  List<Problem> problems(ServiceNameLookup names) {
    List<Problem> all = new ArrayList<>();
    programs.forEach((name, check) ->
        all.add(
            ProblemCode.CHECK_OVERDUE.of(
                Subject.tracker(TrackerKind.PROGRAM.wireName(), name),
                "it is unknown whether " + name + " works, because its check " + explain(check))));
    Map<String, List<OverdueCheck>> byService =
        servers.stream()
            .collect(
                Collectors.groupingBy(
                    check -> check.id().service().toString(),
                    LinkedHashMap::new,
                    Collectors.toList()));
    byService.forEach((service, checks) ->
        all.add(
            ProblemCode.CHECK_OVERDUE.of(
                new Subject(Subject.Kind.SERVICE, service, names.ofIds(service, null).service()),
                service + ": " + describe(checks))));
    return all;
  }

  private static String describe(List<OverdueCheck> checks) {
    OverdueCheck first = checks.getFirst();
    return "the state of %s is unknown, because its %s %s%s"
        .formatted(
            Addresses.endpoint(first.id().address(), first.id().port()),
            first.keyword(),
            explain(first),
            checks.size() == 1 ? "" : "; " + checks.size() + " checks are overdue in all");
  }

  private static String explain(OverdueCheck check) {
    return switch (check.cause()) {
      case NOT_RUNNING -> "does not run";
      case QUEUED -> "waits for other checks";
      case DISK -> "has not finished";
    };
  }
}

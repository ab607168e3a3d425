package dev.sluice.rollout;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Step.Verdict;
import dev.sluice.api.status.CheckState;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.StatusReport;
import dev.sluice.daemon.reload.ReplacedFiles;
import dev.sluice.linux.Addresses;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a new configuration is healthy while it runs on <em>trial</em> on one director:
 * it serves clients, but is reverted unless it is confirmed. {@link RolloutAgent} creates a gate
 * when the trial begins, and polls it with the daemon's status in each {@code VERIFY} step.
 *
 * <p>The trial passes when all new or changed servers have passed their health checks and the
 * {@link VipAcceptanceGate}, and no new problem has appeared for three seconds. It fails when such
 * a server is down, when a new critical problem lasts three seconds, or when results are still
 * missing after the checks' own time plus a grace period. Faults that are in the {@link
 * HealthBaseline} are ignored, and so is a broken server that a new check has found ({@link
 * NewCheckComparison}).
 */
final class TrialHealthGate {
  /** How long to wait for problems to appear, and how long a critical problem may last. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(3);

  /**
   * Extra time for conditions that do not hurt clients yet, such as a check's timeouts or a
   * tracker's first result.
   */
  static final int GRACE_SECONDS = 20;

  private final ChangePreview change;
  private final HealthBaseline before;
  private final VipAcceptanceGate vips;
  private final Instant begun;
  private final CommandWording wording;
  private Instant lastProblemAt;

  /** The last time at which there was no new critical problem. */
  private Instant lastWithoutCriticalAt;

  private Instant waitingSince;
  private boolean passed;

  /** Creates the gate. {@code begun} is the time at which the files became active. */
  TrialHealthGate(
      ChangePreview change,
      HealthBaseline before,
      VipAcceptanceGate vips,
      Instant begun,
      CommandWording wording) {
    this.change = change;
    this.before = before;
    this.vips = vips;
    this.begun = begun;
    this.wording = wording;
    this.lastProblemAt = begun;
    this.lastWithoutCriticalAt = begun;
    this.waitingSince = begun;
  }

  /**
   * Returns the current result. After a pass the timers restart, so that a later problem gets the
   * full time to clear.
   */
  Verdict poll(DirectorHealth health, Instant now) {
    if (passed) {
      lastWithoutCriticalAt = now;
      waitingSince = now;
    }
    Verdict verdict = evaluate(health, now);
    passed = verdict.result() == Verdict.Result.PASSED;
    return verdict;
  }

  private Verdict evaluate(DirectorHealth health, Instant now) {
    List<Verdict> servers = evaluateServers(health);
    if (now.isBefore(begun.plusSeconds(effectSeconds()))) {
      servers.add(of(Verdict.Result.WAITING, "the copied files have not had their effect yet"));
    }
    if (servers.stream().allMatch(server -> server.result() == Verdict.Result.PASSED)) {
      servers.addAll(vips.poll(health));
    }
    List<String> failed = reasons(servers, Verdict.Result.FAILED);
    if (!failed.isEmpty()) {
      return Verdict.of(Verdict.Result.FAILED, failed);
    }
    List<String> pendingReasons = reasons(servers, Verdict.Result.WAITING);
    List<Problem> problems = health.problems().stream().filter(this::failsTrial).toList();
    boolean checking = !pendingReasons.isEmpty();
    if (problems.stream()
        .noneMatch(p ->
            p.severity() == Severity.CRITICAL
                && !(checking
                    && (p.is(ProblemCode.SERVICE_DOWN)
                        || p.is(ProblemCode.SERVICE_BELOW_QUORUM))))) {
      lastWithoutCriticalAt = now;
    }
    // A site that falls back on the servers of another site shows no critical problem, but still
    // reports its address as down. That must fail the trial too.
    List<String> lost = before.lostAddresses(health);
    if (!problems.isEmpty() || !lost.isEmpty()) {
      lastProblemAt = now;
      problems.forEach(p -> pendingReasons.add(wording.text(p.diagnosis().sentenceAsAdvice())));
      pendingReasons.addAll(lost);
    }
    if (pendingReasons.isEmpty()) {
      return now.isBefore(lastProblemAt.plus(SETTLE_TIME))
          ? Verdict.of(Verdict.Result.WAITING, List.of())
          : new Verdict(
              Verdict.Result.PASSED,
              reasons(servers, Verdict.Result.PASSED),
              servers.stream().flatMap(v -> v.reasons().stream().filter(v::isWarning)).toList());
    }
    boolean late =
        now.isAfter(lastWithoutCriticalAt.plus(SETTLE_TIME))
            || now.isAfter(
                waitingSince.plusSeconds(change.checkSeconds()).plusSeconds(GRACE_SECONDS));
    return Verdict.of(late ? Verdict.Result.FAILED : Verdict.Result.WAITING, pendingReasons);
  }

  /**
   * Returns whether a problem is new and serious enough to fail the trial. The severity of its code
   * decides, because a backup reports critical codes as warnings.
   */
  private boolean failsTrial(Problem problem) {
    Severity worst =
        ProblemCode.named(problem.code()).map(ProblemCode::severity).orElse(problem.severity());
    return (worst == Severity.CRITICAL
            || problem.is(ProblemCode.TRACKER_FAILED)
            || (problem.is(ProblemCode.API_FAILED) && effectSeconds() > 0)
            || problem.is(ProblemCode.TOO_MANY_SERVERS_UP))
        && !before.hadProblem(problem)
        && !awaitsKubernetesRemoval(problem);
  }

  /** Until the daemon has noticed a replaced certificate, its checks use the old one. */
  private Instant resultsSince() {
    return effectSeconds() == 0 ? begun : begun.plus(ReplacedFiles.NOTICE_TIME);
  }

  /** Returns the time that replaced scripts and certificates need, or 0 if there are none. */
  private int effectSeconds() {
    return change.inspection().effectSeconds();
  }

  /** Returns whether a backup only misses the Services that the master is about to remove too. */
  private boolean awaitsKubernetesRemoval(Problem problem) {
    return problem.is(ProblemCode.CANNOT_FORWARD)
        && problem.severity() != Severity.CRITICAL
        && change.removesKubernetesOf(problem);
  }

  private static List<String> reasons(List<Verdict> all, Verdict.Result result) {
    return all.stream()
        .filter(v -> v.result() == result)
        .flatMap(v -> v.reasons().stream())
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private record RunningServer(StatusReport.Service service, StatusReport.Real real) {}

  private record ServerKey(String service, @Nullable String endpoint) {}

  private List<Verdict> evaluateServers(DirectorHealth health) {
    Map<ServerKey, List<RunningServer>> index = new HashMap<>();
    for (StatusReport.Service service : health.services()) {
      String name = DirectorHealth.nameOf(service);
      for (StatusReport.Real real : service.reals()) {
        String endpoint = Addresses.endpoint(real.address(), real.port());
        for (ServerKey key : List.of(new ServerKey(name, endpoint), new ServerKey(name, null))) {
          index.computeIfAbsent(key, _ -> new ArrayList<>()).add(new RunningServer(service, real));
        }
      }
    }
    var newChecks = new NewCheckComparison(change, before, resultsSince());
    List<Verdict> all = new ArrayList<>();
    for (ChangePreview.Server server : change.servers()) {
      List<RunningServer> found = index.get(new ServerKey(server.service(), server.endpoint()));
      if (found != null) {
        found.forEach(one -> all.add(evaluateServer(server, one.service, one.real, newChecks)));
      } else if (server.endpoint() == null) {
        all.add(
            before.wasEmpty(server.service())
                ? of(
                    Verdict.Result.PASSED,
                    server.service()
                        + " is not verified: it has no server, and had none before the change")
                : of(Verdict.Result.WAITING, "no server was discovered for " + server.service()));
      } else {
        all.add(
            of(
                health.overridden() ? Verdict.Result.PASSED : Verdict.Result.WAITING,
                server.endpoint() + " is not verified: it is not active in " + server.service()));
      }
    }
    return all;
  }

  private Verdict evaluateServer(
      ChangePreview.Server server,
      StatusReport.Service service,
      StatusReport.Real real,
      NewCheckComparison newChecks) {
    String name = real.label() + " in " + service.label();
    if (real.inMaintenance() || (server.suspends() && service.clientsStayAway())) {
      return of(
          Verdict.Result.PASSED,
          name + " is not verified: its health checks are paused on this director");
    }
    StatusReport.Check decisive = real.check();
    if (decisive == null && server.checks() == 0) {
      return of(Verdict.Result.PASSED, name + " is not verified: it has no check");
    }
    String waitReason = null;
    Verdict excused = null;
    for (StatusReport.CheckDetail check : real.checks()) {
      if (check.ofAgent()) {
        continue;
      }
      // A result that was inherited from the old configuration does not count.
      if (check.at() == null
          || (server.inherits() && !Instant.parse(check.at()).isAfter(resultsSince()))) {
        waitReason = "no result yet";
      } else if (!check.passed() && before.wasDown(service, real)) {
        return of(Verdict.Result.PASSED, name + " is not verified: it was down before the change");
      } else if (!check.passed() && service.expectedServers() != null) {
        // Another server's first check may still bring the service to the expected number.
        if (hasExpectedServers(service)) {
          return of(
              Verdict.Result.PASSED,
              name
                  + " fails its "
                  + check.type()
                  + ", which expected_servers allows: "
                  + check.evidence());
        }
        waitReason = check.evidence();
      } else if (!check.passed() && check.phase() == CheckState.DOWN) {
        Verdict verdict =
            evaluateFailure(
                name + " fails its " + check.type() + ": " + check.evidence(),
                service,
                server.inherits() ? newChecks.of(service, real, check.type()) : null);
        if (verdict.result() == Verdict.Result.FAILED) {
          return verdict;
        }
        excused = verdict;
      } else if (!check.passed()) {
        waitReason = check.evidence();
      }
    }
    if (waitReason == null && excused != null) {
      return excused;
    }
    if (waitReason == null && (decisive == null || !decisive.up())) {
      waitReason = decisive == null ? "no result yet" : decisive.evidence();
    }
    return waitReason == null
        ? Verdict.of(Verdict.Result.PASSED, List.of())
        : of(Verdict.Result.WAITING, name + " has not passed a check: " + waitReason);
  }

  /** Decides on a failed check. {@code tally} is null unless the check is new on an old server. */
  private static Verdict evaluateFailure(
      String failure, StatusReport.Service service, NewCheckComparison.@Nullable Tally tally) {
    boolean hasQuorum =
        service.state() == ServiceCondition.UP || service.state() == ServiceCondition.DEGRADED;
    if (tally != null && tally.provesCheck() && hasQuorum) {
      String warning =
          "warning: %s; the same check passes on %d of %d servers, so this server counts as broken"
              .formatted(failure, tally.passing(), tally.servers());
      return new Verdict(Verdict.Result.PASSED, List.of(warning), List.of(warning));
    }
    return of(
        tally != null && tally.mayProveCheck() ? Verdict.Result.WAITING : Verdict.Result.FAILED,
        failure);
  }

  private static boolean hasExpectedServers(StatusReport.Service service) {
    Integer expected = service.expectedServers();
    return expected != null
        && service.reals().stream().filter(real -> real.state() == ServerCondition.UP).count()
            >= expected;
  }

  private static Verdict of(Verdict.Result result, String reason) {
    return Verdict.of(result, List.of(reason));
  }
}

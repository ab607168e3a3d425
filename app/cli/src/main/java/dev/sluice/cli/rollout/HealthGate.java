package dev.sluice.cli.rollout;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Step.Verdict;
import dev.sluice.api.status.CheckState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.linux.Addresses;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Decides whether a trial on one director has succeeded. */
final class HealthGate {
  /** For problems to show, and for critical ones to pass. */
  private static final Duration SETTLING = Duration.ofSeconds(3);

  /** For what fails no client yet: a check's time-outs, a tracker's first result. */
  static final int GRACE_SECONDS = 20;

  private final ChangePreview change;
  private final Baseline before;
  private final VipGate vips;
  private final Instant begun;
  private Instant lastTrouble;
  private Instant lastHarmless;
  private Instant waitingSince;
  private boolean passed;

  /** Begins when the files have become active. */
  HealthGate(ChangePreview change, Baseline before, VipGate vips, Instant begun) {
    this.change = change;
    this.before = before;
    this.vips = vips;
    this.begun = begun;
    this.lastTrouble = begun;
    this.lastHarmless = begun;
    this.waitingSince = begun;
  }

  /** When it is asked again after a pass, trouble gets the same time to end as before. */
  Verdict verdict(Health health, Instant now) {
    if (passed) {
      lastHarmless = now;
      waitingSince = now;
    }
    Verdict verdict = evaluate(health, now);
    passed = verdict.result() == Verdict.Result.PASSED;
    return verdict;
  }

  private Verdict evaluate(Health health, Instant now) {
    List<Verdict> servers = servers(health);
    if (servers.stream().allMatch(server -> server.result() == Verdict.Result.PASSED)) {
      servers.addAll(vips.verdicts(health));
    }
    List<String> failed = reasons(servers, Verdict.Result.FAILED);
    if (!failed.isEmpty()) {
      return new Verdict(Verdict.Result.FAILED, failed);
    }
    List<String> open = reasons(servers, Verdict.Result.WAITING);
    List<Problem> problems = health.problems().stream().filter(this::counts).toList();
    boolean checking = !open.isEmpty();
    if (problems.stream()
        .noneMatch(p ->
            p.severity() == Severity.CRITICAL
                && !(checking
                    && (p.is(ProblemCode.SERVICE_DOWN)
                        || p.is(ProblemCode.SERVICE_BELOW_QUORUM))))) {
      lastHarmless = now;
    }
    // A site that borrows servers shows no critical problem, yet it must not send its clients away.
    List<String> lost = before.lostAddresses(health);
    if (!problems.isEmpty() || !lost.isEmpty()) {
      lastTrouble = now;
      problems.forEach(problem -> open.add(problem.sentence()));
      open.addAll(lost);
    }
    if (open.isEmpty()) {
      return now.isBefore(lastTrouble.plus(SETTLING))
          ? new Verdict(Verdict.Result.WAITING, List.of())
          : new Verdict(Verdict.Result.PASSED, reasons(servers, Verdict.Result.PASSED));
    }
    boolean late =
        now.isAfter(lastHarmless.plus(SETTLING))
            || now.isAfter(
                waitingSince.plusSeconds(change.checkSeconds()).plusSeconds(GRACE_SECONDS));
    return new Verdict(late ? Verdict.Result.FAILED : Verdict.Result.WAITING, open);
  }

  /** A backup reports a critical code as a warning, so the code decides. */
  private boolean counts(Problem problem) {
    Severity worst =
        ProblemCode.named(problem.code()).map(ProblemCode::severity).orElse(problem.severity());
    return (worst == Severity.CRITICAL || problem.is(ProblemCode.TRACKER_FAILED))
        && !before.had(problem);
  }

  private static List<String> reasons(List<Verdict> all, Verdict.Result result) {
    return all.stream()
        .filter(v -> v.result() == result)
        .flatMap(v -> v.reasons().stream())
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private record Found(StatusReport.Service service, StatusReport.Real real) {}

  private record Place(String service, @Nullable String endpoint) {}

  private List<Verdict> servers(Health health) {
    Map<Place, List<Found>> index = new HashMap<>();
    for (StatusReport.Service service : health.services()) {
      String name = Health.nameOf(service);
      for (StatusReport.Real real : service.reals()) {
        String endpoint = Addresses.endpoint(real.address(), real.port());
        for (Place place : List.of(new Place(name, endpoint), new Place(name, null))) {
          index.computeIfAbsent(place, _ -> new ArrayList<>()).add(new Found(service, real));
        }
      }
    }
    List<Verdict> all = new ArrayList<>();
    for (ChangePreview.Server server : change.servers()) {
      List<Found> found = index.get(new Place(server.service(), server.endpoint()));
      if (found != null) {
        found.forEach(one -> all.add(server(server, one.service, one.real)));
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

  private Verdict server(
      ChangePreview.Server server, StatusReport.Service service, StatusReport.Real real) {
    String name = real.label() + " in " + service.label();
    if (real.shownState().endsWith("maintenance")
        || (server.suspends() && service.clientsStayAway())) {
      return of(
          Verdict.Result.PASSED,
          name + " is not verified: its health checks are paused on this director");
    }
    StatusReport.Check decisive = real.check();
    if (decisive == null && server.checks() == 0) {
      return of(Verdict.Result.PASSED, name + " is not verified: it has no check");
    }
    String lacking = null;
    for (StatusReport.CheckDetail check : real.checks()) {
      if (check.ofAgent()) {
        continue;
      }
      if (check.at() == null || (server.inherits() && !Instant.parse(check.at()).isAfter(begun))) {
        lacking = "no result yet";
      } else if (!check.passed() && before.wasDown(service, real)) {
        return of(Verdict.Result.PASSED, name + " is not verified: it was down before the change");
      } else if (!check.passed() && check.phase() == CheckState.DOWN) {
        return of(
            Verdict.Result.FAILED, name + " fails its " + check.type() + ": " + check.evidence());
      } else if (!check.passed()) {
        lacking = check.evidence();
      }
    }
    if (lacking == null && (decisive == null || !decisive.up())) {
      lacking = decisive == null ? "no result yet" : decisive.evidence();
    }
    return lacking == null
        ? new Verdict(Verdict.Result.PASSED, List.of())
        : of(Verdict.Result.WAITING, name + " has not passed a check: " + lacking);
  }

  private static Verdict of(Verdict.Result result, String reason) {
    return new Verdict(result, List.of(reason));
  }
}

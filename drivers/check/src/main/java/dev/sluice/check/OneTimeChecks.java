package dev.sluice.check;

import dev.sluice.check.tls.TlsResumptionState;
import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.loop.EventLoop;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Runs health checks once each, without retries, for {@code sluice doctor}. It runs a temporary
 * event loop on the calling thread.
 */
public final class OneTimeChecks {
  private static final int MAX_CONCURRENT = 64;

  private final CheckResources resources;
  private final Queue<CheckDefinition> waiting;
  private final Map<CheckDefinition, CheckOutcome> outcomes = new HashMap<>();
  private int running;

  private OneTimeChecks(CheckResources resources, List<CheckTarget> targets) {
    this.resources = resources;
    this.waiting = new ArrayDeque<>(targets.stream().map(CheckDefinition::of).distinct().toList());
  }

  /**
   * Returns the outcome of each target, in the same order. A check of several URLs ends at the
   * first one that fails.
   */
  public static List<CheckOutcome> run(List<CheckTarget> targets) {
    try (var loop = EventLoop.open("checks")) {
      var resources = new CheckResources(loop, CheckLimits.ofProcess(), _ -> {});
      var checks = new OneTimeChecks(resources, targets);
      try {
        loop.execute(checks::startWaiting);
        loop.run();
      } finally {
        resources.close();
      }
      return targets.stream()
          .map(target -> Objects.requireNonNull(checks.outcomes.get(CheckDefinition.of(target))))
          .toList();
    }
  }

  private void startWaiting() {
    while (running < MAX_CONCURRENT && !waiting.isEmpty()) {
      running++;
      start(waiting.remove(), 0);
    }
    if (running == 0) {
      resources.loop().stop();
    }
  }

  private void start(CheckDefinition check, int url) {
    Consumer<CheckAttempt.End> ended =
        end -> resources.loop().execute(() -> onEnded(check, url, end));
    try {
      AttemptFactory.of(
              resources,
              check,
              new TlsResumptionState(),
              HalfOpenProgramAttempt.History.of(check.checker()),
              url,
              0)
          .start(ended);
    } catch (RuntimeException e) {
      ended.accept(CheckAttempt.End.fromException(e, 0));
    }
  }

  private void onEnded(CheckDefinition check, int url, CheckAttempt.End end) {
    CheckOutcome outcome =
        switch (end) {
          case CheckAttempt.End.Completed(CheckOutcome completed) -> completed;
          case CheckAttempt.End.Inconclusive(String reason) -> notRun(reason);
          case CheckAttempt.End.Exhausted(String reason) -> notRun(reason);
        };
    if (outcome.passed() && url + 1 < urls(check.checker())) {
      start(check, url + 1);
    } else {
      outcomes.put(check, outcome);
      running--;
      startWaiting();
    }
  }

  private static CheckOutcome notRun(String reason) {
    return CheckOutcome.failed("the check cannot be made: " + reason, 0);
  }

  private static int urls(Checker checker) {
    return switch (checker) {
      case Checker.Http http -> http.urls().size();
      case Checker.Smtp smtp -> smtp.hosts().size();
      default -> 1;
    };
  }
}

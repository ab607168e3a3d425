package dev.sluice.vrrp.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A cluster and what befalls it.
 *
 * @param settleNanos how long after the last step everything has settled
 * @param judges who looks on
 */
record ClusterScenario(
    long seed,
    ClusterSpec spec,
    Conditions conditions,
    List<Step> steps,
    long settleNanos,
    BiFunction<ClusterSpec, Conditions, InvariantChecker> judges) {

  /** An event and its time. */
  record Timed(long atNanos, ClusterEvent happening) {}

  /** Events that belong together: a failure and its end. */
  record Step(List<Timed> timed) {
    Step {
      timed = List.copyOf(timed);
    }

    long end() {
      return timed.stream().mapToLong(Timed::atNanos).max().orElse(0);
    }
  }

  ClusterScenario {
    steps = List.copyOf(steps);
  }

  ClusterScenario(
      long seed, ClusterSpec spec, Conditions conditions, List<Step> steps, long settleNanos) {
    this(seed, spec, conditions, steps, settleNanos, InvariantChecker::new);
  }

  /** This scenario with another judge. */
  ClusterScenario judgedBy(BiFunction<ClusterSpec, Conditions, InvariantChecker> others) {
    return new ClusterScenario(seed, spec, conditions, steps, settleNanos, others);
  }

  /** Runs it under the judge's eyes; null: nothing was wrong. */
  @Nullable String verdict() {
    return run(judges.apply(spec, conditions));
  }

  private @Nullable String run(InvariantChecker judge) {
    Cluster cluster = new Cluster(spec, conditions, seed, judge);
    judge.watch(cluster);
    long end = 0;
    for (Step step : steps) {
      for (Timed timed : step.timed()) {
        cluster.at(timed.atNanos(), timed.happening());
      }
      end = Math.max(end, step.end());
    }
    try {
      cluster.runUntil(end + settleNanos);
      return null;
    } catch (Violation violation) {
      return violation.getMessage();
    }
  }

  /** This scenario without the steps that it can fail without. */
  ClusterScenario shrunk() {
    ClusterScenario smallest = this;
    boolean smaller = true;
    while (smaller) {
      smaller = false;
      for (int i = smallest.steps.size() - 1; i >= 0; i--) {
        List<Step> fewer = new ArrayList<>(smallest.steps);
        fewer.remove(i);
        ClusterScenario candidate =
            new ClusterScenario(seed, spec, conditions, fewer, settleNanos, judges);
        if (candidate.verdict() != null) {
          smallest = candidate;
          smaller = true;
        }
      }
    }
    return smallest;
  }

  /** The routers, and all that happens until the judge cries out. */
  String story() {
    StringBuilder text = new StringBuilder();
    for (ClusterSpec.Router router : spec.routers()) {
      text.append(
          String.format(Locale.ROOT, "%s, clock rate %.4f\n", router.name(), router.clockRate()));
      router
          .instances()
          .forEach(i ->
              text.append("    ")
                  .append(i.link())
                  .append(' ')
                  .append(i.address().getHostAddress())
                  .append(' ')
                  .append(i.settings())
                  .append('\n'));
    }
    text.append(new ClusterEvent.NetworkIs(conditions).words(spec)).append('\n');
    InvariantChecker judge = judges.apply(spec, conditions);
    judge.tellTo(
        (at, what) -> text.append(String.format(Locale.ROOT, "%12.6f  %s\n", at / 1e9, what)));
    String verdict = run(judge);
    return text + "FAILS: " + verdict;
  }
}

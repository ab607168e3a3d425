package dev.sluice.sim.search;

import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.RunCoverage;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Runs the random scenarios of a range of seeds in parallel on all processors, and collects the
 * violations and the coverage. For {@link Main} and the tests, it also formats a failed seed as a
 * report, reduced to the faults that the failure needs.
 */
public final class Search {
  private Search() {}

  /**
   * The result of a search.
   *
   * @param failures the violation of each failed seed, in ascending order of seeds
   */
  public record Outcome(SortedMap<Long, Violation> failures, RunCoverage coverage) {}

  /** Plays the seeds from {@code first} on. */
  public static Outcome of(Simulator simulator, long first, long seeds) {
    var outcome = new Outcome(new TreeMap<>(), new RunCoverage());
    LongStream.range(first, first + seeds)
        .parallel()
        .forEach(seed -> {
          Simulator.Result result =
              simulator.play(RandomScenarios.of(seed), Simulator.Detail.NOTHING);
          synchronized (outcome) {
            outcome.coverage.add(result.coverage());
            if (result.violation() != null) {
              outcome.failures.put(seed, result.violation());
            }
          }
        });
    return outcome;
  }

  /** The shrunk story of a seed that failed, and the command that replays it. */
  public static String report(Simulator simulator, long seed, Invariant invariant) {
    FaultScenario whole = RandomScenarios.of(seed);
    FaultScenario shrunk = simulator.shrink(whole, invariant);
    String kept =
        shrunk.faults().stream()
            .map(fault -> String.valueOf(whole.faults().indexOf(fault) + 1))
            .collect(Collectors.joining(","));
    return formatRun(shrunk, simulator.play(shrunk, Simulator.Detail.STORY))
        + "replay: ./dev sim --replay %d --faults %s\n"
            .formatted(seed, kept.isEmpty() ? "0" : kept);
  }

  /** Formats a run as text: its settings, its log and its violation, if any. */
  public static String formatRun(FaultScenario scenario, Simulator.Result result) {
    var text = new StringBuilder();
    text.append(
        "seed %d: %s; queues take up to %d ms, checks %d ms, following a move %d ms\n"
            .formatted(
                scenario.seed(),
                scenario.layout(),
                scenario.physics().queueNanos() / SimulationTime.MILLI,
                scenario.responseNanos() / SimulationTime.MILLI,
                scenario.physics().followNanos() / SimulationTime.MILLI));
    result.lines().forEach(line -> text.append(line).append('\n'));
    Violation violation = result.violation();
    if (violation != null) {
      text.append("violated: ").append(violation.invariant().text()).append('\n');
      if (violation.getCause() != null) {
        Stream.of(violation.getCause().getStackTrace())
            .limit(12)
            .forEach(frame -> text.append("  at ").append(frame).append('\n'));
      }
    }
    return text.toString();
  }
}

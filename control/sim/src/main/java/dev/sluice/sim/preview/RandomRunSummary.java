package dev.sluice.sim.preview;

import dev.sluice.sim.preview.VipConnectionTally.EndState;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The summary of many runs of {@code sluice simulate} with random faults, for directors that
 * announce their VIPs. {@link #of} plays the runs in parallel, and reduces each example to the
 * faults that it needs. A run violates the availability rule if clients are not served although a
 * director could serve them and has had the time to react.
 *
 * @param uncarried the number of runs that violated the rule because no director served an address
 * @param partly the number of other violating runs, in which only some of the clients were not
 *     served
 * @param skewed the number of runs in which the directors' Maglev tables differed
 * @param examples the first violating run of each of the two kinds
 * @param slowest the run with the longest outage, or null if there was no outage
 * @param costliest the run in which the most connections broke, or null if none broke
 */
public record RandomRunSummary(
    int runs,
    long faults,
    int uncarried,
    int partly,
    int skewed,
    List<Example> examples,
    @Nullable Example slowest,
    Map<EndState, Long> endStateTotals,
    @Nullable Example costliest) {
  /** The number of runs that are played in parallel, and kept in memory together. */
  private static final int BATCH = 32;

  /** Returns the number of connections, over all runs, that ended in this way. */
  public long connections(EndState endState) {
    return endStateTotals.getOrDefault(endState, 0L);
  }

  /** One run, with its seed, its random faults and its outcome. */
  public record Example(long seed, List<CommandLineFault> drawn, BgpSimulationResult outcome) {
    public long maxOutage() {
      return outcome.periods().keySet().stream().mapToLong(outcome::maxOutage).max().orElse(0);
    }

    public int broken() {
      return outcome.total(EndState.RESET) + outcome.total(EndState.LOST);
    }

    public boolean uncarried() {
      return outcome.findings().stream().anyMatch(BgpSimulationResult.Finding::nobody);
    }

    boolean violatesRule() {
      return !outcome.findings().isEmpty();
    }
  }

  /**
   * Plays the runs with consecutive seeds, and summarizes them.
   *
   * @param given the faults that happen in every run, in addition to the random ones
   */
  public static RandomRunSummary of(
      BgpTopology fabric, List<CommandLineFault> given, long firstSeed, int runs) {
    long faults = 0;
    int uncarried = 0;
    int partly = 0;
    int skewed = 0;
    List<Example> examples = new ArrayList<>();
    Example slowest = null;
    Example costliest = null;
    Map<EndState, Long> endStateTotals = new EnumMap<>(EndState.class);
    List<Example> batch = List.of();
    for (int i = 0; i < runs; i++) {
      if (i % BATCH == 0) {
        batch = drawn(fabric, given, firstSeed + i, Math.min(BATCH, runs - i));
      }
      Example run = batch.get(i % BATCH);
      faults += run.drawn.size();
      for (EndState endState : EndState.values()) {
        endStateTotals.merge(endState, (long) run.outcome.total(endState), Long::sum);
      }
      if (run.broken() > (costliest == null ? 0 : costliest.broken())) {
        costliest = run;
      }
      if (run.uncarried()) {
        if (uncarried++ == 0) {
          examples.addFirst(minimize(fabric, run, given, Example::uncarried));
        }
      } else if (run.violatesRule() && partly++ == 0) {
        examples.add(minimize(fabric, run, given, r -> r.violatesRule() && !r.uncarried()));
      }
      if (run.outcome.periods().values().stream()
          .flatMap(List::stream)
          .anyMatch(period -> period.spread().skewed())) {
        skewed++;
      }
      if (run.maxOutage() > (slowest == null ? 0 : slowest.maxOutage())) {
        slowest = run;
      }
    }
    if (slowest != null) {
      long outage = slowest.maxOutage();
      slowest = minimize(fabric, slowest, given, r -> r.maxOutage() == outage);
    }
    if (costliest != null) {
      int broken = costliest.broken();
      costliest = minimize(fabric, costliest, given, r -> r.broken() == broken);
    }
    return new RandomRunSummary(
        runs, faults, uncarried, partly, skewed, examples, slowest, endStateTotals, costliest);
  }

  private static List<Example> drawn(
      BgpTopology fabric, List<CommandLineFault> given, long firstSeed, int runs) {
    return IntStream.range(0, runs)
        .parallel()
        .mapToObj(
            i -> play(fabric, given, BgpFaultGenerator.of(fabric, firstSeed + i), firstSeed + i))
        .toList();
  }

  private static Example play(
      BgpTopology fabric, List<CommandLineFault> given, List<CommandLineFault> drawn, long seed) {
    List<CommandLineFault> faults = Stream.concat(given.stream(), drawn.stream()).toList();
    return new Example(
        seed, drawn, BgpSimulationRun.play(fabric, faults, seed, fabric.runDurationNanos(faults)));
  }

  /** Removes each random fault without which the run still satisfies the predicate. */
  private static Example minimize(
      BgpTopology fabric, Example run, List<CommandLineFault> given, Predicate<Example> still) {
    Example shortest = run;
    for (int i = run.drawn.size() - 1; i >= 0; i--) {
      List<CommandLineFault> fewer = new ArrayList<>(shortest.drawn);
      fewer.remove(i);
      Example tried = play(fabric, given, fewer, run.seed);
      if (still.test(tried)) {
        shortest = tried;
      }
    }
    return shortest;
  }
}

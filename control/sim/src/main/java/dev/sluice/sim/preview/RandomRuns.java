package dev.sluice.sim.preview;

import dev.sluice.sim.preview.ConnectionCount.Fate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What many runs with random faults have found.
 *
 * @param uncarried the runs in which nobody carried an address, against the rule
 * @param partly the other runs against the rule: a part of the clients got no answer
 * @param skewed the runs in which maglev tables differed
 * @param examples of both kinds of runs against the rule the first one
 * @param slowest the run with the longest outage; null: there was none
 * @param costliest the run in which most connections broke; null: none did
 */
public record RandomRuns(
    int runs,
    long faults,
    int uncarried,
    int partly,
    int skewed,
    List<Example> examples,
    @Nullable Example slowest,
    Map<Fate, Long> fates,
    @Nullable Example costliest) {
  /** Runs that are played side by side, and kept in memory together. */
  private static final int BATCH = 32;

  /** The connections of all runs that ended so. */
  public long connections(Fate fate) {
    return fates.getOrDefault(fate, 0L);
  }

  /** A run, without the faults that it can do without. */
  public record Example(long seed, List<NamedFault> drawn, Outcome outcome) {
    public long longestOutage() {
      return outcome.periods().keySet().stream().mapToLong(outcome::longestOutage).max().orElse(0);
    }

    public int broken() {
      return outcome.total(Fate.RESET) + outcome.total(Fate.LOST);
    }

    public boolean uncarried() {
      return outcome.findings().stream().anyMatch(Outcome.Finding::nobody);
    }

    boolean against() {
      return !outcome.findings().isEmpty();
    }
  }

  /**
   * Plays them, with one seed after the other.
   *
   * @param given happens in each run
   */
  public static RandomRuns of(Fabric fabric, List<NamedFault> given, long firstSeed, int runs) {
    long faults = 0;
    int uncarried = 0;
    int partly = 0;
    int skewed = 0;
    List<Example> examples = new ArrayList<>();
    Example slowest = null;
    Example costliest = null;
    Map<Fate, Long> fates = new EnumMap<>(Fate.class);
    List<Example> batch = List.of();
    for (int i = 0; i < runs; i++) {
      if (i % BATCH == 0) {
        batch = drawn(fabric, given, firstSeed + i, Math.min(BATCH, runs - i));
      }
      Example run = batch.get(i % BATCH);
      faults += run.drawn.size();
      for (Fate fate : Fate.values()) {
        fates.merge(fate, (long) run.outcome.total(fate), Long::sum);
      }
      if (run.broken() > (costliest == null ? 0 : costliest.broken())) {
        costliest = run;
      }
      if (run.uncarried()) {
        if (uncarried++ == 0) {
          examples.addFirst(shortened(fabric, run, given, Example::uncarried));
        }
      } else if (run.against() && partly++ == 0) {
        examples.add(shortened(fabric, run, given, r -> r.against() && !r.uncarried()));
      }
      if (run.outcome.periods().values().stream()
          .flatMap(List::stream)
          .anyMatch(period -> period.spread().skewed())) {
        skewed++;
      }
      if (run.longestOutage() > (slowest == null ? 0 : slowest.longestOutage())) {
        slowest = run;
      }
    }
    if (slowest != null) {
      long outage = slowest.longestOutage();
      slowest = shortened(fabric, slowest, given, r -> r.longestOutage() == outage);
    }
    if (costliest != null) {
      int broken = costliest.broken();
      costliest = shortened(fabric, costliest, given, r -> r.broken() == broken);
    }
    return new RandomRuns(
        runs, faults, uncarried, partly, skewed, examples, slowest, fates, costliest);
  }

  private static List<Example> drawn(
      Fabric fabric, List<NamedFault> given, long firstSeed, int runs) {
    return IntStream.range(0, runs)
        .parallel()
        .mapToObj(i -> play(fabric, given, FaultDraw.of(fabric, firstSeed + i), firstSeed + i))
        .toList();
  }

  private static Example play(
      Fabric fabric, List<NamedFault> given, List<NamedFault> drawn, long seed) {
    List<NamedFault> faults = Stream.concat(given.stream(), drawn.stream()).toList();
    return new Example(
        seed, drawn, FabricRun.play(fabric, faults, seed, fabric.longEnough(faults)));
  }

  private static Example shortened(
      Fabric fabric, Example run, List<NamedFault> given, Predicate<Example> still) {
    Example shortest = run;
    for (int i = run.drawn.size() - 1; i >= 0; i--) {
      List<NamedFault> fewer = new ArrayList<>(shortest.drawn);
      fewer.remove(i);
      Example tried = play(fabric, given, fewer, run.seed);
      if (still.test(tried)) {
        shortest = tried;
      }
    }
    return shortest;
  }
}

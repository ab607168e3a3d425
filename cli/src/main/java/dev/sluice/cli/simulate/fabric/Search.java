package dev.sluice.cli.simulate.fabric;

import dev.sluice.cli.simulate.Simulation.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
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
 */
record Search(
    int runs,
    long faults,
    int uncarried,
    int partly,
    int skewed,
    List<Example> examples,
    @Nullable Example slowest) {

  /** A run, without the faults that it can do without. */
  record Example(long seed, List<Item> items, Outcome outcome) {
    long longestOutage() {
      return outcome.periods().keySet().stream().mapToLong(outcome::longestOutage).max().orElse(0);
    }

    boolean uncarried() {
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
  static Search of(Fabric fabric, List<Item> given, long firstSeed, int runs) {
    long faults = 0;
    int uncarried = 0;
    int partly = 0;
    int skewed = 0;
    List<Example> examples = new ArrayList<>();
    Example slowest = null;
    for (int i = 0; i < runs; i++) {
      long seed = firstSeed + i;
      List<Item> drawn = RandomFaults.of(fabric, seed);
      faults += drawn.size();
      Example run = play(fabric, Stream.concat(given.stream(), drawn.stream()).toList(), seed);
      if (run.uncarried()) {
        if (uncarried++ == 0) {
          examples.addFirst(shortened(fabric, run, given.size(), Example::uncarried));
        }
      } else if (run.against() && partly++ == 0) {
        examples.add(shortened(fabric, run, given.size(), r -> r.against() && !r.uncarried()));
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
      slowest = shortened(fabric, slowest, given.size(), r -> r.longestOutage() == outage);
    }
    return new Search(runs, faults, uncarried, partly, skewed, examples, slowest);
  }

  private static Example play(Fabric fabric, List<Item> items, long seed) {
    List<Fault> faults = FaultPlan.of(fabric, items);
    return new Example(seed, items, Run.play(fabric, faults, seed, Run.longEnough(fabric, faults)));
  }

  private static Example shortened(Fabric fabric, Example run, int kept, Predicate<Example> still) {
    Example shortest = run;
    for (int i = run.items.size() - 1; i >= kept; i--) {
      List<Item> fewer = new ArrayList<>(shortest.items);
      fewer.remove(i);
      Example tried = play(fabric, fewer, run.seed);
      if (still.test(tried)) {
        shortest = tried;
      }
    }
    return shortest;
  }
}

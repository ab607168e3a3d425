package dev.sluice.bench.load;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * Collects the pass or fail conditions of {@link EnduranceBench}, each with the observed value, and
 * prints them as a table. It also has the checks for the memory limit and for leaks of memory,
 * threads and file descriptors. The benchmark uses it on its main thread.
 */
final class EnduranceResult {
  static final int LIMIT_MB = 512;

  /** The compilers still add code after ten minutes. */
  private static final int MEMORY_TOLERANCE_MB = 16;

  /** Probes and writers have threads and sockets for a moment. */
  private static final int COUNT_TOLERANCE = 2;

  /** The last minute. */
  private static final int END_SAMPLES = 6;

  private record Condition(String name, boolean met, String seen) {}

  private final List<Condition> conditions = new ArrayList<>();

  void require(String name, boolean met, String seen) {
    conditions.add(new Condition(name, met, seen.strip().replace('\n', ' ')));
  }

  /** A container is charged for the maps too. */
  void requireWithinLimit(String director, List<Footprint> samples) {
    double max = samples.stream().mapToDouble(s -> s.peak() + s.maps()).max().orElseThrow();
    require(
        director + ": within " + LIMIT_MB + " MB",
        max <= LIMIT_MB,
        "at most %.0f MB with maps".formatted(max));
  }

  void requireNoGrowth(String director, List<Footprint> samples) {
    requireNoGrowth(
        director + ": memory in MB", samples, s -> s.resident() + s.maps(), MEMORY_TOLERANCE_MB);
    requireNoGrowth(director + ": threads", samples, s -> (double) s.threads(), COUNT_TOLERANCE);
    requireNoGrowth(
        director + ": descriptors", samples, s -> (double) s.descriptors(), COUNT_TOLERANCE);
  }

  /**
   * Requires that a value does not grow from the first half of the samples to the second. In each
   * half, a director is master and backup for equally long.
   */
  private void requireNoGrowth(
      String name, List<Footprint> samples, ToDoubleFunction<Footprint> value, int tolerance) {
    List<Double> values = samples.stream().map(value::applyAsDouble).toList();
    Spread before = Spread.of(values.subList(0, values.size() / 2));
    Spread after = Spread.of(values.subList(values.size() / 2, values.size()));
    // Growth that begins late does not move the second median.
    double end = Spread.of(values.subList(values.size() - END_SAMPLES, values.size())).low();
    require(
        name + " level",
        after.median() - before.median() <= tolerance && end - before.high() <= tolerance,
        "%s, then %s".formatted(before, after));
  }

  boolean isPassed() {
    return conditions.stream().allMatch(Condition::met);
  }

  void print(BenchRun run) {
    try (Table table = run.table("condition", "result", "seen")) {
      conditions.forEach(c -> table.row(c.name, c.met ? "ok" : "FAILED", c.seen));
    }
    run.text(isPassed() ? "PASSED" : "FAILED");
  }
}

package dev.sluice.bench.load;

import dev.sluice.bench.rig.Footprint;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Spread;
import dev.sluice.bench.rig.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** The conditions of an endurance run, each with what was seen. */
final class Verdict {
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
    double most = samples.stream().mapToDouble(s -> s.peak() + s.maps()).max().orElseThrow();
    require(
        director + ": within " + LIMIT_MB + " MB",
        most <= LIMIT_MB,
        "at most %.0f MB with maps".formatted(most));
  }

  void requireLevel(String director, List<Footprint> samples) {
    requireLevel(
        director + ": memory in MB", samples, s -> s.resident() + s.maps(), MEMORY_TOLERANCE_MB);
    requireLevel(director + ": threads", samples, s -> (double) s.threads(), COUNT_TOLERANCE);
    requireLevel(
        director + ": descriptors", samples, s -> (double) s.descriptors(), COUNT_TOLERANCE);
  }

  /** Compares the two halves, in each of which a director is master and backup equally long. */
  private void requireLevel(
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

  void print(Run run) {
    try (Table table = run.table("condition", "result", "seen")) {
      conditions.forEach(c -> table.row(c.name, c.met ? "ok" : "FAILED", c.seen));
    }
    run.text(isPassed() ? "PASSED" : "FAILED");
  }
}

package dev.sluice.sim.search;

import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.Violation;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Plays the stories of many seeds, on all processors. */
public final class Search {
  private Search() {}

  /**
   * What came of it.
   *
   * @param failures by seed, in ascending order
   */
  public record Outcome(SortedMap<Long, Violation> failures, Findings findings) {}

  /** Plays the seeds from {@code first} on. */
  public static Outcome of(Simulator simulator, long first, long seeds) {
    var outcome = new Outcome(new TreeMap<>(), new Findings());
    LongStream.range(first, first + seeds)
        .parallel()
        .forEach(seed -> {
          Simulator.Result result =
              simulator.play(RandomStories.of(seed), Simulator.Detail.NOTHING);
          synchronized (outcome) {
            outcome.findings.add(result.findings());
            if (result.violation() != null) {
              outcome.failures.put(seed, result.violation());
            }
          }
        });
    return outcome;
  }

  /** The shrunk story of a seed that failed, and the command that replays it. */
  public static String report(Simulator simulator, long seed, Invariant invariant) {
    Story whole = RandomStories.of(seed);
    Story shrunk = simulator.shrink(whole, invariant);
    String kept =
        shrunk.faults().stream()
            .map(fault -> String.valueOf(whole.faults().indexOf(fault) + 1))
            .collect(Collectors.joining(","));
    return tell(shrunk, simulator.play(shrunk, Simulator.Detail.STORY))
        + "replay: ./dev sim --replay %d --faults %s\n"
            .formatted(seed, kept.isEmpty() ? "0" : kept);
  }

  /** A run in words. */
  public static String tell(Story story, Simulator.Result result) {
    var text = new StringBuilder();
    text.append(
        "seed %d: %s; queues take up to %d ms, checks %d ms, following a move %d ms\n"
            .formatted(
                story.seed(),
                story.layout(),
                story.physics().queueNanos() / Time.MILLI,
                story.answerNanos() / Time.MILLI,
                story.physics().followNanos() / Time.MILLI));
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

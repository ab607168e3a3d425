package dev.sluice.check;

import java.util.List;

/**
 * Counters and present load of the check engine. Counters begin with the engine.
 *
 * @param checks definitions that are checked; several readers may share one
 * @param underWay tries at this moment
 * @param queued tries that wait for a place
 * @param peak the most tries that were ever under way
 * @param limit limit of tries at the same time
 * @param started tries that have begun
 * @param wants how often no descriptor was left
 * @param lateNanos sum of the delays with which tries began
 * @param lateness histogram of these delays, for {@link #latenessNanos}
 */
public record EngineLoad(
    int checks,
    int underWay,
    int queued,
    int peak,
    int limit,
    long started,
    long wants,
    long lateNanos,
    List<Long> lateness) {
  public EngineLoad {
    lateness = List.copyOf(lateness);
  }

  /**
   * A quantile of the delays with which tries began since an earlier state.
   *
   * @param part 0.99: this part of them was not later
   * @return nanoseconds, right to 12.5 %
   */
  public long latenessNanos(EngineLoad since, double part) {
    var counts = new long[lateness.size()];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = lateness.get(i) - since.lateness.get(i);
    }
    return StartLatency.quantileNanos(counts, part);
  }
}

package dev.sluice.check;

import java.util.List;

/**
 * A snapshot of the load of a {@link CheckEngine}, for metrics. The counters run from the engine's
 * start.
 *
 * @param checks the number of distinct checks; several servers may share one
 * @param underWay the attempts that are running
 * @param queued the attempts that wait for a concurrency limit
 * @param peak the highest number of concurrent attempts so far
 * @param limit the limit on concurrent attempts
 * @param started the attempts that have started
 * @param descriptorShortages how often an attempt found no free file descriptor
 * @param lateNanos the sum of the delays with which attempts started
 * @param lateness a histogram of those delays, for {@link #latenessNanos}
 */
public record CheckEngineLoad(
    int checks,
    int underWay,
    int queued,
    int peak,
    int limit,
    long started,
    long descriptorShortages,
    long lateNanos,
    List<Long> lateness) {
  public CheckEngineLoad {
    lateness = List.copyOf(lateness);
  }

  /**
   * Returns a quantile of the start delays since an earlier snapshot.
   *
   * @param part the quantile, such as 0.99
   * @return the delay in nanoseconds, accurate to 12.5%
   */
  public long latenessNanos(CheckEngineLoad since, double part) {
    var counts = new long[lateness.size()];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = lateness.get(i) - since.lateness.get(i);
    }
    return StartDelayHistogram.quantileNanos(counts, part);
  }
}

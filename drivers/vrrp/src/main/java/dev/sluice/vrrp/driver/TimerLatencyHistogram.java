package dev.sluice.vrrp.driver;

import dev.sluice.vrrp.VrrpSnapshot;

/**
 * A histogram of how late the VRRP instances' timers have fired. The bucket bounds are powers of
 * two, in microseconds. {@link VrrpEventLoop} owns the histogram and includes it in snapshots. Used
 * only on the VRRP thread.
 */
final class TimerLatencyHistogram {
  private static final int BUCKETS = 40;

  private final long[] buckets = new long[BUCKETS];
  private long count;
  private long maxNanos;

  /** Records a timer that fired the given time after its deadline. */
  void add(long delayNanos) {
    long lateNanos = Math.max(0, delayNanos);
    count++;
    maxNanos = Math.max(maxNanos, lateNanos);
    // The index is the bit length of the delay in microseconds, so bucket i has delays below 2^i
    // µs.
    buckets[Math.min(BUCKETS - 1, 64 - Long.numberOfLeadingZeros(lateNanos / 1000))]++;
  }

  /** Estimates a quantile (0 to 1) as the upper bound of its bucket, capped at the maximum. */
  private long percentileNanos(double quantile) {
    long rank = (long) Math.ceil(count * quantile);
    long cumulative = 0;
    for (int i = 0; i < BUCKETS; i++) {
      cumulative += buckets[i];
      if (cumulative >= rank) {
        return Math.min(maxNanos, (1L << i) * 1000);
      }
    }
    return maxNanos;
  }

  VrrpSnapshot.Lateness snapshot(RecentDelays recent, long nowNanos) {
    return new VrrpSnapshot.Lateness(
        count,
        percentileNanos(0.5),
        percentileNanos(0.99),
        maxNanos,
        recent.maxNanos(nowNanos),
        recent.explained());
  }
}

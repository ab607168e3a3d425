package dev.sluice.check;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A histogram of how late health check attempts start, which shows whether the engine is
 * overloaded. From 1 µs upward, each power of two has eight buckets, so a quantile is accurate to
 * 12.5%. Only the check thread writes, and any thread may read.
 */
final class StartDelayHistogram {
  private static final int STEPS = 8;
  private static final int BUCKETS = 26 * STEPS;

  private final AtomicLongArray counts = new AtomicLongArray(BUCKETS);
  private final AtomicLong sum = new AtomicLong();

  void add(long nanos) {
    sum.setRelease(sum.getPlain() + Math.max(0, nanos));
    int bucket = bucket(nanos / 1000);
    counts.setRelease(bucket, counts.getPlain(bucket) + 1);
  }

  private static int bucket(long micros) {
    if (micros < STEPS) {
      return (int) Math.max(0, micros);
    }
    int power = 63 - Long.numberOfLeadingZeros(micros);
    int step = (int) (micros >>> (power - 3)) & (STEPS - 1);
    return Math.min(BUCKETS - 1, (power - 2) * STEPS + step);
  }

  /** Returns the upper bound of a bucket. */
  private static long upperMicros(int bucket) {
    if (bucket < STEPS) {
      return bucket + 1L;
    }
    int power = bucket / STEPS + 2;
    return (long) (STEPS + bucket % STEPS + 1) << (power - 3);
  }

  long sumNanos() {
    return sum.getAcquire();
  }

  long[] copy() {
    var all = new long[BUCKETS];
    for (int i = 0; i < BUCKETS; i++) {
      all[i] = counts.getAcquire(i);
    }
    return all;
  }

  /**
   * Returns a quantile of the delays, such as 0.99, in nanoseconds. Returns 0 if the histogram is
   * empty.
   */
  static long quantileNanos(long[] counts, double part) {
    long all = 0;
    for (long c : counts) {
      all += c;
    }
    long rank = (long) Math.ceil(all * part);
    for (int i = 0; i < counts.length; i++) {
      rank -= counts[i];
      if (rank <= 0 && all > 0) {
        return upperMicros(i) * 1000;
      }
    }
    return 0;
  }
}

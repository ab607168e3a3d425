package dev.sluice.check;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A histogram of the durations of health check attempts, for metrics. It has fixed buckets from 100
 * µs to 30 s, two for each power of ten. Only the check thread writes, and any thread may read.
 */
public final class DurationHistogram {
  /** The inclusive upper bounds of the buckets. One more bucket counts all longer durations. */
  private static final long[] UPPER_BOUNDS_NANOS = {
    100_000L,
    300_000L,
    1_000_000L,
    3_000_000L,
    10_000_000L,
    30_000_000L,
    100_000_000L,
    300_000_000L,
    1_000_000_000L,
    3_000_000_000L,
    10_000_000_000L,
    30_000_000_000L
  };

  /** The count of each bucket, followed by the sum of all durations in nanoseconds. */
  private final AtomicLongArray counts = new AtomicLongArray(UPPER_BOUNDS_NANOS.length + 2);

  DurationHistogram() {}

  /** Returns the number of buckets, including the last one, which has no upper bound. */
  public static int buckets() {
    return UPPER_BOUNDS_NANOS.length + 1;
  }

  /** Returns the upper bound of a bucket, or {@link Long#MAX_VALUE} for the last one. */
  public static long upperNanos(int bucket) {
    return bucket < UPPER_BOUNDS_NANOS.length ? UPPER_BOUNDS_NANOS[bucket] : Long.MAX_VALUE;
  }

  void add(long nanos) {
    int bucket = 0;
    while (bucket < UPPER_BOUNDS_NANOS.length && nanos > UPPER_BOUNDS_NANOS[bucket]) {
      bucket++;
    }
    raise(bucket, 1);
    raise(UPPER_BOUNDS_NANOS.length + 1, nanos);
  }

  private void raise(int index, long by) {
    counts.setRelease(index, counts.getPlain(index) + by);
  }

  /** Returns the number of durations in a bucket. */
  public long count(int bucket) {
    return counts.getAcquire(bucket);
  }

  /** Returns the number of durations in all buckets. */
  public long count() {
    long all = 0;
    for (int i = 0; i < buckets(); i++) {
      all += count(i);
    }
    return all;
  }

  /** Returns the sum of all durations. */
  public long sumNanos() {
    return counts.getAcquire(UPPER_BOUNDS_NANOS.length + 1);
  }
}

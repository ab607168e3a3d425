package dev.sluice.daemon.connectionlog;

import java.util.concurrent.TimeUnit;

/**
 * Counts the lines that the connection log has lost recently. The count returns to zero after a
 * minute without a loss, which ends the reported problem. This class is thread-safe.
 */
final class LostLogLineCounter {
  private static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(1);

  private long lines;
  private long lastLossNanos;

  synchronized void add(long lost, long nowNanos) {
    if (lost > 0) {
      lines = lines(nowNanos) + lost;
      lastLossNanos = nowNanos;
    }
  }

  synchronized long lines(long nowNanos) {
    return nowNanos - lastLossNanos < RETENTION_NANOS ? lines : 0;
  }
}

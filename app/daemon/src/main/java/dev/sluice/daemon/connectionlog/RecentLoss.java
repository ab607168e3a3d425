package dev.sluice.daemon.connectionlog;

import java.util.concurrent.TimeUnit;

/** Counts lost lines until a minute passes without one. For any thread. */
final class RecentLoss {
  private static final long REPORTED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private long lines;
  private long lastNanos;

  synchronized void add(long lost, long nowNanos) {
    if (lost > 0) {
      lines = lines(nowNanos) + lost;
      lastNanos = nowNanos;
    }
  }

  synchronized long lines(long nowNanos) {
    return nowNanos - lastNanos < REPORTED_NANOS ? lines : 0;
  }

  static String text(long lines) {
    return lines == 1 ? "1 line" : lines + " lines";
  }
}

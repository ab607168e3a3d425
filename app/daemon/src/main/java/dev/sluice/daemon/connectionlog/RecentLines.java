package dev.sluice.daemon.connectionlog;

import dev.sluice.api.trace.LogLines;
import dev.sluice.api.trace.LogLines.Line;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The newest lines, for those who follow the log. A slow follower skips some. For any thread. */
final class RecentLines {
  static final int CAPACITY = 4096;

  private final ArrayDeque<Line> lines = new ArrayDeque<>();

  /** The start in microseconds, so that numbers go on growing from one daemon to the next. */
  private final long begin = System.currentTimeMillis() * 1_000;

  private long last = begin;

  synchronized void add(List<Line> more) {
    lines.addAll(more);
    while (lines.size() > CAPACITY) {
      lines.remove();
    }
    last += more.size();
    notifyAll();
  }

  /**
   * The lines after a number; where there are none, waits for one.
   *
   * @param since null: only those to come
   */
  synchronized LogLines after(@Nullable Long since, Duration patience) {
    long from = since == null ? last : since < begin || since > last ? begin : since;
    long end = System.nanoTime() + patience.toNanos();
    try {
      for (long left = patience.toMillis();
          last == from && left > 0;
          left = (end - System.nanoTime()) / 1_000_000) {
        wait(left);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    List<Line> found = lines.stream().skip(Math.max(0, lines.size() - (last - from))).toList();
    return new LogLines(found, last, last - from - found.size());
  }
}

package dev.sluice.daemon.connectionlog;

import dev.sluice.api.trace.LogLines;
import dev.sluice.api.trace.LogLines.Line;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest lines of the connection log in memory, for clients that follow the log.
 *
 * <p>Lines have consecutive IDs. A client passes the last ID that it has seen, and waits for newer
 * lines. A client that falls more than {@link #CAPACITY} lines behind misses the oldest ones, and
 * learns how many it has missed. This class is thread-safe: {@link ConnectionLogWriter} adds lines,
 * and the threads that serve requests read them.
 */
final class RecentLineBuffer {
  static final int CAPACITY = 4096;

  private final ArrayDeque<Line> lines = new ArrayDeque<>();

  /**
   * The ID before the first line. It is the buffer's creation time in microseconds, so that IDs
   * keep increasing across restarts of the daemon.
   */
  private final long baseId = System.currentTimeMillis() * 1_000;

  private long lastId = baseId;

  synchronized void add(List<Line> newLines) {
    lines.addAll(newLines);
    while (lines.size() > CAPACITY) {
      lines.remove();
    }
    lastId += newLines.size();
    notifyAll();
  }

  /**
   * Returns the lines after an ID. If there are none, waits for a line until the timeout expires.
   *
   * @param since the last ID that the client has seen, or null for future lines only
   */
  synchronized LogLines awaitAfter(@Nullable Long since, Duration timeout) {
    // An ID outside this buffer's range comes from another daemon. The client then gets all lines.
    long from = since == null ? lastId : since < baseId || since > lastId ? baseId : since;
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try {
      for (long remainingMillis = timeout.toMillis();
          lastId == from && remainingMillis > 0;
          remainingMillis = (deadlineNanos - System.nanoTime()) / 1_000_000) {
        wait(remainingMillis);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    List<Line> found = lines.stream().skip(Math.max(0, lines.size() - (lastId - from))).toList();
    return new LogLines(found, lastId, lastId - from - found.size());
  }
}

package dev.sluice.bench.takeover;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the requests that began during one event, with their failures and latencies, for each
 * {@link Target}. A tally is complete when each request has been answered or has failed. Until
 * then, only the thread of the {@link TrafficLoop} may access it.
 */
final class Tally {
  static final long SLOW_NANOS = 1000 * TrafficLoop.MILLISECOND;

  /** How a request fails. */
  enum Outcome {
    REFUSED,
    RESET,
    TIMED_OUT,
    WRONG_ANSWER,
    /** A persistent client, a UDP flow or a transfer of FTP has changed its server. */
    OTHER_SERVER
  }

  /**
   * A failed request. The times are those of {@link System#nanoTime}.
   *
   * @param server the server that had responded to this client before, or 0 if none had
   * @param openedNanos when the client connected; for a change of server, when it connected for the
   *     first time
   * @param sinceNanos when the request began; for a change of server, when the previous request
   *     began
   */
  record Failure(
      Outcome outcome,
      String detail,
      Connection connection,
      int server,
      long openedNanos,
      long sinceNanos,
      long failedNanos) {
    /** A failure at this moment. */
    Failure(
        Outcome outcome,
        String detail,
        Connection connection,
        int server,
        long openedNanos,
        long sinceNanos) {
      this(outcome, detail, connection, server, openedNanos, sinceNanos, System.nanoTime());
    }
  }

  /** The requests of one target. */
  static final class Cell {
    final List<Failure> failures = new ArrayList<>();
    int begun;
    int answered;
    int slow;
    long maxLatencyNanos;

    void onResponse(long tookNanos) {
      answered++;
      slow += tookNanos > SLOW_NANOS ? 1 : 0;
      maxLatencyNanos = Math.max(maxLatencyNanos, tookNanos);
    }

    /** The failed requests, and in parentheses the slow ones. */
    @Override
    public String toString() {
      return failures.size() + " (" + slow + ")";
    }
  }

  private final Map<Target, Cell> cells = new HashMap<>();

  /** The longest time for which the clients themselves stood still. */
  long maxPauseNanos;

  Cell cell(Target target) {
    return cells.computeIfAbsent(target, _ -> new Cell());
  }

  boolean isComplete() {
    return cells.values().stream().allMatch(c -> c.begun == c.answered + c.failures.size());
  }

  /** Returns the failures so far, and forgets them. */
  List<Failure> takeFailures() {
    List<Failure> all = cells.values().stream().flatMap(cell -> cell.failures.stream()).toList();
    cells.values().forEach(cell -> cell.failures.clear());
    return all;
  }

  int failures() {
    return cells.values().stream().mapToInt(cell -> cell.failures.size()).sum();
  }

  int requests() {
    return cells.values().stream().mapToInt(cell -> cell.begun).sum();
  }

  long maxLatencyNanos() {
    return cells.values().stream().mapToLong(cell -> cell.maxLatencyNanos).max().orElse(0);
  }
}

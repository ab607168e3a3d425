package dev.sluice.bench.takeover;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The requests that began during one row of the matrix. It is complete when each of them has been
 * answered or has failed; until then only the {@link Loop} may touch it.
 */
final class Tally {
  private static final long SLOW_NANOS = 1000 * Loop.MILLISECOND;

  /** How a request fails. */
  enum Outcome {
    REFUSED,
    RESET,
    TIMED_OUT,
    WRONG_ANSWER
  }

  /** A failed request; the times are those of {@link System#nanoTime}. */
  record Failure(Outcome outcome, String detail, long openedNanos, long failedNanos) {}

  /** The requests of one column. */
  static final class Cell {
    final List<Failure> failures = new ArrayList<>();
    int begun;
    int answered;
    int slow;
    long longestNanos;

    void onAnswer(long tookNanos) {
      answered++;
      slow += tookNanos > SLOW_NANOS ? 1 : 0;
      longestNanos = Math.max(longestNanos, tookNanos);
    }

    /** The failed requests, and in parentheses the slow ones. */
    @Override
    public String toString() {
      return failures.size() + " (" + slow + ")";
    }
  }

  private final Map<Column, Cell> cells = new EnumMap<>(Column.class);

  /** The longest time for which the clients themselves stood still. */
  long longestPauseNanos;

  Cell cell(Column column) {
    return cells.computeIfAbsent(column, _ -> new Cell());
  }

  boolean isComplete() {
    return cells.values().stream().allMatch(c -> c.begun == c.answered + c.failures.size());
  }

  int requests() {
    return cells.values().stream().mapToInt(cell -> cell.begun).sum();
  }

  long longestNanos() {
    return cells.values().stream().mapToLong(cell -> cell.longestNanos).max().orElse(0);
  }
}

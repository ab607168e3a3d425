package dev.sluice.check;

import java.util.ArrayList;
import java.util.List;

/**
 * The immutable history of one health check, for status reports: when and why it went up or down.
 * {@link CheckScheduler} maintains it. Times are on the scale of {@link System#nanoTime}.
 *
 * @param changes the last {@link #MAX_CHANGES} transitions, oldest first
 * @param inARow the number of consecutive attempts that had the same result as the last one
 * @param downNanos the total time for which the check was down, up to the last transition
 */
public record CheckHistory(List<Change> changes, long inARow, long downNanos) {
  /** The maximum number of transitions that are kept. */
  public static final int MAX_CHANGES = 16;

  /** The history before the first attempt. */
  public static final CheckHistory EMPTY = new CheckHistory(List.of(), 0, 0);

  /**
   * A transition to up or down, or the check's first decision.
   *
   * @param evidence the result of the attempt that caused it
   */
  public record Change(long atNanos, boolean up, String evidence) {}

  public CheckHistory {
    changes = List.copyOf(changes);
  }

  /**
   * Returns the history after another attempt.
   *
   * @param same whether the attempt had the same result as the previous one
   */
  CheckHistory afterAttempt(boolean same) {
    return new CheckHistory(changes, same ? inARow + 1 : 1, downNanos);
  }

  /** Returns the history with another transition. */
  CheckHistory with(Change change) {
    var next = new ArrayList<>(changes);
    long down = downNanos;
    if (!next.isEmpty() && !next.getLast().up()) {
      down += change.atNanos() - next.getLast().atNanos();
    }
    next.add(change);
    if (next.size() > MAX_CHANGES) {
      next.removeFirst();
    }
    return new CheckHistory(next, inARow, down);
  }

  /** Returns the total time for which the check has been down, up to the given time. */
  public long downNanos(long nowNanos) {
    boolean down = !changes.isEmpty() && !changes.getLast().up();
    return down ? downNanos + nowNanos - changes.getLast().atNanos() : downNanos;
  }
}

package dev.sluice.check;

import java.util.ArrayList;
import java.util.List;

/**
 * The past verdicts and results of a check. An immutable value; times are on the scale of {@link
 * System#nanoTime}.
 *
 * @param changes the verdicts and why, oldest first; the newest {@link #KEPT}
 * @param inARow number of tries in a row with the result of the last one
 * @param downNanos how long it was down in all, up to the last change
 */
public record CheckHistory(List<Change> changes, long inARow, long downNanos) {
  /** The number of changes that are remembered. */
  public static final int KEPT = 16;

  /** The history before the first try. */
  public static final CheckHistory EMPTY = new CheckHistory(List.of(), 0, 0);

  /**
   * A verdict that was reached or turned over.
   *
   * @param evidence the result of the try that decided
   */
  public record Change(long atNanos, boolean up, String evidence) {}

  public CheckHistory {
    changes = List.copyOf(changes);
  }

  /**
   * The history after a try.
   *
   * @param same whether it ended like the one before it
   */
  CheckHistory tried(boolean same) {
    return new CheckHistory(changes, same ? inARow + 1 : 1, downNanos);
  }

  /** The history after a new verdict. */
  CheckHistory with(Change change) {
    var next = new ArrayList<>(changes);
    long down = downNanos;
    if (!next.isEmpty() && !next.getLast().up()) {
      down += change.atNanos() - next.getLast().atNanos();
    }
    next.add(change);
    if (next.size() > KEPT) {
      next.removeFirst();
    }
    return new CheckHistory(next, inARow, down);
  }

  /** The time for which it was down in all, until now. */
  public long downNanos(long nowNanos) {
    boolean down = !changes.isEmpty() && !changes.getLast().up();
    return down ? downNanos + nowNanos - changes.getLast().atNanos() : downNanos;
  }
}

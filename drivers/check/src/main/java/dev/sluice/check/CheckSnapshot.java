package dev.sluice.check;

/**
 * The state and statistics of one configured checker, as {@link CheckEngine#snapshot} returns them
 * for status reports.
 *
 * @param last the current state
 * @param sinceNanos when the check last went up or down, or was created, on the scale of {@link
 *     System#nanoTime}
 * @param runs the number of attempts so far
 * @param failed the number of failed attempts so far
 * @param running whether an attempt is running
 * @param history the past transitions
 * @param overdue whether the last result is too old to be trusted
 */
public record CheckSnapshot(
    CheckResult last,
    long sinceNanos,
    long runs,
    long failed,
    boolean running,
    CheckHistory history,
    boolean overdue) {
  public CheckId id() {
    return last.id();
  }
}

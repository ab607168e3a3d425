package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the overdue checks of an engine. It runs outside the check thread, which may be the one
 * that hangs. Confined to one thread at a time.
 */
final class OverdueCheckFinder {
  private CheckAssignment<RunningCheck> scanned = CheckAssignment.none();

  /** No check of {@link #scanned} can be overdue before this time. */
  private long nextScanNanos;

  /**
   * Returns the overdue checks.
   *
   * @param queueMoves whether the loop runs, and has attempts whose end will admit waiting checks
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged assignment is the same object
  List<OverdueCheck> find(CheckAssignment<RunningCheck> checks, boolean queueMoves, long nowNanos) {
    if (checks == scanned && nowNanos < nextScanNanos) {
      return List.of();
    }
    scanned = checks;
    nextScanNanos = Long.MAX_VALUE;
    List<OverdueCheck> found = new ArrayList<>();
    for (var service : checks.services().values()) {
      for (var subscriber : service) {
        CheckScheduler cycle = subscriber.check().cycle();
        long overdueNanos = cycle.overdueNanos();
        nextScanNanos = Math.min(nextScanNanos, overdueNanos);
        if (nowNanos >= overdueNanos) {
          Checker checker = cycle.checker();
          OverdueCheck.Cause cause =
              cycle.usesDisk()
                  ? OverdueCheck.Cause.DISK
                  : queueMoves && cycle.isQueued()
                      ? OverdueCheck.Cause.QUEUED
                      : OverdueCheck.Cause.NOT_RUNNING;
          found.add(new OverdueCheck(subscriber.id(), checker.keyword(), cause));
        }
      }
    }
    return found;
  }
}

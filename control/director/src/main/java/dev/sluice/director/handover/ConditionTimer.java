package dev.sluice.director.handover;

import dev.sluice.director.port.ClockReading;

/**
 * A timer that runs for as long as a condition holds. The triggers of {@link StepDownPolicy} use it
 * to ignore brief faults. It is not thread-safe.
 */
final class ConditionTimer {
  private long deadline = ClockReading.NEVER;

  /**
   * Starts the timer if the condition has begun, and stops it if the condition has ended.
   *
   * @param deadlineIfStarted the deadline of a timer that starts with this call. A running timer
   *     keeps its deadline
   */
  void update(boolean condition, long deadlineIfStarted) {
    if (!condition) {
      deadline = ClockReading.NEVER;
    } else if (!isRunning()) {
      deadline = deadlineIfStarted;
    }
  }

  /**
   * Runs the timer until a new deadline. The next {@link #update} stops it if the condition does
   * not hold.
   */
  void restart(long newDeadline) {
    deadline = newDeadline;
  }

  boolean isRunning() {
    return deadline != ClockReading.NEVER;
  }

  boolean hasExpired(ClockReading now) {
    return now.nanos() >= deadline;
  }
}

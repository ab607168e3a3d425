package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import org.jspecify.annotations.Nullable;

/**
 * The state of one configured checker, as reported to the {@link CheckListener} after an attempt or
 * a configuration change. Unlike a {@link CheckOutcome}, it takes retries into account.
 *
 * @param checker the definition that produced the result; after a reload, the ID may refer to
 *     another one
 * @param phase the state for status reports
 * @param decided whether the check has ever decided between up and down
 * @param up whether the server is up; before the first decision, the state that is assumed
 * @param changed whether this attempt made the first decision, or reversed the previous one
 * @param dynamicWeight the weight that a script requests, or null for the configured weight
 * @param failures the number of consecutive failed attempts that are still being retried
 * @param outcome the result of the last attempt, or null if there was none
 * @param atNanos the time of this state, on the scale of {@link System#nanoTime}
 * @param verifiedNanos the start time of the last check that decided or confirmed the state, by
 *     passing all URLs or by failing with no retry left; {@link #NEVER} if there was none
 * @param refusing whether the server is down because its port is closed, while its host still
 *     responds
 * @param report the weight and state that the server has reported, accumulated over all attempts
 */
public record CheckResult(
    CheckId id,
    Checker checker,
    CheckPhase phase,
    boolean decided,
    boolean up,
    boolean changed,
    @Nullable Integer dynamicWeight,
    int failures,
    @Nullable CheckOutcome outcome,
    long atNanos,
    long verifiedNanos,
    boolean refusing,
    WeightReport report) {
  /** The time of something that has not happened. It is less than any real time. */
  public static final long NEVER = Long.MIN_VALUE;

  /**
   * Returns a description of the last attempt's result, or an empty string before the first
   * attempt.
   */
  public String evidence() {
    return outcome == null ? "" : outcome.evidence();
  }

  /** Returns the duration of the last attempt, or 0 before the first one. */
  public long durationNanos() {
    return outcome == null ? 0 : outcome.totalNanos();
  }

  /** Returns whether the check is up but retrying a failure, or down but passing again. */
  public boolean isTransitioning() {
    return phase == CheckPhase.GOING_DOWN || phase == CheckPhase.GOING_UP;
  }
}

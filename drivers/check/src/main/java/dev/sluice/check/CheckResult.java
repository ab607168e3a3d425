package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import org.jspecify.annotations.Nullable;

/**
 * The state of a checker after a try, or after a configuration was applied.
 *
 * @param checker the definition that it was reached with; after a reload the id may mean another
 * @param phase the state in one word
 * @param decided whether there is a verdict at all
 * @param up the verdict; before the first one what the server counts as
 * @param changed whether this try made or turned over the verdict
 * @param dynamicWeight the weight that a script asks for; null: the configured one
 * @param failures failed tries in a row that are still being retried
 * @param outcome the result of the last try; null: there was none yet
 * @param atNanos when, on the scale of {@link System#nanoTime}
 * @param verifiedNanos when the last check began that reached or confirmed the verdict: a pass of
 *     all URLs, or a failure with no retry left; {@link #NEVER}: there was none
 * @param refusing it is down, and the port is closed while the machine answers
 * @param report what the server has said of its weight in all tries so far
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
  /** Earlier than any time. */
  public static final long NEVER = Long.MIN_VALUE;

  /** One that is not refusing, and has no report. */
  public CheckResult(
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
      long verifiedNanos) {
    this(
        id,
        checker,
        phase,
        decided,
        up,
        changed,
        dynamicWeight,
        failures,
        outcome,
        atNanos,
        verifiedNanos,
        false,
        WeightReport.NONE);
  }

  /** The last try in words; empty before the first one. */
  public String evidence() {
    return outcome == null ? "" : outcome.evidence();
  }

  /** The duration of the last try; 0 before the first one. */
  public long durationNanos() {
    return outcome == null ? 0 : outcome.totalNanos();
  }

  /** Whether the checker fails its retries while up, or is about to come up. */
  public boolean turning() {
    return phase == CheckPhase.GOING_DOWN || phase == CheckPhase.GOING_UP;
  }
}

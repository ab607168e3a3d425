package dev.sluice.check;

import dev.sluice.check.ProbeReport.Kind;
import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * Tests quickly whether a server responds, after client connections to it have failed. The director
 * requests the test, and receives {@link ProbeReport}s through the {@link CheckListener}.
 *
 * <p>A regular attempt that is already running serves as the test. Otherwise the probe runs an
 * extra attempt, which does not count toward the up or down state. Clients can therefore neither
 * use up a server's retries nor shift its schedule. Requests are limited to one extra attempt a
 * second, with bursts of three.
 *
 * <pre>
 * IDLE        → WAITING      a probe is requested
 * WAITING     → FIRST_TRY    an attempt starts, or is already running
 * FIRST_TRY   → SECOND_TRY   no response in the usual time; the attempt may be replaced
 * SECOND_TRY  → OVERDUE      still no response, which is reported
 * any         → IDLE         the attempt ends, and its result is reported
 * </pre>
 *
 * <p>A {@link CheckScheduler} creates its probe on demand, and calls it on the check thread.
 */
final class OnDemandProbe {
  private static final long INTERVAL_NANOS = 1_000_000_000;
  private static final int BURST = 3;

  private enum Stage {
    IDLE,
    /** Waiting for the rate limit, or for a concurrency limit. */
    WAITING,
    FIRST_TRY,
    /**
     * A silent attempt is replaced once, because one lost packet must not make a server overdue.
     */
    SECOND_TRY,
    OVERDUE
  }

  private enum ExtraAttemptState {
    NONE,
    QUEUED,
    TRYING
  }

  private final CheckScheduler cycle;
  private final Checker checker;
  private final CheckScheduler.Driver driver;
  private final CheckListener listener;
  private Stage stage = Stage.IDLE;
  private ExtraAttemptState extra = ExtraAttemptState.NONE;
  private boolean regularDue;
  private boolean failing;
  private long beganNanos;

  /** The time at which the rate limit permits a full burst again. */
  private long burstRefilledNanos;

  OnDemandProbe(
      CheckScheduler cycle, Checker checker, CheckScheduler.Driver driver, CheckListener listener) {
    this.cycle = cycle;
    this.checker = checker;
    this.driver = driver;
    this.listener = listener;
    this.burstRefilledNanos = driver.nowNanos();
  }

  void request() {
    if (stage == Stage.IDLE) {
      stage = Stage.WAITING;
      start();
    } else if (stage == Stage.OVERDUE) {
      reportOverdue(); // The request may come from another service that shares this check.
    }
  }

  private void start() {
    long now = driver.nowNanos();
    long permitted = burstRefilledNanos - (BURST - 1) * INTERVAL_NANOS;
    if (cycle.isTrying()) {
      onAttemptStarted(cycle.attemptStartNanos());
    } else if (now < permitted) {
      driver.setProbeTimer(permitted);
    } else if (cycle.isIdle() && !isExtra()) {
      burstRefilledNanos = Math.max(burstRefilledNanos, now) + INTERVAL_NANOS;
      runExtra();
    }
  }

  private void runExtra() {
    extra = ExtraAttemptState.QUEUED;
    driver.run(cycle.url());
  }

  /**
   * Returns whether the queued or running attempt is the probe's extra attempt, and not a regular
   * one.
   */
  boolean isExtra() {
    return extra != ExtraAttemptState.NONE;
  }

  void onAttemptStarted(long nanos) {
    beganNanos = nanos;
    if (isExtra()) {
      extra = ExtraAttemptState.TRYING;
    }
    if (stage == Stage.WAITING) {
      stage = Stage.FIRST_TRY;
    }
    if (stage == Stage.FIRST_TRY || stage == Stage.SECOND_TRY) {
      driver.setProbeTimer(driver.nowNanos() + cycle.responseTime().timeoutNanos(checker));
    }
  }

  void onRequeued() {
    extra = ExtraAttemptState.QUEUED;
  }

  void onTimer() {
    boolean silent =
        (extra == ExtraAttemptState.TRYING || cycle.isTrying()) && !driver.isConnected();
    if (stage == Stage.WAITING) {
      start();
    } else if (silent && stage == Stage.FIRST_TRY) {
      stage = Stage.SECOND_TRY;
      onAttemptStarted(beganNanos);
      if (abortExtra()) {
        runExtra();
      } else if (!(checker instanceof Checker.Misc)) {
        cycle.restartRecentAttempt();
      }
    } else if (silent && stage == Stage.SECOND_TRY) {
      stage = Stage.OVERDUE;
      reportOverdue();
    }
  }

  /**
   * Makes way for a regular attempt that is due, and returns whether it may start. If the extra
   * attempt cannot be aborted, the regular one starts after it.
   */
  boolean yieldToRegular() {
    regularDue = isExtra() && !abortExtra();
    return !regularDue;
  }

  /**
   * Aborts the extra attempt, and returns whether it did. A script is never killed for this, and an
   * established connection is never cut off.
   */
  private boolean abortExtra() {
    if (extra != ExtraAttemptState.TRYING
        || checker instanceof Checker.Misc
        || driver.isConnected()) {
      return false;
    }
    extra = ExtraAttemptState.NONE;
    driver.abort();
    return true;
  }

  /**
   * Handles the end of a regular or extra attempt. After a failed probe, every outcome is reported
   * until one passes or the check is down.
   *
   * @param outcome the outcome, or null if the attempt says nothing about the server
   */
  void onEnded(@Nullable CheckOutcome outcome) {
    if (outcome != null && (stage != Stage.IDLE || failing)) {
      failing = !outcome.passed() && !cycle.isDown();
      boolean late = stage == Stage.OVERDUE || cycle.responseTime().isLate(outcome);
      report(
          outcome.passed() ? Kind.PASSED : late ? Kind.FAILED_LATE : Kind.FAILED,
          outcome.evidence(),
          outcome.connectNanos() >= 0);
    }
    stage = Stage.IDLE;
    extra = ExtraAttemptState.NONE;
    if (regularDue) {
      regularDue = false;
      driver.setAttemptTimer(driver.nowNanos());
    }
  }

  private void reportOverdue() {
    report(Kind.OVERDUE, "no response to its check", false);
  }

  private void report(Kind kind, String evidence, boolean connected) {
    for (CheckId subscriber : cycle.subscribers()) {
      listener.probed(new ProbeReport(subscriber, checker, kind, evidence, beganNanos, connected));
    }
  }
}

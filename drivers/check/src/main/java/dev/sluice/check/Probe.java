package dev.sluice.check;

import dev.sluice.check.ProbeReport.Kind;
import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * The tries of a check that traffic triggers. A regular try that is under way serves as one; else
 * an extra try is made, which does not count towards the verdict. So clients can neither use up a
 * server's retries nor move its regular tries.
 */
final class Probe {
  private static final long INTERVAL_NANOS = 1_000_000_000;
  private static final int BURST = 3;

  private enum Stage {
    IDLE,
    /** For the rate limit, or at the gate. */
    WAITING,
    FIRST_TRY,
    /** One lost packet must not make a server overdue, so a silent try is replaced once. */
    SECOND_TRY,
    OVERDUE
  }

  private enum Extra {
    NONE,
    QUEUED,
    TRYING
  }

  private final CheckCycle cycle;
  private final Checker checker;
  private final CheckCycle.Driver driver;
  private final CheckListener listener;
  private Stage stage = Stage.IDLE;
  private Extra extra = Extra.NONE;
  private boolean regularDue;
  private boolean failing;
  private long beganNanos;

  /** When the rate limit permits a whole burst again. */
  private long restedNanos;

  Probe(CheckCycle cycle, Checker checker, CheckCycle.Driver driver, CheckListener listener) {
    this.cycle = cycle;
    this.checker = checker;
    this.driver = driver;
    this.listener = listener;
    this.restedNanos = driver.nowNanos();
  }

  void request() {
    if (stage == Stage.IDLE) {
      stage = Stage.WAITING;
      start();
    } else if (stage == Stage.OVERDUE) {
      reportOverdue(); // another service with this check may be asking
    }
  }

  private void start() {
    long now = driver.nowNanos();
    long permitted = restedNanos - (BURST - 1) * INTERVAL_NANOS;
    if (cycle.isTrying()) {
      onBegun(cycle.tryNanos());
    } else if (now < permitted) {
      driver.alarmAt(permitted);
    } else if (cycle.isIdle() && !isExtra()) {
      restedNanos = Math.max(restedNanos, now) + INTERVAL_NANOS;
      runExtra();
    }
  }

  private void runExtra() {
    extra = Extra.QUEUED;
    driver.run(cycle.url());
  }

  /** Whether the try that is queued or under way is an extra one. */
  boolean isExtra() {
    return extra != Extra.NONE;
  }

  void onBegun(long nanos) {
    beganNanos = nanos;
    if (isExtra()) {
      extra = Extra.TRYING;
    }
    if (stage == Stage.WAITING) {
      stage = Stage.FIRST_TRY;
    }
    if (stage == Stage.FIRST_TRY || stage == Stage.SECOND_TRY) {
      driver.alarmAt(driver.nowNanos() + cycle.responseTime().patienceNanos(checker));
    }
  }

  void onRequeued() {
    extra = Extra.QUEUED;
  }

  void onAlarm() {
    boolean silent = (extra == Extra.TRYING || cycle.isTrying()) && !driver.isConnected();
    if (stage == Stage.WAITING) {
      start();
    } else if (silent && stage == Stage.FIRST_TRY) {
      stage = Stage.SECOND_TRY;
      onBegun(beganNanos);
      if (abortExtra()) {
        runExtra();
      } else if (!(checker instanceof Checker.Misc)) {
        cycle.replaceYoungTry();
      }
    } else if (silent && stage == Stage.SECOND_TRY) {
      stage = Stage.OVERDUE;
      reportOverdue();
    }
  }

  /** A regular try is due; returns whether it may begin. If not, it follows the extra one. */
  boolean yieldToRegular() {
    regularDue = isExtra() && !abortExtra();
    return !regularDue;
  }

  /** A script is never killed for this, and a server that responds is not cut off. */
  private boolean abortExtra() {
    if (extra != Extra.TRYING || checker instanceof Checker.Misc || driver.isConnected()) {
      return false;
    }
    extra = Extra.NONE;
    driver.abort();
    return true;
  }

  /**
   * A try has ended, extra or not. After a failure each one is reported, until one passes.
   *
   * @param outcome null: it says nothing about the server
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
    extra = Extra.NONE;
    if (regularDue) {
      regularDue = false;
      driver.wakeAt(driver.nowNanos());
    }
  }

  private void reportOverdue() {
    report(Kind.OVERDUE, "no response to its check", false);
  }

  private void report(Kind kind, String evidence, boolean connected) {
    for (CheckId reader : cycle.readers()) {
      listener.probed(new ProbeReport(reader, checker, kind, evidence, beganNanos, connected));
    }
  }
}

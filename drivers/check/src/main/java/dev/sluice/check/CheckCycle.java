package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a running check, without I/O: when it tries, which tries count, and what its readers
 * are told. Its readers are the servers with exactly this check. The engine and the simulator each
 * give it a {@link Driver}. For one thread, but for {@link #snapshot}.
 */
public final class CheckCycle {
  private static final System.Logger LOG = System.getLogger(CheckCycle.class.getName());

  /** Tries begin on this grid, so that one turn of the loop begins several. */
  private static final long GRID_NANOS = 1_000_000;

  /** A check that is changed while its server is out begins within this time. */
  private static final long SOON_NANOS = 100_000_000;

  /** Tries in a row that may be discarded: a flapping link must not hide a dead server. */
  private static final int MOST_DISCARDED = 5;

  /** TCP has repeated a lost SYN by this time. */
  private static final long RETRANSMITTED_NANOS = 1_100_000_000;

  /** Between the tries of a server that {@link #expedite} has brought down early. */
  private static final long RECOVERY_NANOS = 2_000_000_000;

  /** The clock, the timer and the tries of one check. */
  public interface Driver {
    /** The time, on the director's clock. */
    long nowNanos();

    /** Sets the timer that calls {@link CheckCycle#onDue}. */
    void wakeAt(long nanos);

    /** Makes a try, now or when there is room; {@link CheckCycle#onBegun} says when. */
    void run(int url);

    /** Ends the try that has begun, without a result. */
    void abort();

    /** Sets a second timer, which calls {@link CheckCycle#onAlarm}. */
    void alarmAt(long nanos);

    /** Whether the server has accepted the connection of the try under way. */
    boolean isConnected();
  }

  private enum Stage {
    IDLE,
    QUEUED,
    TRYING,
    /** The try under way began too early, so another one follows at once. */
    REPEATING,
    /** The same, and its failure is ignored. */
    DISCARDING
  }

  /**
   * The state of a check that other threads may read.
   *
   * @param decidedNanos when the verdict was reached, or the check began
   * @param verifiedNanos as in {@link CheckResult}
   * @param refusalLasts so many other failures end the last refusal; 0: there is none
   */
  private record Standing(
      CheckerState state,
      @Nullable CheckOutcome outcome,
      long atNanos,
      long decidedNanos,
      long verifiedNanos,
      long runs,
      long failed,
      CheckHistory history,
      long refusalLasts,
      WeightReport report) {}

  private final Checker checker;
  private final Driver driver;
  private final CheckListener listener;
  private final Doubts doubts;
  private final @Nullable AdvisoryFilter advisory;
  private final @Nullable SilenceFilter silence;

  private List<CheckId> readers = List.of();
  private CheckerState state;
  private volatile Standing standing;
  private Stage stage = Stage.IDLE;
  private boolean doubted;
  private int discarded;
  private long dueNanos;
  private long tryNanos;

  /** When the try of the first URL began. */
  private long passNanos;

  /** No result is routine until a check that began at this time or later has ended. */
  private long reportFrom = CheckResult.NEVER;

  /** Whether the URLs follow each other without a pause until then. */
  private boolean urgent;

  private final ResponseTime responseTime = new ResponseTime();

  /** Null: traffic has never triggered this check. */
  private @Nullable Probe probe;

  /** When the try was due that {@link #expedite} has brought forward. */
  private long plannedNanos = CheckResult.NEVER;

  /** Where the warmup has put a check that began at once, so that such checks are spread again. */
  private long slotNanos = CheckResult.NEVER;

  /**
   * Creates a check that has not begun.
   *
   * @param before the check whose verdict it takes over until it has its own; null: none
   */
  public CheckCycle(
      Checker checker,
      @Nullable CheckCycle before,
      Driver driver,
      CheckListener listener,
      Doubts doubts) {
    this.checker = checker;
    this.driver = driver;
    this.listener = listener;
    this.doubts = doubts;
    this.advisory = AdvisoryFilter.of(checker, before == null ? null : before.advisory);
    this.silence = SilenceFilter.of(checker);
    long now = driver.nowNanos();
    if (before == null) {
      state = CheckerState.initial(checker);
      standing =
          new Standing(
              state,
              null,
              now,
              now,
              CheckResult.NEVER,
              0,
              0,
              CheckHistory.EMPTY,
              0,
              WeightReport.NONE);
    } else {
      Standing old = before.standing;
      state = before.state.restarted(checker);
      standing =
          new Standing(
              state,
              old.outcome,
              now,
              old.decidedNanos,
              old.verifiedNanos,
              0,
              0,
              old.history,
              old.refusalLasts,
              Objects.equals(checker.reporter(), before.checker.reporter())
                  ? old.report
                  : WeightReport.NONE);
      reportFrom = now;
      urgent = before.urgent;
      doubt(before.doubted && isDown());
    }
  }

  /**
   * Schedules the first try, at a random time within the warmup. A check that brings a {@link
   * WeightReport} begins at once: until it has one, a server that has drained itself gets clients.
   */
  public void start(RandomGenerator random) {
    long warmup = checker instanceof Checker.FileValue ? 0 : checker.pace().warmup().toNanos();
    long now = driver.nowNanos();
    if (checker.reporter() != null) {
      slotNanos = now + random.nextLong(Math.max(0, warmup) + 1);
      reportFrom = now;
      urgent = true;
      warmup = 0;
    } else if (isDown() || urgent) {
      warmup = Math.min(warmup, SOON_NANOS);
    }
    step(new CheckerEvent.Start(random.nextLong(Math.max(0, warmup) + 1)), now);
  }

  /** The check has ended: nobody waits for it any more. */
  public void stop() {
    doubt(false);
  }

  /** Sets the servers that have this check. */
  public void readers(List<CheckId> of) {
    readers = of;
  }

  /** The servers that have this check. */
  public List<CheckId> readers() {
    return readers;
  }

  /** Reports the state to a new reader, which may also be waiting for the next result. */
  public void report(CheckId reader) {
    reportFrom = driver.nowNanos();
    listener.result(result(reader, standing, false));
  }

  /** Tries at once; a try that is under way may have begun too early, so another follows. */
  void tryAgain() {
    if (stage == Stage.IDLE) {
      wakeAt(driver.nowNanos());
    } else if (stage == Stage.TRYING) {
      stage = Stage.REPEATING;
    }
  }

  /** Tries again if the server is down, or if the try under way could bring it down. */
  public void retry() {
    if (isDown()) {
      restart();
    } else if (stage != Stage.IDLE) {
      tryAgain();
    }
  }

  /**
   * This machine may have been cut off until now. The try under way is discarded, a server that is
   * down is tried at once, and the next verdict is reported even if it is the same.
   */
  public void onReturn() {
    reportFrom = driver.nowNanos();
    if (isDown() || stage != Stage.IDLE) {
      doubt(true);
      restart();
    }
  }

  /** Checks at once, whatever the verdict, and reports the result even if it is the same. */
  public void verify() {
    reportFrom = driver.nowNanos();
    urgent = true;
    doubt(true);
    restart();
  }

  /** Has the listener hear soon whether the server responds; see {@link Probe}. */
  public void probe() {
    if (probe == null) {
      probe = new Probe(this, checker, driver, listener);
    }
    probe.request();
  }

  /** Brings the next regular try forward. Retries keep their pace. */
  public void expedite() {
    if (stage == Stage.IDLE && state.failures() == 0 && !isDown()) {
      plannedNanos = Math.max(plannedNanos, dueNanos);
      wakeAt(driver.nowNanos());
    }
  }

  /** Replaces a first try whose only SYN may have been lost. */
  void replaceYoungTry() {
    if (discarded == 0
        && state.failures() == 0
        && driver.nowNanos() - tryNanos < RETRANSMITTED_NANOS) {
      restart();
    }
  }

  private void restart() {
    boolean trying = stage == Stage.TRYING || stage == Stage.REPEATING;
    if (trying && discarded < MOST_DISCARDED) {
      discarded++;
      if (checker instanceof Checker.Misc) {
        stage = Stage.DISCARDING; // a script is never killed for this
      } else {
        stage = Stage.IDLE;
        driver.abort();
      }
    } else if (trying) {
      tryNanos = driver.nowNanos(); // its failure has to count
    }
    tryAgain();
  }

  /** The timer has expired. */
  public void onDue() {
    if (probe == null || probe.yieldToRegular()) {
      step(new CheckerEvent.Due(), driver.nowNanos());
    }
  }

  /** The second timer has expired. */
  public void onAlarm() {
    if (probe != null) {
      probe.onAlarm();
    }
  }

  /** The try has begun. */
  public void onBegun() {
    if (probe != null) {
      probe.onBegun(driver.nowNanos());
    }
    if (isExtraTry()) {
      return;
    }
    stage = Stage.TRYING;
    tryNanos = driver.nowNanos();
    if (state.url() == 0) {
      passNanos = tryNanos;
    }
  }

  /** The try has to wait for room after all; returns its URL. */
  int onRequeued() {
    if (probe != null && probe.isExtra()) {
      probe.onRequeued();
    } else {
      stage = Stage.QUEUED;
    }
    return state.url();
  }

  /** The try says nothing about the server, because this machine lacked something. */
  void onInconclusive() {
    if (endProbe(null)) {
      return;
    }
    wakeAt(driver.nowNanos() + Math.max(GRID_NANOS, checker.pace().delayBeforeRetry().toNanos()));
    endTry();
  }

  /** The try has a result. */
  public void onEnded(CheckOutcome outcome) {
    CheckOutcome judged = checker.toleratesClosedPort() ? outcome.toleratingClosedPort() : outcome;
    if (checker.isAgent()) {
      judged = judged.ignoringFailure();
    }
    if (advisory != null) {
      judged = advisory.apply(judged); // also for a probe, whose failure pauses the server
    }
    if (silence != null) {
      judged = silence.apply(judged);
    }
    boolean valid = outcome.passed() || stage != Stage.DISCARDING;
    responseTime.add(outcome);
    if (endProbe(valid ? judged : null)) {
      return;
    }
    if (valid) {
      discarded = 0;
      count(judged);
    }
    endTry();
  }

  /** Returns whether the try was an extra one. */
  private boolean endProbe(@Nullable CheckOutcome outcome) {
    boolean extra = isExtraTry();
    if (probe != null) {
      probe.onEnded(outcome);
    }
    return extra;
  }

  private void endTry() {
    if (stage == Stage.TRYING) {
      doubt(false);
    } else {
      wakeAt(driver.nowNanos());
    }
    stage = Stage.IDLE;
  }

  private void count(CheckOutcome outcome) {
    long now = driver.nowNanos();
    Standing old = standing;
    boolean passed = outcome.passed();
    boolean changed =
        step(
            passed ? new CheckerEvent.Passed(outcome.dynamicWeight()) : new CheckerEvent.Failed(),
            now);
    long verified = old.verifiedNanos;
    if (passed && state.up() && state.url() == 0) {
      verified = passNanos;
    } else if (!passed && isDown()) {
      verified = tryNanos;
    }
    urgent &= verified < reportFrom;
    // The pause between the passes of 'rise' stays: they are to show that the server is stable.
    if (urgent && passed && state.passes() <= old.state.passes()) {
      wakeAt(now);
    } else if (passed && now < slotNanos && slotNanos < dueNanos) {
      wakeAt(slotNanos);
    }
    // A restart that the regular tries would have missed must not cost a whole delay_loop.
    if (isDown() && now < plannedNanos && dueNanos > now + RECOVERY_NANOS) {
      wakeAt(now + RECOVERY_NANOS);
    }
    CheckHistory history = old.history.tried(old.outcome != null && old.outcome.passed() == passed);
    if (changed) {
      history = history.with(new CheckHistory.Change(now, state.up(), outcome.evidence()));
    }
    WeightReport report = report(outcome.report(), old.report);
    boolean answered = passed && !(checker.isAgent() && outcome.report().isEmpty());
    standing =
        new Standing(
            state,
            outcome,
            now,
            changed ? now : old.decidedNanos,
            verified,
            old.runs + 1,
            answered ? old.failed : old.failed + 1,
            history,
            refusalLasts(outcome, old.refusalLasts),
            report);
    boolean awaited = old.runs == 0 || old.verifiedNanos < reportFrom;
    boolean same = old.state.samePhase(state) && report.equals(old.report);
    reportAll(changed, passed && !changed && !awaited && same);
  }

  /** An agent changes only what it names, as in HAProxy. A header replaces the one before it. */
  private WeightReport report(WeightReport said, WeightReport earlier) {
    if (said.isEmpty()) {
      return earlier;
    }
    return checker.isAgent() ? said.after(earlier) : said;
  }

  /** A lost packet must not end the connections of a server that refuses, so it has its retries. */
  private long refusalLasts(CheckOutcome outcome, long before) {
    if (outcome.passed()) {
      return state.up() ? 0 : before;
    }
    return outcome.refused() ? checker.pace().retry() + 1L : Math.max(0, before - 1);
  }

  /** Returns whether there is a new verdict. */
  private boolean step(CheckerEvent event, long now) {
    CheckerState.Step step = state.on(checker, event, now);
    state = step.state();
    boolean changed = false;
    for (CheckerAction action : step.actions()) {
      switch (action) {
        case CheckerAction.Wake(long wake) -> {
          // A script's waits count from its start as it is.
          boolean keepsPlace =
              event instanceof CheckerEvent.Passed && !(checker instanceof Checker.Misc);
          long at = keepsPlace ? Cadence.next(dueNanos, state.startedNanos(), now, wake) : wake;
          wakeAt(at <= now ? at : at + Math.floorMod(-at, GRID_NANOS));
        }
        case CheckerAction.Verdict _ -> changed = true;
        case CheckerAction.Run(int url) -> {
          stage = Stage.QUEUED;
          driver.run(url);
        }
      }
    }
    return changed;
  }

  private void wakeAt(long nanos) {
    dueNanos = nanos;
    driver.wakeAt(nanos);
  }

  boolean isExtraTry() {
    return probe != null && probe.isExtra();
  }

  boolean isIdle() {
    return stage == Stage.IDLE;
  }

  boolean isTrying() {
    return stage != Stage.IDLE && stage != Stage.QUEUED;
  }

  long tryNanos() {
    return tryNanos;
  }

  int url() {
    return state.url();
  }

  ResponseTime responseTime() {
    return responseTime;
  }

  boolean isDown() {
    return state.decided() && !state.up();
  }

  /** Nobody waits for an agent, which may be silent. */
  private void doubt(boolean now) {
    if (doubted != now && !checker.isAgent()) {
      doubted = now;
      doubts.add(now ? 1 : -1);
    }
  }

  private void reportAll(boolean changed, boolean routine) {
    for (CheckId reader : readers) {
      CheckResult result = result(reader, standing, changed);
      try {
        if (routine) {
          listener.routine(result);
        } else {
          listener.result(result);
        }
      } catch (RuntimeException | Error e) {
        // The other readers still get the result, and the next check may pass the gate.
        LOG.log(
            System.Logger.Level.ERROR, "the result of " + reader + " could not be processed", e);
      }
    }
  }

  /** The number of tries that have counted. */
  long runs() {
    return standing.runs;
  }

  /** The state for one of its readers; from any thread. */
  CheckSnapshot snapshot(CheckId reader) {
    Standing at = standing;
    return new CheckSnapshot(
        result(reader, at, false),
        at.decidedNanos,
        at.runs,
        at.failed,
        isTrying(), // a moment old, at worst
        at.history);
  }

  private CheckResult result(CheckId reader, Standing at, boolean changed) {
    CheckerState s = at.state;
    return new CheckResult(
        reader,
        checker,
        s.phase(),
        s.decided(),
        s.up(),
        changed,
        s.dynamicWeight(),
        s.failures(),
        at.outcome,
        at.atNanos,
        at.verifiedNanos,
        s.decided() && !s.up() && at.refusalLasts > 0,
        at.report);
  }
}

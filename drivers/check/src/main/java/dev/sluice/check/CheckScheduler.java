package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the attempts of one health check, and turns their outcomes into results for the {@link
 * CheckListener}. Each result is reported once for each <em>subscriber</em>, which is a configured
 * checker of a real server that shares this check.
 *
 * <p>{@link CheckerState} has keepalived's rules for intervals, retries and the up or down
 * decision. This class adds the attempts outside that schedule: after this host was cut off from
 * the network ({@link #onRejoin}), on request ({@link #verify}), and when clients fail to connect
 * ({@link #probe}, {@link #expedite}). A regular attempt goes through these stages:
 *
 * <pre>
 * IDLE    → QUEUED       the timer expires, and the driver is asked to run an attempt
 * QUEUED  → TRYING       the concurrency limits allow it to start
 * TRYING  → REPEATING    a new attempt is requested while this one runs
 * TRYING  → DISCARDING   a script is restarted, so the failure of its current run must not count
 * any     → IDLE         the attempt ends or is aborted
 * </pre>
 *
 * <p>The class does no I/O: the engine and the simulator each supply a {@link Driver}. It is
 * confined to the check thread, except for {@link #snapshot}.
 */
public final class CheckScheduler {
  private static final System.Logger LOG = System.getLogger(CheckScheduler.class.getName());

  /**
   * Start times are rounded up to a multiple of this, so that one loop iteration starts several
   * attempts.
   */
  private static final long GRID_NANOS = 1_000_000;

  /**
   * One lack of local resources must not make the result overdue, however long the retry delay is.
   */
  private static final long MAX_INCONCLUSIVE_DELAY_NANOS = 1_000_000_000;

  /** Limits the warmup of a check that is reconfigured while its server is down. */
  private static final long MAX_URGENT_WARMUP_NANOS = 100_000_000;

  /**
   * Limits the consecutive attempts that are discarded, so that a flapping link cannot hide a dead
   * server.
   */
  private static final int MAX_DISCARDED = 5;

  /** The time after which TCP has retransmitted a lost SYN. */
  private static final long RETRANSMITTED_NANOS = 1_100_000_000;

  /**
   * The maximum interval between attempts after {@link #expedite} has marked a server down ahead of
   * schedule.
   */
  private static final long RECOVERY_NANOS = 2_000_000_000;

  /** Supplies the clock and the timers of one check, and runs its attempts. */
  public interface Driver {
    /** Returns the time on the director's clock. */
    long nowNanos();

    /** Sets the timer that calls {@link CheckScheduler#onDue}. */
    void setAttemptTimer(long nanos);

    /**
     * Starts an attempt for the URL with this index as soon as the concurrency limits allow, and
     * then calls {@link CheckScheduler#onAttemptStarted}.
     */
    void run(int url);

    /** Aborts the running attempt without reporting a result. */
    void abort();

    /** Sets the separate timer for probes, which calls {@link CheckScheduler#onProbeTimer}. */
    void setProbeTimer(long nanos);

    /** Returns whether the server has accepted the connection of the running attempt. */
    boolean isConnected();
  }

  private enum Stage {
    IDLE,
    QUEUED,
    TRYING,
    /**
     * The running attempt may have started before a relevant change, so another one follows at
     * once.
     */
    REPEATING,
    /** Like {@link #REPEATING}, but a failure of the running attempt is ignored. */
    DISCARDING
  }

  /**
   * The immutable status of a check, which other threads may read.
   *
   * @param decidedNanos when the check last went up or down, or when it was created
   * @param verifiedNanos as in {@link CheckResult}
   * @param refusalLasts the number of other failures after which the server no longer counts as
   *     refusing connections, or 0 if it does not refuse
   */
  private record Status(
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
  private final RecheckTracker rechecks;
  private final @Nullable AdvisoryCheckFilter advisory;
  private final @Nullable SilentProgramFilter silence;

  private List<CheckId> subscribers = List.of();
  private CheckerState state;
  private volatile Status status;
  private Stage stage = Stage.IDLE;
  private boolean recheckPending;
  private int discarded;
  private long dueNanos;
  private long attemptStartNanos;

  /** The time by which the next attempt must have ended. */
  private volatile long resultDueNanos;

  /**
   * Whether an attempt has been lost or could not run since the last outcome. Further attempts then
   * do not move {@link #resultDueNanos}, because they may be lost in the same way.
   */
  private boolean impeded;

  /** The value of {@link #resultDueNanos} before the running attempt has extended it. */
  private long dueBeforeAttemptNanos;

  /** When the current round over all URLs began, which is the start of the first URL's attempt. */
  private long roundStartNanos;

  /**
   * Results are not reported as routine until a check that started at or after this time has
   * completed.
   */
  private long reportFrom = CheckResult.NEVER;

  /**
   * Whether the URLs are checked without a delay between them, until the result that {@link
   * #reportFrom} awaits.
   */
  private boolean urgent;

  private final ResponseTimeEstimator responseTime = new ResponseTimeEstimator();

  /**
   * The probe, which quickly tests a server that clients fail to reach. It is null until the first
   * such request.
   */
  private @Nullable OnDemandProbe probe;

  /** The time for which an attempt was scheduled before {@link #expedite} brought it forward. */
  private long plannedNanos = CheckResult.NEVER;

  /**
   * The random warmup time of a check that skipped its warmup. A later attempt is moved to this
   * time, to spread such checks out again.
   */
  private long slotNanos = CheckResult.NEVER;

  /**
   * Creates a check that has not started.
   *
   * @param before the check whose up or down state this one uses until it has its own, or null
   */
  public CheckScheduler(
      Checker checker,
      @Nullable CheckScheduler before,
      Driver driver,
      CheckListener listener,
      RecheckTracker rechecks) {
    this.checker = checker;
    this.driver = driver;
    this.listener = listener;
    this.rechecks = rechecks;
    this.advisory = AdvisoryCheckFilter.of(checker, before == null ? null : before.advisory);
    this.silence = SilentProgramFilter.of(checker);
    long now = driver.nowNanos();
    resultDueNanos = now + checker.timeout().toNanos();
    if (before == null) {
      state = CheckerState.initial(checker);
      status =
          new Status(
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
      Status old = before.status;
      state = before.state.restarted(checker);
      status =
          new Status(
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
      setRecheckPending(before.recheckPending && isDown());
    }
  }

  /**
   * Schedules the first attempt, at a random time within the warmup. A check that delivers a {@link
   * WeightReport} starts at once, because a server that has drained itself would get clients until
   * the first report arrives.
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
      warmup = Math.min(warmup, MAX_URGENT_WARMUP_NANOS);
    }
    step(new CheckerEvent.Start(random.nextLong(Math.max(0, warmup) + 1)), now);
  }

  /** Stops the check, so that no recheck waits for it any longer. */
  public void stop() {
    setRecheckPending(false);
  }

  /** Sets the configured checkers that share this check. */
  public void subscribers(List<CheckId> of) {
    subscribers = of;
  }

  /** Returns the configured checkers that share this check. */
  public List<CheckId> subscribers() {
    return subscribers;
  }

  /**
   * Reports the current state to a new subscriber. The next result is reported too, even if it is
   * unchanged, because the subscriber may be waiting for it.
   */
  public void report(CheckId subscriber) {
    reportFrom = driver.nowNanos();
    listener.result(result(subscriber, status, false));
  }

  /**
   * Starts an attempt immediately. If one is running, it may have started too early to see a
   * change, so another follows it.
   */
  void tryAgain() {
    if (stage == Stage.IDLE) {
      scheduleAttempt(driver.nowNanos());
    } else if (stage == Stage.TRYING) {
      stage = Stage.REPEATING;
    }
  }

  /** Starts a new attempt if the server is down, or if the running attempt could mark it down. */
  public void retry() {
    if (isDown()) {
      restart();
    } else if (stage != Stage.IDLE) {
      tryAgain();
    }
  }

  /**
   * Handles this host's return after it may have been cut off from the network. Discards the
   * running attempt, checks a server that is down immediately, and reports the next result even if
   * it is unchanged.
   */
  public void onRejoin() {
    reportFrom = driver.nowNanos();
    if (isDown() || stage != Stage.IDLE) {
      setRecheckPending(true);
      restart();
    }
  }

  /**
   * Checks immediately, whether the server is up or down, and reports the result even if it is
   * unchanged.
   */
  public void verify() {
    reportFrom = driver.nowNanos();
    urgent = true;
    setRecheckPending(true);
    restart();
  }

  /** Requests a prompt report on whether the server responds; see {@link OnDemandProbe}. */
  public void probe() {
    if (probe == null) {
      probe = new OnDemandProbe(this, checker, driver, listener);
    }
    probe.request();
  }

  /**
   * Runs the next regular attempt now, unless the check is already failing. Retries keep their
   * interval.
   */
  public void expedite() {
    if (stage == Stage.IDLE && state.failures() == 0 && !isDown()) {
      plannedNanos = Math.max(plannedNanos, dueNanos);
      scheduleAttempt(driver.nowNanos());
    }
  }

  /**
   * Restarts an attempt that is too recent for TCP to have retransmitted its SYN, which may have
   * been lost. Retries are not restarted.
   */
  void restartRecentAttempt() {
    if (discarded == 0
        && state.failures() == 0
        && driver.nowNanos() - attemptStartNanos < RETRANSMITTED_NANOS) {
      restart();
    }
  }

  private void restart() {
    boolean trying = stage == Stage.TRYING || stage == Stage.REPEATING;
    // A server that is down is about to return if it has accepted the attempt that a restart began.
    if (trying && discarded < (isDown() && driver.isConnected() ? 1 : MAX_DISCARDED)) {
      discarded++;
      if (checker instanceof Checker.Misc) {
        stage = Stage.DISCARDING; // A running script is never killed for a restart.
      } else {
        stage = Stage.IDLE;
        driver.abort();
      }
    } else if (trying) {
      // The attempt goes on, so its outcome must count as a current result.
      attemptStartNanos = driver.nowNanos();
    }
    tryAgain();
  }

  /** Handles the expiry of the attempt timer. */
  public void onDue() {
    if (probe == null || probe.yieldToRegular()) {
      step(new CheckerEvent.Due(), driver.nowNanos());
    }
  }

  /** Handles the expiry of the probe timer. */
  public void onProbeTimer() {
    if (probe != null) {
      probe.onTimer();
    }
  }

  /** Records that an attempt has started. */
  public void onAttemptStarted() {
    dueBeforeAttemptNanos = resultDueNanos;
    expectResultBy(driver.nowNanos() + maxAttemptNanos());
    if (probe != null) {
      probe.onAttemptStarted(driver.nowNanos());
    }
    if (isProbeAttempt()) {
      return;
    }
    stage = Stage.TRYING;
    attemptStartNanos = driver.nowNanos();
    if (state.url() == 0) {
      roundStartNanos = attemptStartNanos;
    }
  }

  /**
   * Records that the attempt found no file descriptor and is queued again. Returns the index of its
   * URL.
   */
  int onRequeued() {
    onAttemptImpeded();
    if (probe != null && probe.isExtra()) {
      probe.onRequeued();
    } else {
      stage = Stage.QUEUED;
    }
    return state.url();
  }

  /**
   * Handles an attempt that failed for lack of local resources. It says nothing about the server,
   * so it is repeated soon.
   */
  void onInconclusive() {
    onAttemptImpeded();
    if (endProbe(null)) {
      return;
    }
    scheduleAttempt(
        driver.nowNanos()
            + Math.clamp(
                checker.pace().delayBeforeRetry().toNanos(),
                GRID_NANOS,
                MAX_INCONCLUSIVE_DELAY_NANOS));
    endAttempt();
  }

  /** Handles the outcome of an attempt. */
  public void onEnded(CheckOutcome outcome) {
    impeded = false;
    expectResultBy(Math.max(dueNanos, driver.nowNanos()) + checker.timeout().toNanos());
    CheckOutcome filtered =
        checker.toleratesClosedPort() ? outcome.toleratingClosedPort() : outcome;
    if (checker.isAgent()) {
      filtered = filtered.ignoringFailure();
    }
    if (advisory != null) {
      // This applies to a probe too, because a failed probe pauses the server.
      filtered = advisory.apply(filtered);
    }
    if (silence != null) {
      filtered = silence.apply(filtered);
    }
    boolean valid = outcome.passed() || stage != Stage.DISCARDING;
    responseTime.add(outcome);
    if (endProbe(valid ? filtered : null)) {
      return;
    }
    if (valid) {
      discarded = 0;
      applyOutcome(filtered);
    }
    endAttempt();
  }

  /**
   * Passes the outcome to the probe. Returns whether the attempt ran only for the probe, outside
   * the regular schedule.
   */
  private boolean endProbe(@Nullable CheckOutcome outcome) {
    boolean extra = isProbeAttempt();
    if (probe != null) {
      probe.onEnded(outcome);
    }
    return extra;
  }

  private void endAttempt() {
    if (stage == Stage.TRYING) {
      setRecheckPending(false);
    } else {
      scheduleAttempt(driver.nowNanos());
    }
    stage = Stage.IDLE;
  }

  private void applyOutcome(CheckOutcome outcome) {
    long now = driver.nowNanos();
    Status old = status;
    boolean passed = outcome.passed();
    boolean changed =
        step(
            passed ? new CheckerEvent.Passed(outcome.dynamicWeight()) : new CheckerEvent.Failed(),
            now);
    long verified = old.verifiedNanos;
    if (passed && state.up() && state.url() == 0) {
      verified = roundStartNanos;
    } else if (!passed && isDown()) {
      verified = attemptStartNanos;
    }
    urgent &= verified < reportFrom;
    // Keep the interval between the passes that 'rise' requires, because they must show that the
    // server is stable.
    if (urgent && passed && state.passes() <= old.state.passes()) {
      scheduleAttempt(now);
    } else if (passed && now < slotNanos && slotNanos < dueNanos) {
      scheduleAttempt(slotNanos);
    }
    // An expedited attempt may catch a server restart that regular attempts would have missed. The
    // server must not stay down for a whole delay_loop because of that.
    if (isDown() && now < plannedNanos && dueNanos > now + RECOVERY_NANOS) {
      scheduleAttempt(now + RECOVERY_NANOS);
    }
    CheckHistory history =
        old.history.afterAttempt(old.outcome != null && old.outcome.passed() == passed);
    if (changed) {
      history = history.with(new CheckHistory.Change(now, state.up(), outcome.evidence()));
    }
    WeightReport report = report(outcome.report(), old.report);
    boolean answered = passed && !(checker.isAgent() && outcome.report().isEmpty());
    status =
        new Status(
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

  /**
   * Merges a new weight report with the previous one. An agent changes only the values that it
   * names, as in HAProxy, while an HTTP header replaces the whole report.
   */
  private WeightReport report(WeightReport reported, WeightReport earlier) {
    if (reported.isEmpty()) {
      return earlier;
    }
    return checker.isAgent() ? reported.after(earlier) : reported;
  }

  /**
   * Returns for how many more failures the server counts as refusing connections. A refusal
   * outlasts the configured number of retries, so that one lost packet does not end the connections
   * of a refusing server.
   */
  private long refusalLasts(CheckOutcome outcome, long before) {
    if (outcome.passed()) {
      return state.up() ? 0 : before;
    }
    return outcome.refused() ? checker.pace().retry() + 1L : Math.max(0, before - 1);
  }

  /**
   * Passes an event to the state machine and performs its actions. Returns whether the check went
   * up or down.
   */
  private boolean step(CheckerEvent event, long now) {
    CheckerState.Step step = state.on(checker, event, now);
    state = step.state();
    boolean changed = false;
    for (CheckerAction action : step.actions()) {
      switch (action) {
        case CheckerAction.Wake(long wake) -> {
          // A script's interval already counts from its start, so it needs no correction.
          boolean keepsSlot =
              event instanceof CheckerEvent.Passed && !(checker instanceof Checker.Misc);
          long at =
              keepsSlot
                  ? CheckDriftCorrection.next(dueNanos, state.startedNanos(), now, wake)
                  : wake;
          scheduleAttempt(at <= now ? at : at + Math.floorMod(-at, GRID_NANOS));
        }
        case CheckerAction.HealthChanged _ -> changed = true;
        case CheckerAction.Run(int url) -> {
          stage = Stage.QUEUED;
          driver.run(url);
        }
      }
    }
    return changed;
  }

  private void scheduleAttempt(long nanos) {
    dueNanos = nanos;
    expectResultBy(nanos + checker.timeout().toNanos());
    driver.setAttemptTimer(nanos);
  }

  private void onAttemptImpeded() {
    impeded = true;
    resultDueNanos = dueBeforeAttemptNanos;
  }

  private void expectResultBy(long nanos) {
    if (!impeded && nanos > resultDueNanos) {
      resultDueNanos = nanos;
    }
  }

  /** The timeout applies to each wait for the server, so a slow response can take several. */
  private long maxAttemptNanos() {
    return Math.max(4 * checker.timeout().toNanos(), checker.pace().delayLoop().toNanos());
  }

  /** Returns the time from which the result is overdue. May be called from any thread. */
  public long overdueNanos() {
    return resultDueNanos + OverdueCheck.TOLERANCE_NANOS;
  }

  /**
   * Starts an overdue check again, in case it has lost its timer or its attempt. An attempt that
   * waits for a disk is left alone, because a second one would hang beside it.
   */
  void restartIfOverdue() {
    long now = driver.nowNanos();
    boolean lost =
        isIdle()
            ? dueNanos < now
            : isTrying() && !usesDisk() && now - attemptStartNanos > maxAttemptNanos();
    if (lost && now >= overdueNanos() && !isProbeAttempt()) {
      impeded = true;
      stage = Stage.IDLE;
      driver.abort();
      scheduleAttempt(now);
    }
  }

  Checker checker() {
    return checker;
  }

  boolean usesDisk() {
    return checker instanceof Checker.Misc || checker instanceof Checker.FileValue;
  }

  boolean isQueued() {
    return stage == Stage.QUEUED;
  }

  /** See {@link AdvisoryCheckFilter#needsProof}. */
  boolean needsProofOfOpenPort() {
    return advisory != null && advisory.needsProof();
  }

  boolean isProbeAttempt() {
    return probe != null && probe.isExtra();
  }

  boolean isIdle() {
    return stage == Stage.IDLE;
  }

  boolean isTrying() {
    return stage != Stage.IDLE && stage != Stage.QUEUED;
  }

  long attemptStartNanos() {
    return attemptStartNanos;
  }

  int url() {
    return state.url();
  }

  ResponseTimeEstimator responseTime() {
    return responseTime;
  }

  boolean isDown() {
    return state.decided() && !state.up();
  }

  /**
   * Sets whether a recheck waits for this check. A recheck never waits for an agent, which may be
   * silent.
   */
  private void setRecheckPending(boolean pending) {
    if (recheckPending != pending && !checker.isAgent()) {
      recheckPending = pending;
      rechecks.add(pending ? 1 : -1);
    }
  }

  private void reportAll(boolean changed, boolean routine) {
    for (CheckId subscriber : subscribers) {
      CheckResult result = result(subscriber, status, changed);
      try {
        if (routine) {
          listener.routine(result);
        } else {
          listener.result(result);
        }
      } catch (RuntimeException | Error e) {
        // Continue, so that the other subscribers get the result and waiting checks are admitted.
        LOG.log(
            System.Logger.Level.ERROR,
            "the result of " + subscriber + " could not be processed",
            e);
      }
    }
  }

  /** Returns the number of attempts whose outcome has counted. */
  long runs() {
    return status.runs;
  }

  /** Returns the check's state for one subscriber. May be called from any thread. */
  CheckSnapshot snapshot(CheckId subscriber) {
    Status at = status;
    return new CheckSnapshot(
        result(subscriber, at, false),
        at.decidedNanos,
        at.runs,
        at.failed,
        isTrying(), // Read without synchronization, so it may be slightly stale.
        at.history,
        driver.nowNanos() >= overdueNanos());
  }

  private CheckResult result(CheckId subscriber, Status at, boolean changed) {
    CheckerState s = at.state;
    return new CheckResult(
        subscriber,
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

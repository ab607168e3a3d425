package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state machine that decides whether a health check is up or down, and when it runs
 * next. It follows keepalived's rules. {@link CheckScheduler} passes each event to {@link #on}, and
 * performs the returned actions.
 *
 * <p>A check may have several URLs or mail hosts. Each attempt tests one of them, and a
 * <em>complete pass</em> is a success of all of them in order.
 *
 * <pre>
 *   event   condition                      result
 *   Start   -                              Wake after the warmup
 *   Due     -                              Run the current URL
 *   Passed  it completes a pass            up; HealthChanged if new; Wake after delay_loop
 *   Passed  the URL that had failed        restart at the first URL; Wake after delay_loop
 *   Passed  a URL before the last          the next URL; Wake after delay_loop
 *   Passed  it completes a pass, but down
 *           and fewer than rise in a row   going up; Wake after delay_rising
 *   Failed  up or undecided, retries left  Wake after delay_before_retry
 *   Failed  up or undecided, none left     down; HealthChanged; Wake after delay_loop
 *   Failed  down                           Wake after delay_down, else delay_loop
 *   Failed  down, on a later URL of the    retries as when up; then this URL counts as the
 *           pass that would bring it up    failed one, and the pass starts over
 * </pre>
 *
 * <p>Until the first decision, a URL after the first gets no retries. With {@code fast_recovery},
 * there are no waits between the URLs of a pass before the first decision and during recovery. A
 * script's waits count from the start of its last run, and all others from the end of the last
 * attempt. After a failure, HTTP waits at least {@code delay_before_retry}.
 *
 * <p>There is one deviation from keepalived 2.4. With a single URL, the success that clears the
 * failed URL is already the complete pass, so the server is up after one success instead of two.
 *
 * @param up whether the server is up; before the first decision, the assumed state, which is down
 *     with {@code alpha}
 * @param decided whether the check has ever decided between up and down
 * @param failures the consecutive failures of the current URL that are still being retried
 * @param url the index of the next URL
 * @param urlFailed whether the current URL is the one that brought the check down
 * @param startedNanos when the last attempt started
 * @param dynamicWeight the weight that the script last requested, or null for the configured weight
 * @param passes the consecutive complete passes that have not yet brought the check up
 */
public record CheckerState(
    boolean up,
    boolean decided,
    int failures,
    int url,
    boolean urlFailed,
    long startedNanos,
    @Nullable Integer dynamicWeight,
    int passes) {

  /** Creates a state with no passes counted toward {@code rise}. */
  public CheckerState(
      boolean up,
      boolean decided,
      int failures,
      int url,
      boolean urlFailed,
      long startedNanos,
      @Nullable Integer dynamicWeight) {
    this(up, decided, failures, url, urlFailed, startedNanos, dynamicWeight, 0);
  }

  /** A new state, and the actions to take. */
  public record Step(CheckerState state, List<CheckerAction> actions) {
    public Step {
      actions = List.copyOf(actions);
    }
  }

  /** Returns the state of a check that has never run. */
  public static CheckerState initial(Checker checker) {
    return new CheckerState(
        !checker.pace().alpha(),
        /* decided= */ false,
        0,
        0,
        /* urlFailed= */ false,
        0,
        /* dynamicWeight= */ null);
  }

  /**
   * Returns the state in which a check continues after its definition has changed. It stays up or
   * down until the new definition decides. A check that is down is shown as going up, because the
   * definition that failed no longer runs.
   */
  public CheckerState restarted(Checker checker) {
    if (!decided) {
      return initial(checker);
    }
    boolean dynamic = checker.movesWeight();
    return new CheckerState(
        up, true, 0, 0, false, startedNanos, dynamic && up ? dynamicWeight : null);
  }

  /**
   * Returns whether the other state has the same phase and weight, so that listeners would see no
   * change.
   */
  boolean samePhase(CheckerState other) {
    return phase() == other.phase() && Objects.equals(dynamicWeight, other.dynamicWeight);
  }

  /** Returns the state as status reports show it. */
  public CheckPhase phase() {
    if (!decided) {
      return up && failures > 0 ? CheckPhase.GOING_DOWN : CheckPhase.UNCHECKED;
    }
    if (up) {
      return failures > 0 ? CheckPhase.GOING_DOWN : CheckPhase.UP;
    }
    return urlFailed ? CheckPhase.DOWN : CheckPhase.GOING_UP;
  }

  /** Returns the next state and the actions for an event. */
  public Step on(Checker checker, CheckerEvent event, long nowNanos) {
    return switch (event) {
      case CheckerEvent.Start start ->
          new Step(this, List.of(new CheckerAction.Wake(nowNanos + start.warmupNanos())));
      case CheckerEvent.Due() ->
          new Step(
              new CheckerState(
                  up, decided, failures, url, urlFailed, nowNanos, dynamicWeight, passes),
              List.of(new CheckerAction.Run(url)));
      case CheckerEvent.Passed passed -> passed(checker, passed.dynamicWeight(), nowNanos);
      case CheckerEvent.Failed() -> failed(checker, nowNanos);
    };
  }

  private Step passed(Checker checker, @Nullable Integer weight, long nowNanos) {
    int urls = stepCount(checker);
    boolean complete = urls == 1 || (!urlFailed && url == urls - 1);
    Checker.Rhythm rhythm = checker.pace().rhythm();
    if (complete && rhythm != null && !up && passes + 1 < rhythm.rise()) {
      var rising =
          new CheckerState(
              /* up= */ false,
              decided,
              0,
              0,
              /* urlFailed= */ false,
              startedNanos,
              /* dynamicWeight= */ null,
              passes + 1);
      Duration wait = rhythm.whileRising();
      return new Step(
          rising,
          List.of(
              rising.wakeAfter(
                  checker, wait == null ? checker.pace().delayLoop() : wait, nowNanos)));
    }
    CheckerState next;
    if (complete) {
      next =
          new CheckerState(
              /* up= */ true,
              /* decided= */ true,
              0,
              0,
              /* urlFailed= */ false,
              startedNanos,
              weight);
    } else {
      int nextUrl = urlFailed ? 0 : url + 1;
      next = new CheckerState(up, decided, 0, nextUrl, false, startedNanos, dynamicWeight, passes);
    }
    boolean skipDelay =
        checker instanceof Checker.Http http
            && http.fastRecovery()
            && !complete
            && (!next.decided || !next.up);
    var wake =
        skipDelay
            ? new CheckerAction.Wake(nowNanos)
            : next.wakeAfter(checker, checker.pace().delayLoop(), nowNanos);
    return complete && (!up || !decided)
        ? new Step(next, List.of(new CheckerAction.HealthChanged(true), wake))
        : new Step(next, List.of(wake));
  }

  private Step failed(Checker checker, long nowNanos) {
    Checker.Pace pace = checker.pace();
    if (decided && !up && urlFailed) {
      return new Step(this, List.of(wakeAfter(checker, downDelay(checker), nowNanos)));
    }
    // Two cases get no retries. Before the first decision, an earlier URL has already shown that
    // the server responds. A file would only yield the same number again.
    boolean noRetries = (!decided && url > 0) || checker instanceof Checker.FileValue;
    int tries = noRetries ? 0 : pace.retry();
    // A server that is still collecting the passes that 'rise' requires falls back to down at its
    // first failure.
    boolean rising = decided && !up && pace.rhythm() != null && pace.rhythm().rise() > 1;
    if (failures < tries && !rising) {
      var next =
          new CheckerState(up, decided, failures + 1, url, urlFailed, startedNanos, dynamicWeight);
      return new Step(next, List.of(wakeAfter(checker, pace.delayBeforeRetry(), nowNanos)));
    }
    var next =
        new CheckerState(
            /* up= */ false,
            /* decided= */ true,
            0,
            url,
            /* urlFailed= */ true,
            startedNanos,
            /* dynamicWeight= */ null);
    var wake = wakeAfter(checker, downDelay(checker), nowNanos);
    return up || !decided
        ? new Step(next, List.of(new CheckerAction.HealthChanged(false), wake))
        : new Step(next, List.of(wake));
  }

  /** Returns the number of URLs or mail hosts that one complete pass tests. */
  private static int stepCount(Checker checker) {
    return switch (checker) {
      case Checker.Http http -> Math.max(1, http.urls().size());
      case Checker.Smtp smtp -> smtp.hosts().size();
      case Checker.Tcp _, Checker.Misc _, Checker.Dns _, Checker.Udp _, Checker.Ping _ -> 1;
      case Checker.FileValue _, Checker.Greeting _, Checker.Agent _ -> 1;
    };
  }

  private static Duration downDelay(Checker checker) {
    Checker.Pace pace = checker.pace();
    Checker.Rhythm rhythm = pace.rhythm();
    if (rhythm != null && rhythm.whileDown() != null) {
      return rhythm.whileDown();
    }
    boolean longer = pace.delayBeforeRetry().compareTo(pace.delayLoop()) > 0;
    return checker instanceof Checker.Http && longer ? pace.delayBeforeRetry() : pace.delayLoop();
  }

  private CheckerAction.Wake wakeAfter(Checker checker, Duration delay, long nowNanos) {
    if (checker instanceof Checker.Misc) {
      long due = startedNanos + delay.toNanos();
      return new CheckerAction.Wake(due - nowNanos > 0 ? due : nowNanos);
    }
    return new CheckerAction.Wake(nowNanos + delay.toNanos());
  }
}

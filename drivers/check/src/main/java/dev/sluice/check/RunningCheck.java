package dev.sluice.check;

import dev.sluice.check.tls.TlsSession;
import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.loop.EventLoop;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A check in the loop: carries out the actions of its {@link CheckerState} and passes the results
 * back to it. It has one or several readers: the servers with exactly this check. Only the loop's
 * thread touches it, but for {@link #snapshot}.
 */
final class RunningCheck implements Gate.Waiter {
  private static final System.Logger LOG = System.getLogger(RunningCheck.class.getName());

  /** Tries begin on this grid, so that one turn of the loop begins several. */
  private static final long GRID_NANOS = 1_000_000;

  /** A check that is changed while its server is out begins within this time. */
  private static final long SOON_NANOS = 100_000_000;

  private final CheckResources tools;
  private final EventLoop loop;
  private final CheckDefinition definition;
  private final Checker checker;
  private final Gate.Target target;
  private final EventLoop.Timer timer;
  private final boolean changedWhileDown;
  private boolean changedMeanwhile;

  /** Counted among {@link CheckResources#doubts}. */
  private boolean doubtful;

  /** Whether the last try said nothing about the server, because this machine lacked something. */
  private boolean inconclusive;

  private @Nullable Runnable fileChanged;
  private List<CheckId> readers = List.of();
  private CheckerState state;

  /** The URL to ask when the gate opens; negative: not waiting. */
  private int nextUrl = -1;

  private boolean inside;
  private final TlsSession session;
  private @Nullable Attempt attempt;
  private long runs;
  private volatile Standing standing;

  /**
   * The state of a check that other threads may read.
   *
   * @param decidedNanos when the verdict was reached, or the check began
   */
  private record Standing(
      CheckerState state,
      @Nullable CheckOutcome outcome,
      long atNanos,
      long decidedNanos,
      long runs,
      long failed,
      CheckHistory history) {}

  /**
   * Creates a check that has not begun.
   *
   * @param target shared with the other checks that go there
   * @param before the check whose verdict it takes over until it has its own; null: none
   */
  RunningCheck(
      CheckResources tools,
      CheckDefinition definition,
      Gate.Target target,
      @Nullable RunningCheck before) {
    this.tools = tools;
    this.loop = tools.loop();
    this.definition = definition;
    this.checker = definition.checker();
    this.target = target;
    this.timer = loop.timer(this::due);
    this.session = overTls(checker) ? new TlsSession() : TlsSession.NONE;
    long now = loop.nowNanos();
    if (before == null) {
      state = CheckerState.initial(checker);
      standing = new Standing(state, null, now, now, 0, 0, CheckHistory.EMPTY);
    } else {
      Standing old = before.standing;
      state = before.state.restarted(checker);
      standing = new Standing(state, old.outcome, now, old.decidedNanos, 0, 0, old.history);
    }
    changedWhileDown = before != null && state.decided() && !state.up();
    doubt(before != null && before.doubtful && changedWhileDown);
  }

  void start() {
    long warmup = checker.pace().warmup().toNanos();
    if (checker instanceof Checker.FileValue file) {
      warmup = 0; // nobody is spared by waiting
      Runnable changed = this::tryAgain;
      fileChanged = changed;
      watch(file, changed);
    }
    if (changedWhileDown) {
      warmup = Math.min(warmup, SOON_NANOS);
    }
    on(new CheckerEvent.Start(warmup <= 0 ? 0 : ThreadLocalRandom.current().nextLong(warmup + 1)));
  }

  private void watch(Checker.FileValue file, Runnable changed) {
    try {
      tools.files().add(path(file), changed);
    } catch (InvalidPathException e) {
      fileChanged = null; // its tries say so
    }
  }

  private static Path path(Checker.FileValue file) {
    return Path.of(file.file()).toAbsolutePath().normalize();
  }

  /** Tries at once; a try that is under way may have begun too early, so another follows. */
  private void tryAgain() {
    if (attempt == null && nextUrl < 0) {
      timer.at(loop.nowNanos());
    } else {
      changedMeanwhile = true;
    }
  }

  /**
   * Tries at once if the server counts as down. A try that is under way gives way to the new one:
   * what it sent may be lost. Where it is a script, or the server's first failure, it goes on, and
   * another one follows.
   */
  void tryDownAgain(boolean doubted) {
    Recheck step = state.recheck(checker, attempt != null || nextUrl >= 0);
    if (step != Recheck.NONE) {
      doubt(doubted || doubtful);
      if (step == Recheck.RESTART && attempt != null) {
        cancelAttempt();
        leave();
      }
      tryAgain();
    }
  }

  /** Tries at once, whatever the verdict, which is in doubt until then. */
  void tryDoubted() {
    doubt(true);
    tryAgain();
  }

  private void doubt(boolean now) {
    if (doubtful != now) {
      doubtful = now;
      tools.doubts().add(now ? 1 : -1);
    }
  }

  /** Sets the servers that have this check. */
  void readers(List<CheckId> of) {
    readers = of;
  }

  CheckDefinition definition() {
    return definition;
  }

  Checker checker() {
    return checker;
  }

  /** The state for one of its readers; from any thread. */
  CheckSnapshot snapshot(CheckId reader) {
    Standing at = standing;
    return new CheckSnapshot(
        result(reader, at, false),
        at.decidedNanos,
        at.runs,
        at.failed,
        attempt != null, // a moment old, at worst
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
        at.atNanos);
  }

  void cancel() {
    if (checker instanceof Checker.FileValue file && fileChanged != null) {
      tools.files().remove(path(file), fileChanged);
    }
    timer.cancel();
    doubt(false);
    if (nextUrl >= 0) {
      nextUrl = -1;
      tools.gate().gone(this);
    }
    cancelAttempt();
    session.end();
    leave();
  }

  private void cancelAttempt() {
    Attempt running = attempt;
    if (running != null) {
      attempt = null;
      running.cancel();
    }
  }

  /** Reports the state to one reader, without a try. */
  void tell(CheckId reader) {
    tools.listener().result(result(reader, standing, false));
  }

  private void due() {
    on(new CheckerEvent.Due());
  }

  private void on(CheckerEvent event) {
    CheckerState before = state;
    long now = loop.nowNanos();
    CheckerState.Step step = state.on(checker, event, now);
    state = step.state();
    Standing old = standing;
    boolean changed = false;
    long decided = old.decidedNanos;
    CheckHistory history = old.history;
    int run = -1;
    for (CheckerAction action : step.actions()) {
      switch (action) {
        case CheckerAction.Wake(long wake) -> {
          // A script's waits count from its start as it is.
          boolean keepsPlace =
              event instanceof CheckerEvent.Passed && !(checker instanceof Checker.Misc);
          long at =
              keepsPlace
                  ? Cadence.next(timer.deadlineNanos(), state.startedNanos(), now, wake)
                  : wake;
          timer.at(at <= now ? at : at + Math.floorMod(-at, GRID_NANOS));
        }
        case CheckerAction.Verdict verdict -> {
          changed = true;
          decided = now;
          String why = old.outcome == null ? "" : old.outcome.evidence();
          history = history.with(new CheckHistory.Change(now, verdict.up(), why));
        }
        case CheckerAction.Run(int url) -> run = url;
      }
    }
    if (run >= 0) {
      nextUrl = run;
      tools.gate().enter(this);
      return;
    }
    standing = new Standing(state, old.outcome, now, decided, old.runs, old.failed, history);
    // Last, because the timer must survive a listener that throws.
    if (event instanceof CheckerEvent.Passed || event instanceof CheckerEvent.Failed) {
      boolean routine =
          !changed
              && event instanceof CheckerEvent.Passed
              && before.samePhase(state)
              && old.runs > 1;
      tellAll(changed, routine);
    }
  }

  private void tellAll(boolean changed, boolean routine) {
    for (CheckId reader : readers) {
      CheckResult result = result(reader, standing, changed);
      try {
        if (routine) {
          tools.listener().routine(result);
        } else {
          tools.listener().result(result);
        }
      } catch (RuntimeException | Error e) {
        // The other readers still get the result, and the next check may pass the gate.
        LOG.log(System.Logger.Level.ERROR, "the result of " + reader + " was not taken in", e);
      }
    }
  }

  @Override
  public boolean waiting() {
    return nextUrl >= 0;
  }

  @Override
  public Gate.Target target() {
    return target;
  }

  @Override
  public Gate.@Nullable Target kind() {
    if (checker instanceof Checker.Misc) {
      return tools.gate().scripts;
    }
    return overTls(checker) ? tools.gate().handshakes : null;
  }

  private static boolean overTls(Checker checker) {
    return (checker instanceof Checker.Http http && http.tls() != null)
        || (checker instanceof Checker.Greeting greeting && greeting.tls());
  }

  @Override
  public void admitted() {
    int url = nextUrl;
    nextUrl = -1;
    inside = true;
    tools.began(System.nanoTime() - timer.deadlineNanos());
    Attempt next;
    try {
      next = AttemptFactory.of(tools, definition, session, url, (int) runs);
    } catch (RuntimeException | Error e) {
      ended(Attempt.End.broken(e, 0));
      return;
    }
    attempt = next;
    next.start(this::ended);
  }

  private void leave() {
    if (inside) {
      inside = false;
      tools.gate().leave(this);
    }
  }

  private void ended(Attempt.End end) {
    attempt = null;
    if (end instanceof Attempt.End.Exhausted(String reason)) {
      nextUrl = state.url();
      inside = false;
      tools.gate().exhausted(this, reason);
      return;
    }
    try {
      judge(end);
      if (changedMeanwhile) {
        changedMeanwhile = false;
        timer.at(loop.nowNanos());
      } else {
        doubt(false);
      }
    } finally {
      leave();
      tools.doubts().settle();
    }
  }

  private void judge(Attempt.End end) {
    switch (end) {
      case Attempt.End.Judged(CheckOutcome result) -> {
        inconclusive = false;
        runs++;
        Standing old = standing;
        boolean same = old.outcome != null && old.outcome.passed() == result.passed();
        standing =
            new Standing(
                old.state,
                result,
                old.atNanos,
                old.decidedNanos,
                runs,
                result.passed() ? old.failed : old.failed + 1,
                old.history.tried(same));
        if (!result.passed()) {
          session.forget();
        }
        for (CheckId reader : readers) {
          tools.durations().add(reader.service(), result.totalNanos());
        }
        on(
            result.passed()
                ? new CheckerEvent.Passed(result.dynamicWeight())
                : new CheckerEvent.Failed());
      }
      case Attempt.End.Inconclusive(String reason) -> {
        if (!inconclusive) {
          inconclusive = true; // ten thousand checks must not say so every second
          LOG.log(
              System.Logger.Level.WARNING,
              "cannot run {0} for {1}; keeping the last result: {2}",
              checker.getClass().getSimpleName(),
              readers,
              reason);
        }
        timer.at(
            loop.nowNanos() + Math.max(1_000_000, checker.pace().delayBeforeRetry().toNanos()));
      }
      case Attempt.End.Exhausted(String reason) ->
          throw new IllegalStateException("queued for a file descriptor: " + reason);
    }
  }
}

package dev.sluice.sim.cluster;

import dev.sluice.check.CheckId;
import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckPhase;
import dev.sluice.check.CheckResult;
import dev.sluice.check.CheckTarget;
import dev.sluice.check.CheckerAction;
import dev.sluice.check.CheckerEvent;
import dev.sluice.check.CheckerState;
import dev.sluice.check.Recheck;
import dev.sluice.config.model.check.Checker;
import dev.sluice.director.port.Input;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs the real {@link CheckerState}s. A try passes if the server answers, or else times out. */
final class CheckThread {
  /** A check that is changed while its server is down begins within this time. */
  private static final long SOON_NANOS = 100 * Scheduler.MILLI;

  private static final CheckOutcome PASSED = new CheckOutcome(true, null, "answers", -1, -1, 0);
  private static final CheckOutcome FAILED = new CheckOutcome(false, null, "timed out", -1, -1, 0);
  private static final CheckerEvent DUE = new CheckerEvent.Due();

  final SimulatedThread thread;
  private final Daemon daemon;
  private final Machine machine;
  private final List<Long> rechecks = new ArrayList<>();
  private Map<CheckId, Check> checks = Map.of();

  CheckThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), this::endRechecks);
  }

  void apply(List<CheckTarget> targets) {
    thread.post(() -> {
      Map<CheckId, Check> next = new LinkedHashMap<>();
      for (CheckTarget target : targets) {
        Check before = checks.get(target.id());
        boolean same = before != null && before.checker.equals(target.checker());
        next.put(target.id(), same ? before : new Check(target, before));
      }
      checks.forEach((id, check) -> check.ended = next.get(id) != check);
      checks = next;
    });
  }

  void retry() {
    thread.post(() -> checks.values().forEach(check -> check.tryAgain(false)));
  }

  void recheck(long number, Set<CheckId> resumed) {
    thread.post(() -> {
      checks.values().forEach(check -> check.tryAgain(true));
      checks.values().stream().filter(c -> resumed.contains(c.id)).forEach(Check::tryDoubted);
      rechecks.add(number);
    });
  }

  private void endRechecks() {
    if (!rechecks.isEmpty() && checks.values().stream().noneMatch(check -> check.doubted)) {
      rechecks.forEach(number -> daemon.director.send(new Input.Rechecked(number)));
      rechecks.clear();
    }
  }

  private static long timeoutNanos(Checker checker) {
    Duration timeout =
        switch (checker) {
          case Checker.Tcp tcp -> tcp.connection().timeout();
          case Checker.Http http -> http.connection().timeout();
          case Checker.Greeting greeting -> greeting.connection().timeout();
          case Checker.Smtp smtp -> smtp.hosts().getFirst().timeout();
          case Checker.Dns dns -> dns.connection().timeout();
          case Checker.Udp udp -> udp.connection().timeout();
          case Checker.Ping ping -> ping.connection().timeout();
          case Checker.Misc misc -> misc.timeout();
          case Checker.FileValue _ -> Duration.ZERO;
        };
    return Math.max(Scheduler.MILLI, timeout.toNanos());
  }

  private final class Check {
    private final CheckId id;
    private final Checker checker;
    private final Scheduler.Timer timer = thread.timer(this::onTimer);
    private CheckerState state;

    /** The result of the try that is under way; null: there is none. */
    private @Nullable CheckOutcome attempt;

    private long due;
    private boolean again;
    private boolean doubted;
    private boolean ended;

    Check(CheckTarget target, @Nullable Check before) {
      id = target.id();
      checker = target.checker();
      state = before == null ? CheckerState.initial(checker) : before.state.restarted(checker);
      long warmup = checker instanceof Checker.FileValue ? 0 : checker.pace().warmup().toNanos();
      if (before != null && state.decided() && !state.up()) {
        warmup = Math.min(warmup, SOON_NANOS);
        doubted = before.doubted;
      }
      on(new CheckerEvent.Start(machine.random.nextLong(warmup + 1)));
      report(false, null);
    }

    void tryAgain(boolean doubts) {
      Recheck step = state.recheck(checker, attempt != null);
      doubted |= doubts && step != Recheck.NONE;
      again |= step == Recheck.AFTERWARDS;
      if (step == Recheck.NOW || step == Recheck.RESTART) {
        attempt = null;
        wakeAt(machine.cluster.now());
      }
    }

    void tryDoubted() {
      doubted = true;
      if (attempt == null) {
        wakeAt(machine.cluster.now());
      }
    }

    private void wakeAt(long trueNanos) {
      due = trueNanos;
      timer.set(trueNanos);
    }

    private void onTimer() {
      if (ended || machine.cluster.now() < due) {
        return;
      }
      CheckOutcome outcome = attempt;
      if (outcome == null) {
        on(DUE);
        return;
      }
      attempt = null;
      CheckPhase before = state.phase();
      boolean changed =
          on(outcome.passed() ? new CheckerEvent.Passed(null) : new CheckerEvent.Failed());
      if (changed || !outcome.passed() || state.phase() != before) {
        report(changed, outcome);
      }
      if (again) {
        again = false;
        wakeAt(machine.cluster.now());
      } else {
        doubted = false;
      }
    }

    /** Returns whether there is a new verdict. */
    private boolean on(CheckerEvent event) {
      CheckerState.Step step = state.on(checker, event, machine.clock.nanos());
      state = step.state();
      boolean verdict = false;
      for (CheckerAction action : step.actions()) {
        switch (action) {
          case CheckerAction.Wake(long nanos) -> wakeAt(machine.clock.when(nanos));
          case CheckerAction.Run _ -> begin();
          case CheckerAction.Verdict _ -> verdict = true;
        }
      }
      return verdict;
    }

    private void begin() {
      Cluster cluster = machine.cluster;
      boolean passes =
          checker instanceof Checker.FileValue || cluster.answers(machine, id.address());
      attempt = passes ? PASSED : FAILED;
      wakeAt(cluster.now() + (passes ? cluster.answerNanos(id.address()) : timeoutNanos(checker)));
    }

    private void report(boolean changed, @Nullable CheckOutcome outcome) {
      daemon.director.send(
          new Input.Checked(
              new CheckResult(
                  id,
                  checker,
                  state.phase(),
                  state.decided(),
                  state.up(),
                  changed,
                  null,
                  state.failures(),
                  outcome,
                  machine.clock.nanos())));
    }
  }
}

package dev.sluice.sim.cluster;

import dev.sluice.check.CheckAssignment;
import dev.sluice.check.CheckCycle;
import dev.sluice.check.CheckDefinition;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckListener;
import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckResult;
import dev.sluice.check.CheckTarget;
import dev.sluice.check.Doubts;
import dev.sluice.check.ProbeReport;
import dev.sluice.config.model.check.Checker;
import dev.sluice.director.port.Input;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real {@link CheckCycle}s. A try passes if the server answers, or else is refused or
 * times out.
 */
final class CheckThread implements CheckListener {

  private static final CheckOutcome PASSED = new CheckOutcome(true, null, "answers", -1, -1, 0);
  private static final CheckOutcome REFUSED =
      new CheckOutcome(false, null, "connection refused", -1, -1, 0, CheckOutcome.Failure.REFUSED);

  final SimulatedThread thread;
  private final Daemon daemon;
  private final Machine machine;
  private final Doubts doubts = new Doubts();
  private CheckAssignment<Check> assigned = CheckAssignment.none();

  /** In the order of their start, which a seed repeats. */
  private final Set<Check> checks = new LinkedHashSet<>();

  CheckThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), doubts::settle);
  }

  void apply(List<CheckTarget> targets) {
    thread.post(() -> {
      CheckAssignment.Change<Check> change =
          assigned.next(CheckAssignment.byService(targets, Map.of()), Check::new);
      assigned = change.next();
      for (Check check : change.ended()) {
        check.cycle.stop();
        checks.remove(check);
      }
      checks.addAll(change.fresh());
      change.readers().forEach((check, ids) -> check.cycle.readers(ids));
      change.fresh().forEach(check -> check.cycle.start(machine.random));
      change.reported().forEach(reader -> reader.check().cycle.report(reader.id()));
    });
  }

  void retry() {
    thread.post(() -> checks.forEach(check -> check.cycle.retry()));
  }

  void recheck(long number, Set<CheckId> ids) {
    thread.post(() -> {
      checks.stream()
          .filter(Set.copyOf(assigned.readBy(ids))::contains)
          .forEach(check -> check.cycle.verify());
      if (number > 0) {
        checks.forEach(check -> check.cycle.onReturn());
        doubts.whenSettled(List.of(() -> daemon.director.send(new Input.Rechecked(number))));
      }
    });
  }

  void each(Set<CheckId> ids, Consumer<CheckCycle> action) {
    thread.post(() ->
        checks.stream()
            .filter(Set.copyOf(assigned.readBy(ids))::contains)
            .forEach(check -> action.accept(check.cycle)));
  }

  @Override
  public void probed(ProbeReport report) {
    daemon.director.send(new Input.Probed(report));
  }

  @Override
  public void result(CheckResult result) {
    daemon.director.send(new Input.Checked(result));
  }

  @Override
  public void routine(CheckResult result) {
    // As in the daemon, the director does not get these.
  }

  private static long timeoutNanos(Checker checker) {
    return Math.max(Scheduler.MILLI, checker.timeout().toNanos());
  }

  private final class Check implements CheckCycle.Driver {
    private final Checker checker;
    private final CheckCycle cycle;
    private final Scheduler.Timer timer = thread.timer(this::onTimer);

    /** The result of the try that is under way; null: there is none. */
    private @Nullable CheckOutcome attempt;

    private boolean connected;
    private long endsAt = Scheduler.NEVER;
    private long dueAt = Scheduler.NEVER;
    private long alarmAt = Scheduler.NEVER;

    Check(CheckDefinition definition, @Nullable Check before) {
      checker = definition.checker();
      cycle =
          new CheckCycle(
              checker, before == null ? null : before.cycle, this, CheckThread.this, doubts);
    }

    @Override
    public long nowNanos() {
      return machine.clock.nanos();
    }

    @Override
    public void wakeAt(long nanos) {
      dueAt = Math.max(machine.cluster.now(), machine.clock.when(nanos));
      setTimer();
    }

    @Override
    public void alarmAt(long nanos) {
      alarmAt = Math.max(machine.cluster.now() + 1, machine.clock.when(nanos));
      setTimer();
    }

    @Override
    public boolean isConnected() {
      return attempt != null && connected;
    }

    @Override
    public void run(int url) {
      cycle.onBegun();
      Cluster cluster = machine.cluster;
      InetAddress server = cycle.readers().getFirst().address();
      boolean passes = checker instanceof Checker.FileValue || cluster.answers(machine, server);
      connected = passes;
      if (passes) {
        endWith(PASSED, cluster.answerNanos(server));
      } else if (cluster.refuses(machine, server)) {
        endWith(REFUSED, cluster.physics.wireNanos());
      } else {
        long timeout = timeoutNanos(checker);
        endWith(new CheckOutcome(false, null, "timed out", -1, -1, timeout), timeout);
      }
    }

    private void endWith(CheckOutcome outcome, long nanos) {
      attempt = outcome;
      endsAt = machine.cluster.now() + nanos;
      setTimer();
    }

    @Override
    public void abort() {
      endsAt = Scheduler.NEVER;
      attempt = null;
    }

    private void setTimer() {
      timer.set(Math.min(endsAt, Math.min(dueAt, alarmAt)));
    }

    private void onTimer() {
      if (!checks.contains(this)) {
        return;
      }
      CheckOutcome outcome = attempt;
      long now = machine.cluster.now();
      if (outcome != null && endsAt <= now) {
        abort();
        cycle.onEnded(outcome);
      } else if (dueAt <= now) {
        dueAt = Scheduler.NEVER;
        cycle.onDue();
      } else if (alarmAt <= now) {
        alarmAt = Scheduler.NEVER;
        cycle.onAlarm();
      }
      setTimer();
    }
  }
}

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
import dev.sluice.config.model.check.Checker;
import dev.sluice.director.port.Input;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs the real {@link CheckCycle}s. A try passes if the server answers, or else times out. */
final class CheckThread implements CheckListener {

  private static final CheckOutcome PASSED = new CheckOutcome(true, null, "answers", -1, -1, 0);
  private static final CheckOutcome FAILED = new CheckOutcome(false, null, "timed out", -1, -1, 0);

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

  @Override
  public void result(CheckResult result) {
    daemon.director.send(new Input.Checked(result));
  }

  @Override
  public void routine(CheckResult result) {
    // As in the daemon, the director does not get these.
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

  private final class Check implements CheckCycle.Driver {
    private final Checker checker;
    private final CheckCycle cycle;
    private final Scheduler.Timer timer = thread.timer(this::onTimer);

    /** The result of the try that is under way; null: there is none. */
    private @Nullable CheckOutcome attempt;

    private long due;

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
      setTimer(Math.max(machine.cluster.now(), machine.clock.when(nanos)));
    }

    @Override
    public void run(int url) {
      cycle.onBegun();
      Cluster cluster = machine.cluster;
      InetAddress server = cycle.readers().getFirst().address();
      boolean passes = checker instanceof Checker.FileValue || cluster.answers(machine, server);
      attempt = passes ? PASSED : FAILED;
      setTimer(cluster.now() + (passes ? cluster.answerNanos(server) : timeoutNanos(checker)));
    }

    @Override
    public void abort() {
      attempt = null;
    }

    private void setTimer(long trueNanos) {
      due = trueNanos;
      timer.set(trueNanos);
    }

    private void onTimer() {
      if (!checks.contains(this) || machine.cluster.now() < due) {
        return;
      }
      CheckOutcome outcome = attempt;
      attempt = null;
      if (outcome == null) {
        cycle.onDue();
      } else {
        cycle.onEnded(outcome);
      }
    }
  }
}

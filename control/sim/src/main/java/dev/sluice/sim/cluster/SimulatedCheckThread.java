package dev.sluice.sim.cluster;

import dev.sluice.check.CheckAssignment;
import dev.sluice.check.CheckDefinition;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckListener;
import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckResult;
import dev.sluice.check.CheckScheduler;
import dev.sluice.check.CheckTarget;
import dev.sluice.check.ProbeReport;
import dev.sluice.check.RecheckTracker;
import dev.sluice.config.model.check.Checker;
import dev.sluice.director.port.DirectorInput;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a daemon's health check thread. It runs the real {@link CheckScheduler}s, which
 * schedule the attempts and retries, and passes their results to the director.
 *
 * <p>No protocol is spoken. An attempt passes if the simulated network says that the server
 * responds; otherwise it is refused or times out.
 */
final class SimulatedCheckThread implements CheckListener {

  /**
   * The outcome of a passed attempt. In all simulated outcomes, -1 means that the times to connect
   * and to the first byte were not measured.
   */
  private static final CheckOutcome PASSED = new CheckOutcome(true, null, "answers", -1, -1, 0);

  private static final CheckOutcome REFUSED =
      new CheckOutcome(false, null, "connection refused", -1, -1, 0, CheckOutcome.Failure.REFUSED);

  final SimulatedThread thread;
  private final SimulatedDaemon daemon;
  private final SimulatedHost host;

  /**
   * Counts the checks that are repeated because this host may have been cut off, and reports when
   * all have ended.
   */
  private final RecheckTracker recheckTracker = new RecheckTracker();

  /**
   * Maps the configured checks to the running ones. Identical checks share one running check, and
   * are called its readers.
   */
  private CheckAssignment<Check> assigned = CheckAssignment.none();

  /** The running checks, in the order in which they started, so that a run is reproducible. */
  private final Set<Check> checks = new LinkedHashSet<>();

  SimulatedCheckThread(SimulatedDaemon daemon, SimulatedHost host) {
    this.daemon = daemon;
    this.host = host;
    this.thread =
        new SimulatedThread(host.cluster, host.random.split(), recheckTracker::notifyIfDone);
  }

  /**
   * Replaces the set of checks: stops those that are no longer configured, and starts the new ones.
   */
  void apply(List<CheckTarget> targets) {
    thread.post(() -> {
      CheckAssignment.Change<Check> change =
          assigned.next(CheckAssignment.byService(targets, Map.of()), Check::new);
      assigned = change.next();
      for (Check check : change.ended()) {
        check.cycle.stop();
        checks.remove(check);
      }
      checks.addAll(change.started());
      change.subscribers().forEach((check, ids) -> check.cycle.subscribers(ids));
      change.started().forEach(check -> check.cycle.start(host.random));
      change.reported().forEach(reader -> reader.check().cycle.report(reader.id()));
    });
  }

  /** Stalls the thread. As in the real daemon, the director's thread finds the overdue results. */
  void stall(long nanos) {
    thread.stall(nanos);
    daemon.director.thread.post(this::reportOverdue);
  }

  private void reportOverdue() {
    var input =
        new DirectorInput.ChecksNotRunning(
            checks.stream()
                .filter(check -> host.clock.nanos() >= check.cycle.overdueNanos())
                .flatMap(check -> check.cycle.subscribers().stream())
                .map(CheckId::service)
                .collect(Collectors.toSet()),
            Set.of());
    daemon.director.deliver(input);
    if (thread.isStalled() || !input.pools().isEmpty()) {
      host.cluster.scheduler.after(
          DiscreteEventScheduler.SECOND, () -> daemon.director.thread.post(this::reportOverdue));
    }
  }

  void retry() {
    thread.post(() -> checks.forEach(check -> check.cycle.retry()));
  }

  /**
   * Runs the given checks at once. If {@code recheckId} is not 0, it also repeats all checks that
   * are down, and notifies the director when they have ended.
   */
  void recheck(long recheckId, Set<CheckId> ids) {
    thread.post(() -> {
      checks.stream()
          .filter(Set.copyOf(assigned.checksFor(ids))::contains)
          .forEach(check -> check.cycle.verify());
      if (recheckId > 0) {
        checks.forEach(check -> check.cycle.onRejoin());
        recheckTracker.whenDone(
            List.of(() -> daemon.director.send(new DirectorInput.Rechecked(recheckId))));
      }
    });
  }

  /** Applies an action to the running checks behind these IDs, on the simulated thread. */
  void forEachCheck(Set<CheckId> ids, Consumer<CheckScheduler> action) {
    thread.post(() ->
        checks.stream()
            .filter(Set.copyOf(assigned.checksFor(ids))::contains)
            .forEach(check -> action.accept(check.cycle)));
  }

  @Override
  public void probed(ProbeReport report) {
    daemon.director.send(new DirectorInput.Probed(report));
  }

  @Override
  public void result(CheckResult result) {
    daemon.director.send(new DirectorInput.Checked(result));
  }

  @Override
  public void routine(CheckResult result) {
    // As in the real daemon, passed attempts that change nothing are not reported to the director.
  }

  private static long timeoutNanos(Checker checker) {
    return Math.max(DiscreteEventScheduler.MILLI, checker.timeout().toNanos());
  }

  /**
   * One running check. It gives its {@link CheckScheduler} a clock and timers, and simulates the
   * attempts. A single timer serves the end of the attempt and both of the cycle's deadlines.
   */
  private final class Check implements CheckScheduler.Driver {
    private final Checker checker;
    private final CheckScheduler cycle;
    private final DiscreteEventScheduler.Timer timer = thread.timer(this::onTimer);

    /**
     * The outcome that the running attempt will have when it ends, or null if no attempt is
     * running.
     */
    private @Nullable CheckOutcome pendingOutcome;

    private boolean connected;
    private long attemptEndsAt = DiscreteEventScheduler.NEVER;

    /** The simulation time at which to call {@link CheckScheduler#onDue}. */
    private long dueAt = DiscreteEventScheduler.NEVER;

    /**
     * The simulation time of the cycle's second timer, which calls {@link
     * CheckScheduler#onProbeTimer}.
     */
    private long setProbeTimer = DiscreteEventScheduler.NEVER;

    Check(CheckDefinition definition, @Nullable Check before) {
      checker = definition.checker();
      cycle =
          new CheckScheduler(
              checker,
              before == null ? null : before.cycle,
              this,
              SimulatedCheckThread.this,
              recheckTracker);
    }

    @Override
    public long nowNanos() {
      return host.clock.nanos();
    }

    @Override
    public void setAttemptTimer(long nanos) {
      dueAt = Math.max(host.cluster.now(), host.clock.toSimulationTime(nanos));
      setTimer();
    }

    @Override
    public void setProbeTimer(long nanos) {
      setProbeTimer = Math.max(host.cluster.now() + 1, host.clock.toSimulationTime(nanos));
      setTimer();
    }

    @Override
    public boolean isConnected() {
      return pendingOutcome != null && connected;
    }

    /**
     * Starts an attempt, and decides its outcome and duration at once. The index of the URL is
     * ignored, because no protocol is spoken.
     */
    @Override
    public void run(int url) {
      cycle.onAttemptStarted();
      SimulatedCluster cluster = host.cluster;
      InetAddress server = cycle.subscribers().getFirst().address();
      boolean passes = checker instanceof Checker.FileValue || cluster.serverResponds(host, server);
      connected = passes;
      if (passes) {
        scheduleOutcome(PASSED, cluster.responseNanos(server));
      } else if (cluster.refuses(host, server)) {
        scheduleOutcome(REFUSED, cluster.physics.wireNanos());
      } else {
        long timeout = timeoutNanos(checker);
        scheduleOutcome(new CheckOutcome(false, null, "timed out", -1, -1, timeout), timeout);
      }
    }

    private void scheduleOutcome(CheckOutcome outcome, long nanos) {
      pendingOutcome = outcome;
      attemptEndsAt = host.cluster.now() + nanos;
      setTimer();
    }

    @Override
    public void abort() {
      attemptEndsAt = DiscreteEventScheduler.NEVER;
      pendingOutcome = null;
    }

    private void setTimer() {
      timer.set(Math.min(attemptEndsAt, Math.min(dueAt, setProbeTimer)));
    }

    private void onTimer() {
      if (!checks.contains(this)) {
        return;
      }
      CheckOutcome outcome = pendingOutcome;
      long now = host.cluster.now();
      if (outcome != null && attemptEndsAt <= now) {
        abort();
        cycle.onEnded(outcome);
      } else if (dueAt <= now) {
        dueAt = DiscreteEventScheduler.NEVER;
        cycle.onDue();
      } else if (setProbeTimer <= now) {
        setProbeTimer = DiscreteEventScheduler.NEVER;
        cycle.onProbeTimer();
      }
      setTimer();
    }
  }
}

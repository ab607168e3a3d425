package dev.sluice.check;

import dev.sluice.check.tls.LegacyTlsAlgorithms;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.ThreadScheduling;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs all health checks on one event loop thread named {@code check}, with non-blocking sockets,
 * TLS through {@code SSLEngine}, and scripts as child processes. The daemon has one engine for real
 * servers and another for tracked programs. Results go to a {@link CheckListener} on the engine's
 * thread; the public methods may be called from any thread.
 *
 * <p>{@link #apply} takes the complete desired set of checks, and the engine computes the
 * difference. An unchanged check keeps its state and timers, a changed one restarts but keeps its
 * up or down state, and a removed one ends at once. Checks with equal definitions run only once, as
 * one {@link RunningCheck}.
 */
public final class CheckEngine implements AutoCloseable {
  /**
   * The amount by which the thread's nice value is lowered. It gives the thread three times the CPU
   * share of the JVM's other threads.
   */
  static final int NICE_BOOST = 5;

  /**
   * The minimum duration of a loop iteration under load, so that the responses of one millisecond
   * are handled together.
   */
  private static final long MIN_ITERATION_NANOS = 1_000_000;

  private static final int BURST_ITERATIONS = 16;

  private final EventLoop loop = EventLoop.open("check");
  private final CheckResources resources;
  private final CheckLimits limits;
  private final OverdueCheckFinder overdueFinder = new OverdueCheckFinder();

  /** Whether a task that restarts the overdue checks is already queued on the loop. */
  private final AtomicBoolean restartScheduled = new AtomicBoolean();

  private final Thread thread;

  private volatile CheckAssignment<RunningCheck> checks = CheckAssignment.none();
  private Map<InetSocketAddress, AttemptLimiter.Limit> targets = Map.of();
  private volatile Applied applied = new Applied(0, 0, 0, 0);

  /** Whether a task that retries all down checks is already queued on the loop. */
  private final AtomicBoolean retryScheduled = new AtomicBoolean();

  /** The callbacks of {@link #recheck} calls that the loop has not processed yet. */
  private final Queue<Runnable> rechecks = new ConcurrentLinkedQueue<>();

  /** The last argument of {@link #apply}. */
  private Map<VirtualServer.Key, List<CheckTarget>> latest = Map.of();

  private CheckEngine(CheckLimits limits, CheckListener listener) {
    this.limits = limits;
    loop.rateLimit(BURST_ITERATIONS, MIN_ITERATION_NANOS);
    this.resources = new CheckResources(loop, limits, listener);
    this.thread = Thread.ofPlatform().name("check").daemon(true).unstarted(this::run);
  }

  private void run() {
    // With ten thousand servers, the garbage collector and the JIT compiler sometimes compete for
    // this CPU for 100 ms. Half of the CPU is not enough for the checks due in that time.
    boolean _ = ThreadScheduling.lowerNiceBy(NICE_BOOST);
    loop.runSupervised();
  }

  /**
   * Starts an engine without checks. Its sockets are created in the network namespace of the
   * calling thread.
   *
   * @param listener receives the result of every attempt, on the engine's thread
   */
  public static CheckEngine start(CheckListener listener) {
    return start(CheckLimits.ofProcess(), listener);
  }

  /** Starts an engine with the given concurrency limits. */
  public static CheckEngine start(CheckLimits limits, CheckListener listener) {
    var engine = new CheckEngine(limits, listener);
    engine.thread.start();
    return engine;
  }

  /**
   * The changes that {@link #apply} made.
   *
   * @param kept the number of checks that continue unchanged
   * @param started the number of new checks
   * @param ended the number of checks that no server uses any longer
   * @param reported the number of checkers of new or changed servers, whose state was reported
   */
  public record Applied(int kept, int started, int ended, int reported) {}

  /**
   * Replaces the set of checks; later calls win. Once the set is applied, the listener receives the
   * state of every new or changed check, with {@code changed} false.
   *
   * @throws IllegalArgumentException if an ID occurs twice
   */
  public synchronized void apply(List<CheckTarget> desired) {
    Map<VirtualServer.Key, List<CheckTarget>> targets = CheckAssignment.byService(desired, latest);
    if (List.copyOf(targets.values()).equals(List.copyOf(latest.values()))) {
      // The usual case after a reload: a hundred thousand checks need not be assigned again.
      loop.execute(() -> {
        invalidateCaches();
        applied = new Applied(checks.checks().size(), 0, 0, 0);
      });
      return;
    }

    latest = targets;
    loop.execute(() -> reconcile(targets));
  }

  /**
   * Retries the checks that are down or running, after this host was cut off from the network and
   * may have wrongly seen servers fail. Calls may overlap.
   *
   * @param done runs once on the engine's thread, when those checks have finished and the listener
   *     has their results; it runs without delay if there are none
   */
  public void recheck(Runnable done) {
    rechecks.add(done);
    retryDownChecks();
  }

  /**
   * Like {@link #recheck(Runnable)}, but also runs the given checks as {@link #verify} does, and
   * waits for them.
   */
  public void recheck(Set<CheckId> also, Runnable done) {
    if (also.isEmpty()) {
      recheck(done);
      return;
    }
    loop.execute(() -> {
      checks.checks().values().forEach(check -> check.cycle().onRejoin());
      checks.checksFor(also).forEach(RunningCheck::verify);
      resources.rechecks().whenDone(List.of(done));
      resources.rechecks().notifyIfDone();
    });
  }

  /**
   * Runs these checks immediately, skipping any warmup, and reports their results even if nothing
   * changes.
   */
  public void verify(Set<CheckId> ids) {
    // Run on the loop, so that an earlier apply() has already created these checks.
    loop.execute(() -> checks.checksFor(ids).forEach(RunningCheck::verify));
  }

  /**
   * Requests a prompt report on whether the servers of these checks respond; see {@link
   * CheckScheduler#probe}.
   */
  public void probe(Set<CheckId> ids) {
    loop.execute(() -> checks.checksFor(ids).forEach(check -> check.cycle().probe()));
  }

  /** Runs the next regular attempt of these checks now; see {@link CheckScheduler#expedite}. */
  public void expedite(Set<CheckId> ids) {
    loop.execute(() -> checks.checksFor(ids).forEach(check -> check.cycle().expedite()));
  }

  /**
   * Retries the checks that are down immediately, because a possible cause of their failure has
   * changed.
   */
  public void retryDownChecks() {
    // Coalesce the calls that arrive before the task runs: there may be a thousand VRRP instances
    // and a hundred thousand checks.
    if (!retryScheduled.getAndSet(true)) {
      loop.execute(() -> {
        // Clear the flag first, so that a later call schedules another round.
        retryScheduled.set(false);
        List<Runnable> callers = new ArrayList<>();
        for (Runnable done = rechecks.poll(); done != null; done = rechecks.poll()) {
          callers.add(done);
        }
        checks.checks().values().stream()
            .map(RunningCheck::cycle)
            .forEach(callers.isEmpty() ? CheckScheduler::retry : CheckScheduler::onRejoin);
        resources.rechecks().whenDone(callers);
        resources.rechecks().notifyIfDone();
      });
    }
  }

  /**
   * Returns the checks whose result is overdue, and starts them again where that is possible. It
   * does not wait for the engine's thread.
   */
  public synchronized List<OverdueCheck> overdue(long nowNanos) {
    boolean queueMoves =
        loop.lateNanos(nowNanos) < OverdueCheck.TOLERANCE_NANOS && resources.gate().running() > 0;
    List<OverdueCheck> found = overdueFinder.find(checks, queueMoves, nowNanos);
    if (!found.isEmpty() && !restartScheduled.getAndSet(true)) {
      loop.execute(() -> {
        restartScheduled.set(false);
        checks.checks().values().forEach(check -> check.cycle().restartIfOverdue());
      });
    }
    return found;
  }

  /** Returns the current state of every check. */
  public List<CheckSnapshot> snapshot() {
    return checks.services().keySet().stream().flatMap(s -> snapshot(s).stream()).toList();
  }

  /** Returns the current state of a service's checks. */
  public List<CheckSnapshot> snapshot(VirtualServer.Key service) {
    var of = checks.services().get(service);
    if (of == null) {
      return List.of();
    }
    var snapshots = new ArrayList<CheckSnapshot>(of.size());
    for (var check : of) {
      snapshots.add(check.check().cycle().snapshot(check.id()));
    }
    return snapshots;
  }

  /** Returns the changes of the last completed {@link #apply}. */
  public Applied applied() {
    return applied;
  }

  /** Returns a histogram of attempt durations for each service. */
  public Map<VirtualServer.Key, DurationHistogram> durations() {
    return resources.durations().all();
  }

  /** Returns the engine's counters and current load, which may be slightly stale. */
  public CheckEngineLoad load() {
    long[] lateness = resources.startLatency().copy();
    AttemptLimiter gate = resources.gate();
    return new CheckEngineLoad(
        applied.kept() + applied.started(),
        gate.running(),
        gate.queued(),
        gate.peak(),
        limits.total(),
        Arrays.stream(lateness).sum(),
        gate.descriptorShortages(),
        resources.startLatency().sumNanos(),
        Arrays.stream(lateness).boxed().toList());
  }

  /** Ends all checks, kills running scripts, closes all sockets, and waits for the thread. */
  @Override
  public void close() {
    loop.execute(() -> {
      try {
        reconcile(Map.of());
        resources.close();
      } finally {
        loop.stop();
      }
    });
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    loop.close();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void reconcile(Map<VirtualServer.Key, List<CheckTarget>> desired) {
    var next = new HashMap<InetSocketAddress, AttemptLimiter.Limit>();
    CheckAssignment.Change<RunningCheck> change =
        checks.next(
            desired,
            (definition, before) ->
                new RunningCheck(resources, definition, target(definition, next), before));
    change
        .next()
        .checks()
        .forEach((definition, check) -> {
          InetSocketAddress to = definition.target();
          if (to != null) {
            next.putIfAbsent(to, check.target());
          }
        });
    change.ended().forEach(RunningCheck::cancel);
    change.subscribers().forEach((check, ids) -> check.cycle().subscribers(ids));
    checks = change.next();
    targets = next;
    resources.durations().keepOnly(checks.services().keySet());
    invalidateCaches();
    change.started().forEach(RunningCheck::start);
    change.reported().forEach(p -> p.check().cycle().report(p.id()));
    int fresh = change.started().size();
    applied =
        new Applied(
            checks.checks().size() - fresh, fresh, change.ended().size(), change.reported().size());
    resources.rechecks().notifyIfDone();
  }

  /**
   * Discards the cached routes, TLS contexts and expired shared results, because a reload may have
   * changed what they depend on.
   */
  private void invalidateCaches() {
    resources.scratch().path().clearCache();
    resources.tls().invalidate();
    resources.shared().removeExpired();
  }

  /**
   * Returns the concurrency limit for a definition's target address, which all checks of that
   * address share.
   */
  private AttemptLimiter.Limit target(
      CheckDefinition definition, Map<InetSocketAddress, AttemptLimiter.Limit> next) {
    InetSocketAddress to = definition.target();
    if (to == null) {
      return resources.gate().newTargetLimit();
    }
    AttemptLimiter.Limit known = targets.get(to);
    return next.computeIfAbsent(to, _ -> known != null ? known : resources.gate().newTargetLimit());
  }

  /**
   * Sets the TLS properties of the process. It must be called before anything in the process uses
   * TLS.
   */
  public static void prepareTls() {
    LegacyTlsAlgorithms.allow();
  }
}

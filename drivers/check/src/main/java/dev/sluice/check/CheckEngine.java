package dev.sluice.check;

import dev.sluice.check.tls.TlsAlgorithms;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.process.RealTime;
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
 * Runs all health checks in one thread with one event loop: timers, non-blocking sockets, TLS
 * driven by hand, scripts as child processes. Given the whole desired set, it computes its own
 * difference: an unchanged check keeps its state and its timers, a changed one starts over in its
 * old verdict, a dropped one ends at once. Checks with equal definitions are one check with several
 * readers.
 */
public final class CheckEngine implements AutoCloseable {
  /** Nice steps that give three times the processor share of the JVM's other threads. */
  static final int AHEAD = 5;

  /** With very many answers the loop handles those of a millisecond together. */
  private static final long TURN_NANOS = 1_000_000;

  private static final int TURNS_WITHOUT_REST = 16;

  private final EventLoop loop = EventLoop.open("check");
  private final CheckResources tools;
  private final CheckLimits limits;
  private final Thread thread;

  private volatile CheckAssignment<RunningCheck> checks = CheckAssignment.none();
  private Map<InetSocketAddress, Gate.Target> targets = Map.of();
  private volatile Applied applied = new Applied(0, 0, 0, 0);

  /** Whether a try of all checks that are down is scheduled. */
  private final AtomicBoolean triesAgain = new AtomicBoolean();

  /** Callers of {@link #recheck} that the loop has not taken yet. */
  private final Queue<Runnable> rechecks = new ConcurrentLinkedQueue<>();

  /** The last argument of {@link #apply}. */
  private Map<VirtualServer.Key, List<CheckTarget>> latest = Map.of();

  private CheckEngine(CheckLimits limits, CheckListener listener) {
    this.limits = limits;
    loop.pace(TURNS_WITHOUT_REST, TURN_NANOS);
    this.tools = new CheckResources(loop, limits, listener);
    this.thread = Thread.ofPlatform().name("check").daemon(true).unstarted(this::run);
  }

  private void run() {
    // At ten thousand servers the collector and the compiler want the same processor for a tenth of
    // a second now and then: half of it is not enough for the checks of that time.
    boolean _ = RealTime.ahead(AHEAD);
    loop.runSupervised();
  }

  /**
   * Starts an engine without checks. Its sockets are made in the network namespace of the calling
   * thread.
   *
   * @param listener gets the result of every try, in the engine's thread
   */
  public static CheckEngine start(CheckListener listener) {
    return start(CheckLimits.ofProcess(), listener);
  }

  /** Starts an engine with certain limits. */
  public static CheckEngine start(CheckLimits limits, CheckListener listener) {
    var engine = new CheckEngine(limits, listener);
    engine.thread.start();
    return engine;
  }

  /**
   * The changes that {@link #apply} made.
   *
   * @param kept checks that go on untouched
   * @param started new definitions
   * @param ended definitions that no server has any more
   * @param reported servers' checks that are new, or another check now
   */
  public record Applied(int kept, int started, int ended, int reported) {}

  /**
   * Runs exactly these checks; from any thread, later calls win. After it has been applied the
   * listener gets once the state of every check that is new or changed, with {@code changed} false.
   *
   * @throws IllegalArgumentException when an id occurs twice
   */
  public synchronized void apply(List<CheckTarget> desired) {
    Map<VirtualServer.Key, List<CheckTarget>> targets = CheckAssignment.byService(desired, latest);
    if (List.copyOf(targets.values()).equals(List.copyOf(latest.values()))) {
      // The usual case after a reload: a hundred thousand checks need not be assigned again.
      loop.execute(() -> {
        forget();
        applied = new Applied(checks.checks().size(), 0, 0, 0);
      });
      return;
    }

    latest = targets;
    loop.execute(() -> reconcile(targets));
  }

  /**
   * As {@link #tryDownAgain}, after this machine itself was cut off, so that the servers may be
   * alive. From any thread; calls may overlap.
   *
   * @param done runs once, in the engine's thread, when no doubted check is left and the listener
   *     has their results; without waiting if there is none
   */
  public void recheck(Runnable done) {
    rechecks.add(done);
    tryDownAgain();
  }

  /** The same, and also waits for a try of these checks, as {@link #verify} starts it. */
  public void recheck(Set<CheckId> also, Runnable done) {
    if (also.isEmpty()) {
      recheck(done);
      return;
    }
    loop.execute(() -> {
      checks.checks().values().forEach(check -> check.cycle().onReturn());
      checks.readBy(also).forEach(RunningCheck::verify);
      tools.doubts().whenSettled(List.of(done));
      tools.doubts().settle();
    });
  }

  /**
   * Runs these checks at once, without their warmup and whatever their verdicts, and reports their
   * results even if nothing changes. From any thread.
   */
  public void verify(Set<CheckId> ids) {
    // In the loop, so that it comes after the apply that has brought these checks.
    loop.execute(() -> checks.readBy(ids).forEach(RunningCheck::verify));
  }

  /** Calls {@link CheckCycle#probe} of these checks. From any thread. */
  public void probe(Set<CheckId> ids) {
    loop.execute(() -> checks.readBy(ids).forEach(check -> check.cycle().probe()));
  }

  /** Calls {@link CheckCycle#expedite} of these checks. From any thread. */
  public void expedite(Set<CheckId> ids) {
    loop.execute(() -> checks.readBy(ids).forEach(check -> check.cycle().expedite()));
  }

  /** Tries checks that are down at once, because a possible cause has changed. From any thread. */
  public void tryDownAgain() {
    // Once for all changes until then: there may be a thousand VRRP instances and a hundred
    // thousand checks.
    if (!triesAgain.getAndSet(true)) {
      loop.execute(() -> {
        // First, so that a change from now on is not lost with this round.
        triesAgain.set(false);
        List<Runnable> callers = new ArrayList<>();
        for (Runnable done = rechecks.poll(); done != null; done = rechecks.poll()) {
          callers.add(done);
        }
        checks.checks().values().stream()
            .map(RunningCheck::cycle)
            .forEach(callers.isEmpty() ? CheckCycle::retry : CheckCycle::onReturn);
        tools.doubts().whenSettled(callers);
        tools.doubts().settle();
      });
    }
  }

  /** The present state of every check; from any thread. */
  public List<CheckSnapshot> snapshot() {
    return checks.services().keySet().stream().flatMap(s -> snapshot(s).stream()).toList();
  }

  /** The present state of a service's checks; from any thread. */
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

  /** The changes of the last {@link #apply} that is complete; from any thread. */
  public Applied applied() {
    return applied;
  }

  /** The durations of each service's tries; from any thread. */
  public Map<VirtualServer.Key, DurationHistogram> durations() {
    return tools.durations().all();
  }

  /** Counters and present load; from any thread, a moment old. */
  public EngineLoad load() {
    long[] lateness = tools.lateness().copy();
    Gate gate = tools.gate();
    return new EngineLoad(
        applied.kept() + applied.started(),
        gate.inside(),
        gate.queued(),
        gate.peak(),
        limits.inAll(),
        Arrays.stream(lateness).sum(),
        gate.wants(),
        tools.lateness().sumNanos(),
        Arrays.stream(lateness).boxed().toList());
  }

  /** Ends all checks, kills running scripts, closes all sockets, and waits for the thread. */
  @Override
  public void close() {
    loop.execute(() -> {
      try {
        reconcile(Map.of());
        tools.files().close();
        tools.workers().close();
        tools.listeners().close();
        tools.scratch().path().close();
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
    var next = new HashMap<InetSocketAddress, Gate.Target>();
    CheckAssignment.Change<RunningCheck> change =
        checks.next(
            desired,
            (definition, before) ->
                new RunningCheck(tools, definition, target(definition, next), before));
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
    change.readers().forEach((check, ids) -> check.cycle().readers(ids));
    checks = change.next();
    targets = next;
    tools.durations().keepOnly(checks.services().keySet());
    forget();
    change.fresh().forEach(RunningCheck::start);
    change.reported().forEach(p -> p.check().cycle().report(p.id()));
    int fresh = change.fresh().size();
    applied =
        new Applied(
            checks.checks().size() - fresh, fresh, change.ended().size(), change.reported().size());
    tools.doubts().settle();
  }

  /** Reads the files that checks use again, because they may have changed. */
  private void forget() {
    tools.scratch().path().forget();
    tools.tls().forget();
    tools.shared().forget();
  }

  /** The limit for a definition's target, which all checks that go there share. */
  private Gate.Target target(CheckDefinition definition, Map<InetSocketAddress, Gate.Target> next) {
    InetSocketAddress to = definition.target();
    if (to == null) {
      return tools.gate().target();
    }
    Gate.Target known = targets.get(to);
    return next.computeIfAbsent(to, _ -> known != null ? known : tools.gate().target());
  }

  /** Sets the TLS properties of the process; to be called before anything in it uses TLS. */
  public static void prepareTls() {
    TlsAlgorithms.allow();
  }
}

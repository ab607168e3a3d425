package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.lvs.pool.PoolInput;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The checks and pools of a director with a simulated clock and simulated servers. The same seed
 * gives the same run.
 */
final class SimulatedDirector {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1000 * MILLI;

  /** A URL that no server has. */
  static final String WRONG = "/wrong";

  private record Event(long atNanos, long number, Runnable what) {}

  /** A check that runs. */
  private final class Check implements CheckScheduler.Driver {
    final CheckDefinition definition;
    final CheckScheduler cycle;

    /** Increased when a waiting timer or try is no longer valid. */
    int turn;

    Check(CheckDefinition definition, @Nullable Check before) {
      this.definition = definition;
      this.cycle =
          new CheckScheduler(
              definition.checker(),
              before == null ? null : before.cycle,
              this,
              SimulatedDirector.this::onResult,
              new RecheckTracker());
    }

    @Override
    public long nowNanos() {
      return now;
    }

    @Override
    public void setAttemptTimer(long nanos) {
      next(nanos, cycle::onDue);
    }

    @Override
    public void run(int url) {
      cycle.onAttemptStarted();
      // The server's answer is that of the moment in which the try ends.
      next(now + (1 + random.nextInt(300)) * MILLI, () -> cycle.onEnded(outcome(definition, url)));
    }

    @Override
    public void setProbeTimer(long nanos) {
      throw new AssertionError("nothing triggers these checks");
    }

    @Override
    public boolean isConnected() {
      return false;
    }

    @Override
    public void abort() {
      turn++;
    }

    private void next(long nanos, Runnable what) {
      int mine = ++turn;
      at(
          Math.max(now, nanos),
          () -> {
            if (turn == mine) {
              what.run();
            }
          });
    }
  }

  private final Random random;
  private final BiConsumer<VirtualServer.Key, PoolEvent> listener;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(
          Comparator.comparingLong(Event::atNanos).thenComparingLong(Event::number));
  private final Set<InetAddress> dead = new HashSet<>();
  private final Map<VirtualServer.Key, ServicePool> pools = new LinkedHashMap<>();
  private CheckAssignment<Check> checks = CheckAssignment.none();
  private long count;
  private long now;

  SimulatedDirector(long seed, BiConsumer<VirtualServer.Key, PoolEvent> listener) {
    this.random = new Random(seed);
    this.listener = listener;
    at(SECOND, this::tick);
  }

  /** Schedules an event. */
  void at(long nanos, Runnable what) {
    events.add(new Event(nanos, count++, what));
  }

  void runUntil(long nanos) {
    while (events.peek() != null && events.peek().atNanos() <= nanos) {
      Event next = events.remove();
      now = next.atNanos();
      next.what().run();
    }
    now = nanos;
  }

  /** A server dies or lives again. */
  void alive(InetAddress server, boolean alive) {
    boolean _ = alive ? dead.remove(server) : dead.add(server);
  }

  private void tick() {
    for (VirtualServer.Key key : List.copyOf(pools.keySet())) {
      step(key, new PoolInput.Tick());
    }
    at(now + SECOND, this::tick);
  }

  /** The start and every reload. */
  void apply(List<VirtualServer> services) {
    var wanted = new HashSet<VirtualServer.Key>();
    for (VirtualServer service : services) {
      wanted.add(service.key());
      boolean known = pools.containsKey(service.key());
      if (!known) {
        pools.put(service.key(), ServicePool.of(service, now));
      }
      step(
          service.key(),
          known
              ? new PoolInput.Reconfigured(service, false, true, Set.of(), false)
              : new PoolInput.Started(false));
    }
    for (VirtualServer.Key key : List.copyOf(pools.keySet())) {
      if (!wanted.contains(key)) {
        step(key, new PoolInput.Removed());
        pools.remove(key);
      }
    }
    CheckAssignment.Change<Check> change =
        checks.next(CheckAssignment.byService(targets(services), Map.of()), Check::new);
    checks = change.next();
    change.ended().forEach(Check::abort);
    change.subscribers().forEach((check, readers) -> check.cycle.subscribers(readers));
    change.started().forEach(check -> check.cycle.start(random));
    change.reported().forEach(place -> place.check().cycle.report(place.id()));
  }

  private static List<CheckTarget> targets(List<VirtualServer> services) {
    var targets = new ArrayList<CheckTarget>();
    for (VirtualServer service : services) {
      for (RealServer real : service.realServers()) {
        for (int i = 0; i < real.checkers().size(); i++) {
          var id = new CheckId(service.key(), real.address(), real.port(), i);
          targets.add(new CheckTarget(id, real.checkers().get(i)));
        }
      }
    }
    return targets;
  }

  private CheckOutcome outcome(CheckDefinition definition, int url) {
    boolean dynamic = definition.checker() instanceof Checker.Misc misc && misc.dynamic();
    return passes(definition, url)
        ? new CheckOutcome(true, dynamic ? 7 : null, "answered", 0, 0, 0)
        : CheckOutcome.failed("refused", 0);
  }

  private boolean passes(CheckDefinition definition, int url) {
    InetAddress server =
        switch (definition.checker()) {
          case Checker.Misc _ -> Objects.requireNonNull(definition.script()).server().getAddress();
          default -> Objects.requireNonNull(definition.target()).getAddress();
        };
    boolean found =
        !(definition.checker() instanceof Checker.Http http)
            || !http.urls().get(url).path().equals(WRONG);
    return found && !dead.contains(server);
  }

  private void onResult(CheckResult result) {
    CheckId id = result.id();
    step(
        id.service(),
        new PoolInput.CheckUpdate(
            new RealKey(id.address(), id.port()),
            id.index(),
            result.checker(),
            result.decided(),
            result.up(),
            result.isTransitioning(),
            result.dynamicWeight(),
            result.evidence(),
            result.decided() && !result.isTransitioning() ? Long.MAX_VALUE : Long.MIN_VALUE,
            Long.MIN_VALUE,
            false,
            result.report()));
  }

  private void step(VirtualServer.Key key, PoolInput input) {
    ServicePool pool = Objects.requireNonNull(pools.get(key));
    ServicePool.Step step = pool.on(input, now);
    pools.put(key, step.pool());
    step.events().forEach(event -> listener.accept(key, event));
  }

  /** The state that an operator and the plane see, without times. */
  Map<String, String> standing() {
    var all = new TreeMap<String, String>();
    for (ServicePool pool : pools.values()) {
      PoolStatus status = pool.status();
      all.put(
          pool.key().toString(),
          "%s, quorum %s, weight %d, sorry server %s"
              .formatted(
                  status.state(), status.quorumUp(), status.aliveWeight(), status.sorryActive()));
      var weights = new HashMap<RealKey, String>();
      pool.desiredService()
          .reals()
          .forEach(r ->
              weights.put(
                  r.key(), r.weight() + " " + (r.exclusion() != ServiceTable.Exclusion.NONE)));
      for (PoolStatus.Real real : status.reals()) {
        all.put(
            pool.key() + " " + real.key(),
            "%s, %s, %d of %d, in the plane: %s"
                .formatted(
                    real.state(),
                    real.evidence(),
                    real.weight(),
                    real.effectiveWeight(),
                    weights.get(real.key())));
      }
    }
    checks.services().values().stream()
        .flatMap(List::stream)
        .forEach(place ->
            all.put(
                place.id().toString(),
                place.check().cycle.snapshot(place.id()).last().phase().wireName()));
    return all;
  }
}

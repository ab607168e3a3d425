package dev.sluice.sim.invariant;

import dev.sluice.director.port.DirectorEffect;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Impairment;
import java.util.function.Predicate;

/**
 * Checks {@link Invariant#IMPAIRMENT}. It applies to scenarios whose only faults of directors are
 * impairments, because other faults give a master other reasons to stay or to go.
 */
final class ImpairmentInvariant extends AbstractChecker implements SimulationWatcher {
  /** The time for an attempt to step down, for one retry, and for the election. */
  private static final long HANDOVER_NANOS = 10 * SimulationTime.SECOND;

  /** A former master tries again after this time, which doubles with each failed try. */
  private static final long BACKOFF_NANOS = 60 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final MasterHistory masters;
  private final DeliveryInvariant delivery;
  private final boolean[] remembersRoute;
  private long stepDowns;

  ImpairmentInvariant(SimulatedWorld world, DeliveryInvariant delivery, RunCoverage coverage) {
    super(world);
    this.delivery = delivery;
    this.coverage = coverage;
    this.masters = new MasterHistory(world);
    this.remembersRoute = new boolean[world.hosts().size()];
    world.watch(masters);
  }

  static boolean isImpairment(Fault fault) {
    return fault.kind() == Kind.CHECKS_HANG || fault.kind() == Kind.ROUTE_REFUSED;
  }

  private boolean applies() {
    return layout.usesVrrp()
        && scenario.faults().stream().anyMatch(ImpairmentInvariant::isImpairment)
        && scenario.faults().stream()
            .allMatch(f ->
                isImpairment(f) || f.kind() == Kind.SERVER_DIES || f.kind() == Kind.ROUTE_CHANGED);
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (effect instanceof DirectorEffect.PublishSummary(DirectorSummary summary)) {
      remembersRoute[host.index()] =
          summary.routers().stream().anyMatch(r -> r.impairment() == Impairment.MISSING_OBJECT);
    }
    if (!(effect instanceof DirectorEffect.MoveInstances move)
        || move.move() != DirectorEffect.MoveInstances.Move.STEP_DOWN
        || !applies()
        || delivery.mayStepDown(host)) {
      return;
    }
    coverage.recordApplied(Invariant.IMPAIRMENT);
    long now = world.now();
    boolean stale =
        scenario.faults().stream()
            .anyMatch(f ->
                f.is(Kind.CHECKS_HANG, host.index())
                    && f.overlaps(now - HANDOVER_NANOS, now)
                    && Math.min(now, f.until()) - f.from() >= 10 * SimulationTime.SECOND);
    if (!stale
        && !scenario.any(now - HANDOVER_NANOS, now, f -> f.is(Kind.ROUTE_REFUSED, host.index()))) {
      throw new Violation(
          Invariant.IMPAIRMENT, host + " steps down before its checks are 10 s late");
    }
    if (stale
        && scenario.faults().stream().noneMatch(f -> f.kind() == Kind.ROUTE_REFUSED)
        && world.hosts().stream()
            .allMatch(any -> lasts(staleNanos(), f -> f.is(Kind.CHECKS_HANG, any.index())))) {
      throw new Violation(
          Invariant.IMPAIRMENT, host + " steps down, and the checks of its peers hang, too");
    }
    // Each fault may move each instance once, and once more when the master has tried again.
    if (++stepDowns
        > (long) scenario.faults().size()
            * layout.virtualAddresses().size()
            * (1 + now / BACKOFF_NANOS)) {
      throw new Violation(Invariant.IMPAIRMENT, "the directors hand the addresses back and forth");
    }
  }

  /** Requires that an impaired master has left its addresses to peers without a fault. */
  void audit() {
    if (!applies() || !layout.has(Option.CONNECTION_SYNC)) {
      return;
    }
    long now = world.now();
    long limit = staleNanos() + 7 * SimulationTime.SECOND + HANDOVER_NANOS;
    for (SimulatedHost host : world.hosts()) {
      if (remembersRoute[host.index()]
          && lasts(3 * SimulationTime.SECOND, f -> f.is(Kind.ROUTE_CHANGED, host.index()))) {
        throw new Violation(
            Invariant.IMPAIRMENT, host + " remembers the failure of a route that has changed");
      }
      boolean impaired =
          lasts(limit, f -> f.is(Kind.CHECKS_HANG, host.index()))
              || lasts(
                  5 * SimulationTime.SECOND + HANDOVER_NANOS,
                  f -> f.is(Kind.ROUTE_REFUSED, host.index()));
      if (impaired && !scenario.any(0, now, f -> isImpairment(f) && f.director() != host.index())) {
        coverage.recordApplied(Invariant.IMPAIRMENT);
        if (layout.virtualAddresses().stream()
            .anyMatch(vip -> masters.served(host, vip, now - HANDOVER_NANOS, now))) {
          throw new Violation(
              Invariant.IMPAIRMENT, host + " is impaired, and stays master beside a healthy peer");
        }
      }
    }
  }

  /** Returns for how long a director may stay backup after its kernel has refused a route. */
  long backoffNanos() {
    return scenario.faults().stream()
        .filter(fault -> fault.kind() == Kind.ROUTE_REFUSED)
        .mapToLong(fault -> Math.max(BACKOFF_NANOS, 2 * (fault.until() - fault.from())))
        .max()
        .orElse(0);
  }

  /** Returns the time after which a director must have noticed that its checks hang. */
  private long staleNanos() {
    return 2 * scenario.checksNanos() + 7 * SimulationTime.SECOND;
  }

  private boolean lasts(long nanos, Predicate<Fault> which) {
    return scenario.throughout(world.now() - nanos, world.now(), which);
  }
}

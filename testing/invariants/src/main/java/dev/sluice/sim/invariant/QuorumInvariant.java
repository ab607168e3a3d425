package dev.sluice.sim.invariant;

import dev.sluice.director.election.QuorumTracker;
import dev.sluice.director.handover.Handover;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Checks {@link Invariant#QUORUM}: with {@code track_quorum}, a master steps down only if it may
 * reach fewer servers than its peers, and does not take the VIP back too early or while it reaches
 * no server. {@link Invariant#RECOVERY} checks that a master without servers does step down. {@link
 * InvariantChecker} creates one instance per run, which is used only on the simulation's thread.
 */
final class QuorumInvariant extends AbstractChecker implements SimulationWatcher {
  /** Longer than any check, round of checks and report take together. */
  private static final long MEMORY = 20 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final DeliveryInvariant delivery;

  /** When each daemon last stepped down because it had lost its quorum. */
  private final Map<Integer, Long> steppedDownAt = new HashMap<>();

  QuorumInvariant(SimulatedWorld world, RunCoverage coverage, DeliveryInvariant delivery) {
    super(world);
    this.delivery = delivery;
    this.coverage = coverage;
  }

  @Override
  public void input(SimulatedHost host, DirectorInput input) {
    if (input instanceof DirectorInput.Restored) {
      steppedDownAt.remove(host.index());
    }
  }

  @Override
  public void effect(SimulatedHost host, DirectorEffect effect) {
    if (!(effect instanceof DirectorEffect.MoveInstances it)
        || it.move() != DirectorEffect.MoveInstances.Move.STEP_DOWN
        || delivery.mayStepDown(host)
        || lately(fault ->
            fault.director() == host.index()
                && (breaksPlane(fault) || ImpairmentInvariant.isImpairment(fault)))
        || wonSplitWithOlderFile(host)
        || hasMissedRollout(host)) {
      return;
    }
    coverage.recordReached(RunCoverage.CoveragePoint.GAVE_WAY_FOR_QUORUM);
    coverage.recordApplied(Invariant.QUORUM);
    steppedDownAt.put(host.index(), world.now());
    if (!layout.has(ClusterLayout.Option.TRACK_QUORUM)
        || !lately(fault -> stalls(fault) || seesLess(fault, host))) {
      throw new Violation(Invariant.QUORUM, host + " gives way, and sees what its peers see");
    }
  }

  /** Checks a director that takes a VIP from a live master. */
  void onPreemption(SimulatedHost host, SimulatedHost master) {
    if (!layout.has(ClusterLayout.Option.TRACK_QUORUM) || lately(QuorumInvariant::stalls)) {
      return;
    }
    long now = world.now();
    coverage.recordApplied(Invariant.QUORUM);
    Long left = steppedDownAt.get(host.index());
    if (left != null && now - left < QuorumTracker.RECOVERY_HOLD_NANOS - scenario.checksNanos()) {
      throw new Violation(
          Invariant.QUORUM,
          host + " preempts, although it gave way at " + SimulationTime.text(left));
    }
    boolean blind =
        scenario.throughout(
            scenario.uncheckedSince(host.index(), now) - SimulationTime.SECOND,
            now,
            fault -> fault.is(Kind.BLIND, host.index()) && fault.detail() == Fault.ALL_SERVERS);
    Predicate<Fault> doubt =
        fault ->
            fault.kind() == Kind.SERVER_DIES
                || seesLess(fault, master)
                || (fault.kind().restarts() && fault.director() == master.index());
    if (blind
        && now > scenario.checksNanos() + FaultScenario.STARTUP_WINDOW_NANOS
        && !lately(doubt)) {
      throw new Violation(
          Invariant.QUORUM, host + " preempts " + master + ", and reaches none of its servers");
    }
  }

  /** It may have caught up while it prepared to give way. */
  private boolean hasMissedRollout(SimulatedHost host) {
    return scenario.any(
        world.now() - Handover.PEER_TIMEOUT_NANOS,
        world.now(),
        fault -> fault.is(Kind.LEFT_OUT, host.index()));
  }

  private boolean wonSplitWithOlderFile(SimulatedHost host) {
    int director = host.index();
    return !scenario.throughout(
            world.now() - MEMORY, world.now(), fault -> fault.is(Kind.SERVICE_ADDED, director))
        && lately(added ->
            added.kind() == Kind.SERVICE_ADDED
                && added.director() != director
                && lately(
                    fault -> ConnectivityOracle.separates(fault, director, added.director())));
  }

  private boolean lately(Predicate<Fault> which) {
    return scenario.any(world.now() - MEMORY, world.now(), which);
  }

  private static boolean seesLess(Fault fault, SimulatedHost host) {
    return fault.director() == host.index()
        && (fault.kind() == Kind.BLIND
            || fault.kind() == Kind.SERVER_REMOVED
            || fault.kind().cutsOff());
  }

  private static boolean breaksPlane(Fault fault) {
    return fault.kind() == Kind.HOOKS_REFUSED
        || fault.kind() == Kind.TABLES_REFUSED
        || fault.kind() == Kind.PLANE_REFUSED
        || fault.kind() == Kind.FORWARDING_OFF
        || fault.kind() == Kind.BLOCK_REMOVED;
  }

  private static boolean stalls(Fault fault) {
    return fault.kind() == Kind.FREEZE || fault.kind() == Kind.SLOW_DIRECTOR;
  }
}

package dev.sluice.sim.invariant;

import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.world.SimulatedWorld;

/**
 * The base class of the invariant checkers and their helpers. It holds what they all read: the
 * simulated world, the scenario with its faults, the cluster's layout, the {@linkplain FaultWindows
 * time limits}, and the servers' quorum.
 *
 * <p>Faults that must make no difference to the cluster are removed from the scenario here, so they
 * can never excuse a loss.
 */
abstract class AbstractChecker {
  final SimulatedWorld world;
  final FaultScenario scenario;
  final ClusterLayout layout;
  final FaultWindows windows;
  final ConnectivityOracle connectivity;
  final int quorum;

  AbstractChecker(SimulatedWorld world) {
    this.world = world;
    FaultScenario whole = world.scenario();
    this.scenario = whole.with(whole.faults().stream().filter(f -> !f.mustNotMatter()).toList());
    this.layout = world.layout();
    this.windows = new FaultWindows(world);
    this.connectivity = new ConnectivityOracle(scenario);
    this.quorum = layout.has(ClusterLayout.Option.QUORUM_OF_TWO) ? 2 : 1;
  }
}

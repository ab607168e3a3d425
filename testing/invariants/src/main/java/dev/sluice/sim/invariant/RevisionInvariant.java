package dev.sluice.sim.invariant;

import dev.sluice.announce.RouteClass;
import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedWorld;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.HashSet;
import java.util.Set;

/**
 * Checks {@link Invariant#REVISION}: a director that has missed a configuration rollout neither
 * preempts nor begins to announce beside a peer that has the rollout. The class compares the files
 * that the simulated hosts really have, not the revisions that the directors report. {@link
 * InvariantChecker} creates one instance per run, which is used only on the simulation's thread.
 */
final class RevisionInvariant extends AbstractChecker implements SimulationWatcher {
  /** Until a new revision has passed both directors' threads and reached VRRP. */
  private static final long NOTICE = 1_500 * SimulationTime.MILLI;

  /** Until directors have found each other again, and both serve as well as they can. */
  private static final long SETTLING = 20 * SimulationTime.SECOND;

  private final RunCoverage coverage;
  private final Set<SimulatedHost> announcing = new HashSet<>();

  RevisionInvariant(SimulatedWorld world, RunCoverage coverage) {
    super(world);
    this.coverage = coverage;
  }

  @Override
  public void fault(Fault fault, boolean begins) {
    if (fault.kind() == Kind.LEFT_OUT) {
      coverage.recordApplied(Invariant.REVISION);
    }
  }

  @Override
  public void routesChanged(SimulatedHost host) {
    RouteClass route = host.announced().get(layout.virtualAddresses().getFirst());
    if (route == null || !route.wantsClients()) {
      announcing.remove(host);
    } else if (announcing.add(host)) {
      world.hosts().stream()
          .filter(announcing::contains)
          .forEach(peer -> onTakingClients(host, peer));
    }
  }

  /** Checks a director that preempts a live master, or begins to announce beside a peer. */
  void onTakingClients(SimulatedHost host, SimulatedHost serving) {
    long now = world.now();
    if (host.installedConfig().number() < serving.installedConfig().number()
        && layout.has(Option.CONNECTION_SYNC)
        && now - scenario.lastChange(now, fault -> fault.kind() == Kind.LEFT_OUT) > NOTICE
        && !scenario.any(now - SETTLING, now, fault -> disturbs(fault, host))) {
      throw new Violation(
          Invariant.REVISION,
          host + " takes clients from " + serving + ", and has missed a rollout that it has");
    }
  }

  /** Returns whether a fault excuses the director. The director's own restart does not. */
  private static boolean disturbs(Fault fault, SimulatedHost host) {
    return fault.kind() != Kind.LEFT_OUT
        && !(fault.kind().restarts() && fault.director() == host.index());
  }
}

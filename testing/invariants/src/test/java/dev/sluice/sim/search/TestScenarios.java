package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.fail;

import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import dev.sluice.sim.invariant.RunCoverage;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.search.Simulator.Detail;
import java.util.List;

/** Plays scripted stories in tests. */
public final class TestScenarios {
  private static final Simulator SIMULATOR = new Simulator();
  private static final int SEEDS = 25;

  private TestScenarios() {}

  /** Plays a story with its own seed and the following ones; fails with the story in words. */
  public static RunCoverage assertHolds(FaultScenario scenario) {
    return assertHolds(SIMULATOR, scenario);
  }

  static RunCoverage assertHolds(Simulator simulator, FaultScenario scenario) {
    var coverage = new RunCoverage();
    for (int i = 0; i < SEEDS; i++) {
      var next =
          new FaultScenario(
              scenario.seed() + i,
              scenario.layout(),
              scenario.physics(),
              scenario.responseNanos(),
              scenario.faults());
      Simulator.Result result = simulator.play(next, Detail.NOTHING);
      if (result.violation() != null) {
        fail(Search.formatRun(next, SIMULATOR.play(next, Detail.STORY)));
      }
      coverage.add(result.coverage());
    }
    return coverage;
  }

  /** The seed decides when the daemons start, and so the phases of their timers. */
  record Delays(
      long seed, long jitterMicros, long queueMillis, long planeMillis, long checkMillis) {}

  static void assertHolds(ClusterLayout layout, Delays delays, Fault... faults) {
    var physics =
        new SimulatedDelaysAndLoss(
            100_000,
            delays.jitterMicros * 1_000,
            0,
            delays.queueMillis * SimulationTime.MILLI,
            delays.planeMillis * SimulationTime.MILLI,
            0.001);
    for (int i = 0; i < 5; i++) {
      var _ =
          told(
              new FaultScenario(
                  delays.seed + i,
                  layout,
                  physics,
                  delays.checkMillis * SimulationTime.MILLI,
                  List.of(faults)));
    }
  }

  /** The lines of a story in which all invariants hold. */
  public static List<String> told(FaultScenario scenario) {
    Simulator.Result result = SIMULATOR.play(scenario, Detail.STORY);
    if (result.violation() != null) {
      fail(Search.formatRun(scenario, result));
    }
    return result.lines();
  }
}

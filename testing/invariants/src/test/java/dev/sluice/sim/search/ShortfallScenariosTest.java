package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.RunCoverage;
import dev.sluice.sim.invariant.RunCoverage.CoveragePoint;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Voluntary moves to a director that lags, or has no room for its peer's connections. */
@Tag("rest")
class ShortfallScenariosTest {
  private static final ClusterLayout PAIR =
      ClusterLayout.of(ClusterLayout.Kind.VRRP, 2, ClusterLayout.Option.CONNECTION_SYNC);
  private static final int SEEDS = 3;

  private static RunCoverage play(ClusterLayout layout, Fault... faults) {
    var simulator = new Simulator();
    var coverage = new RunCoverage();
    for (int seed = 1; seed <= SEEDS; seed++) {
      Simulator.Result result =
          simulator.play(FaultScenario.of(seed, layout, faults), Simulator.Detail.NOTHING);
      assertThat(result.violation()).as("seed %d", seed).isNull();
      coverage.add(result.coverage());
    }
    return coverage;
  }

  @ParameterizedTest
  @CsvSource({
    "VRRP, SYNC_SLOW, SWITCHOVER",
    "VRRP, NO_ROOM, SWITCHOVER",
    "VRRP, NO_ROOM, DRAIN",
    "ANNOUNCE, SYNC_SLOW, DRAIN",
    "SITES, NO_ROOM, DRAIN_SITE"
  })
  void aHandoverIsRefusedUntilThePeerHasCaughtUp(
      ClusterLayout.Kind kind, Kind shortfall, Kind order) {
    RunCoverage found =
        play(
            ClusterLayout.of(kind, 2, ClusterLayout.Option.CONNECTION_SYNC),
            // It outlasts the 12 s for which a command waits for the peer to catch up.
            Fault.of(shortfall, 1, 20, 50),
            Fault.of(order, 0, 30, 46),
            Fault.of(order, 0, 65, 85));

    assertThat(found.count(CoveragePoint.HANDOVER_REFUSED)).isEqualTo(SEEDS);
    assertThat(found.count(CoveragePoint.HANDOVER_DONE)).isEqualTo(SEEDS);
  }

  @ParameterizedTest
  @CsvSource({"SYNC_SLOW", "NO_ROOM"})
  void aReturningDirectorPreemptsOnlyWhenItHasCaughtUp(Kind shortfall) {
    RunCoverage found =
        play(
            PAIR,
            Fault.of(Kind.POWER_CUT, 0, 0, 20),
            Fault.of(shortfall, 0, 10, 50),
            Fault.of(Kind.RELOAD, 1, 80, 81));

    assertThat(found.count(CoveragePoint.PREEMPTION)).isEqualTo(SEEDS);
  }

  @Test
  void aStandbyDirectorDoesNotComeBackWithoutCapacity() {
    var _ = play(PAIR, Fault.of(Kind.SWITCHOVER, 0, 15, 30), Fault.of(Kind.NO_ROOM, 0, 20, 40));
  }

  @Test
  void aMoveDespiteTheFaultIsAViolation() {
    var unaware =
        new Simulator(world ->
            world
                .cluster()
                .at(
                    10 * SimulationTime.SECOND + 1,
                    () -> world.hosts().get(1).refuseSyncedConnections(false)));
    FaultScenario scenario =
        FaultScenario.of(
            1, PAIR, Fault.of(Kind.NO_ROOM, 1, 10, 40), Fault.of(Kind.SWITCHOVER, 0, 30, 50));

    assertThat(unaware.play(scenario, Simulator.Detail.NOTHING).violation())
        .hasMessageContaining("although it is not in sync");
  }
}

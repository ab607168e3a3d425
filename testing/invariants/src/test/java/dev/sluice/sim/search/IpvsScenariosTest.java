package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.SimulatedHost;
import dev.sluice.sim.invariant.Excuse;
import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.invariant.RunCoverage;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.search.Simulator.Detail;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.EnumSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A pair on IPVS loses young connections in a power cut, and none in a planned move. */
@Tag("rest")
class IpvsScenariosTest {

  private static FaultScenario story(long seed, Kind fault, Option option) {
    var options = EnumSet.of(Option.CONNECTION_SYNC, Option.IPVS, option);
    return FaultScenario.of(
        seed, new ClusterLayout(ClusterLayout.Kind.VRRP, 2, options), Fault.of(fault, 0, 20, 35));
  }

  @ParameterizedTest
  @CsvSource({"STOP, NAT", "DRAIN, UNICAST", "SWITCHOVER, MIXED_PLANES"})
  void aPlannedMoveAndItsReturnNeedNoExcuse(Kind move, Option option) {
    RunCoverage coverage = TestScenarios.assertHolds(story(1, move, option));

    assertThat(EnumSet.complementOf(EnumSet.of(Excuse.STARTING)))
        .allSatisfy(excuse -> assertThat(coverage.count(excuse)).as("%s", excuse).isZero());
  }

  @Test
  void aPowerCutBreaksOnlyYoungConnections() {
    RunCoverage coverage = TestScenarios.assertHolds(story(1, Kind.POWER_CUT, Option.UNICAST));

    assertThat(coverage.count(Excuse.TOO_YOUNG)).isPositive();
    assertThat(coverage.count(Excuse.SYNC_INTERRUPTED)).isZero();
  }

  @Test
  void withoutTheFilterForResetsAPlannedMoveBreaksConnections() {
    var simulator =
        new Simulator(world ->
            world.watch(
                new SimulationWatcher() {
                  @Override
                  public void settled(SimulatedHost host) {
                    if (host.plane() != null) {
                      host.plane().awaitConnections(false);
                    }
                  }
                }));

    assertThat(LongStream.rangeClosed(1, 50))
        .anyMatch(seed ->
            simulator
                .play(story(seed, Kind.DRAIN, Option.UNICAST), Detail.NOTHING)
                .violates(Invariant.CLIENTS));
  }
}

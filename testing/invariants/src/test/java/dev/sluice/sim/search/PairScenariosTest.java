package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.RunCoverage.CoveragePoint;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Drift, and {@code track_quorum}. */
class PairScenariosTest {
  private static final double FOR_GOOD = Double.POSITIVE_INFINITY;

  private static ClusterLayout tracking(int directors, ClusterLayout.Option... others) {
    Set<ClusterLayout.Option> options =
        EnumSet.of(ClusterLayout.Option.CONNECTION_SYNC, ClusterLayout.Option.TRACK_QUORUM);
    options.addAll(List.of(others));
    return new ClusterLayout(ClusterLayout.Kind.VRRP, directors, options);
  }

  private static Fault blind(int director, double from, double until) {
    return Fault.of(Kind.BLIND, director, Fault.ALL_SERVERS, from, until);
  }

  private static long count(CoveragePoint landmark, ClusterLayout layout, Fault... faults) {
    return TestScenarios.assertHolds(FaultScenario.of(1, layout, faults)).count(landmark);
  }

  @Test
  void onlyADifferenceThatLastsIsDrift() {
    ClusterLayout pair =
        ClusterLayout.of(ClusterLayout.Kind.VRRP, 2, ClusterLayout.Option.CONNECTION_SYNC);
    Fault lasting = Fault.of(Kind.SERVER_REMOVED, 1, 0, 10, FOR_GOOD);
    Fault soonAfter = Fault.of(Kind.SERVER_REMOVED, 0, 0, 16, FOR_GOOD);

    assertThat(count(CoveragePoint.DRIFT_REPORTED, pair, lasting)).isPositive();
    assertThat(count(CoveragePoint.DRIFT_REPORTED, pair, lasting, soonAfter, blind(1, 10, 30)))
        .isZero();
  }

  @Test
  void aMasterWhoseWayToTheServersFlapsStepsDownOnceWithItsGroup() {
    FaultScenario scenario =
        FaultScenario.of(
            1,
            tracking(2, ClusterLayout.Option.SYNC_GROUP),
            blind(0, 10, 25),
            blind(0, 35, 50),
            blind(0, 60, 75));

    assertThat(TestScenarios.told(scenario))
        .filteredOn(line -> line.contains("b: web is MASTER") && !line.contains("no master heard"))
        .hasSize(1);
  }

  @Test
  void theAddressGoesPastABackupThatIsBlindToo() {
    Fault[] two = {blind(0, 10, FOR_GOOD), blind(1, 10, FOR_GOOD)};
    assertThat(count(CoveragePoint.GAVE_WAY_FOR_QUORUM, tracking(3), two)).isPositive();
  }

  @Test
  void aBlindDirectorThatRestartsDoesNotPreempt() {
    Fault[] faults = {blind(0, 10, FOR_GOOD), Fault.of(Kind.POWER_CUT, 0, 10, 16)};
    assertThat(count(CoveragePoint.GAVE_WAY_FOR_QUORUM, tracking(2), faults)).isZero();
  }

  @Test
  void serversThatDieForAllMoveNothing() {
    Fault[] all =
        IntStream.range(0, 3)
            .mapToObj(i -> Fault.of(Kind.SERVER_DIES, 0, i, 10, 30))
            .toArray(Fault[]::new);
    assertThat(count(CoveragePoint.GAVE_WAY_FOR_QUORUM, tracking(2), all)).isZero();
  }

  @Test
  void aForcedReturnDoesNotBringTheAddressToABlindDirector() {
    TestScenarios.assertHolds(
        FaultScenario.of(
            1, tracking(2), blind(0, 6, 22), Fault.of(Kind.DRAIN, 0, Fault.FORCED, 12, 15)));
  }
}

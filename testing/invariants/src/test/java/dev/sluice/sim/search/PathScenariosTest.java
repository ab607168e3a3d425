package dev.sluice.sim.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.invariant.Invariant;
import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Directors that only half work, and what merely looks like that. */
@Tag("rest")
class PathScenariosTest {
  private static final ClusterLayout PAIR = layout(ClusterLayout.Kind.VRRP);
  private static final Fault FILTER = Fault.of(Kind.SOURCE_FILTER, 0, 20, 40);

  private static ClusterLayout layout(ClusterLayout.Kind kind) {
    return ClusterLayout.of(kind, 2, Option.CLUSTER, Option.CONNECTION_SYNC, Option.FAST_ADVERTS);
  }

  /** Returns what happens from the first fault on. */
  private static String play(ClusterLayout layout, Fault... faults) {
    String all = String.join("\n", TestScenarios.told(FaultScenario.of(1, layout, faults)));
    return all.substring(all.indexOf("20.000 s"));
  }

  @Test
  void aDrainedBackupTakesOverFromAMasterWhoseSwitchDropsWhatItForwards() {
    assertThat(play(PAIR, Fault.of(Kind.DRAIN, 1, 16, 50), FILTER))
        .containsSubsequence("a is unable to forward", "b: web is MASTER", "a: web is MASTER");
  }

  @Test
  void aDirectorWithAnnouncedVipsTakesTheLastClassAndWithdrawsNothing() {
    assertThat(play(layout(ClusterLayout.Kind.ANNOUNCE), FILTER))
        .containsSubsequence("a: the address is last", "a: the address is up")
        .doesNotContain("withdrawn");
  }

  @Test
  void aDirectorWithAnnouncedVipsThatLosesItsGatewayTakesTheLastClass() {
    assertThat(play(layout(ClusterLayout.Kind.ANNOUNCE), Fault.of(Kind.UPLINK, 0, 20, 40)))
        .containsSubsequence("a: the address is last", "a: the address is up");
  }

  @Test
  void aDirectorThatHasLeftStillTakesOverFromADeadMaster() {
    assertThat(play(PAIR, FILTER, Fault.of(Kind.POWER_CUT, 1, 30, 70)))
        .containsSubsequence(
            "b: web is MASTER", "b loses power", "a: web is MASTER", "passes what a");
  }

  @Test
  void aFilterForAllDirectorsMovesNothing() {
    assertThat(play(PAIR, FILTER, Fault.of(Kind.SOURCE_FILTER, 1, 20, 40)))
        .doesNotContain("is MASTER", "unable to forward");
  }

  @Test
  void forgedSynsWithoutClientsMoveNothing() {
    assertThat(
            play(
                PAIR, Fault.of(Kind.CLIENTS_LEAVE, 0, 20, 50), Fault.of(Kind.SYN_FLOOD, 0, 21, 50)))
        .doesNotContain("is MASTER", "unable to forward");
  }

  @Test
  void withoutReportsNothingMovesWhichTheInvariantNotices() {
    var scenario = FaultScenario.of(1, PAIR, Fault.of(Kind.SYNC_FILTERED, 0, 16, 50), FILTER);
    Simulator.Result result = new Simulator().play(scenario, Simulator.Detail.NOTHING);
    assertThat(result.violates(Invariant.PATHS)).as("%s", result.violation()).isTrue();
  }
}

package dev.sluice.sim.search;

import static dev.sluice.sim.scenario.ClusterLayout.Option.CONNECTION_SYNC;
import static dev.sluice.sim.scenario.ClusterLayout.Option.NO_RECORDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.FaultScenario;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.ClientPacketLoss;
import dev.sluice.sim.world.SimulationWatcher;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Gateways and routers take seconds to follow, and an orderly move loses nobody. Records are
 * filtered, as they would hide a handover that ends too soon.
 */
@Tag("rest")
class SlowWorldScenariosTest {
  private static final int FROM = 25;
  private static final ClusterLayout ANNOUNCERS =
      ClusterLayout.of(ClusterLayout.Kind.ANNOUNCE, 3, CONNECTION_SYNC, NO_RECORDS);

  private static ClusterLayout pair(Option option) {
    return ClusterLayout.of(ClusterLayout.Kind.VRRP, 2, CONNECTION_SYNC, NO_RECORDS, option);
  }

  private static void assertNoClientFails(ClusterLayout layout, Fault... faults) {
    List<String> failed = new ArrayList<>();
    var simulator =
        new Simulator(world ->
            world.watch(
                new SimulationWatcher() {
                  @Override
                  public void lost(ClientPacketLoss loss) {
                    if (loss.fatal() && world.now() > FROM * SimulationTime.SECOND) {
                      failed.add("seed " + world.scenario().seed() + ": " + loss);
                    }
                  }
                }));
    List<Fault> all = new ArrayList<>(List.of(faults));
    // The story goes on until the clients have moved, even if the directors are done earlier.
    all.add(Fault.of(Kind.DISK_FULL, 1, FROM + 6, FROM + 7));
    FaultScenario scenario = FaultScenario.of(1, layout).with(all);
    var _ =
        TestScenarios.assertHolds(
            simulator, scenario.withFollowDelay(4_500 * SimulationTime.MILLI));
    assertThat(failed).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"UNICAST", "NAT"})
  void aSwitchoverAndItsWayBack(Option option) {
    assertNoClientFails(pair(option), Fault.of(Kind.SWITCHOVER, 0, FROM, FROM + 15));
  }

  @ParameterizedTest
  @EnumSource(names = {"UNICAST", "FULL_NAT"})
  void aDirectorReturnsAndPreempts(Option option) {
    assertNoClientFails(pair(option), Fault.of(Kind.POWER_CUT, 0, 0, FROM));
  }

  @Test
  void aDirectorBeginsToAnnounce() {
    assertNoClientFails(ANNOUNCERS, Fault.of(Kind.POWER_CUT, 0, 0, FROM));
  }

  @Test
  void aDirectorThatAnnouncesIsDrainedAndUndrained() {
    assertNoClientFails(ANNOUNCERS, Fault.of(Kind.DRAIN, 0, FROM, FROM + 15));
  }

  @Test
  void aDrainThatHasSeenNoPacketIsOverBeforeTheRoutersFollow() {
    assertNoClientFails(
        ANNOUNCERS,
        Fault.of(Kind.CLIENTS_LEAVE, 0, 0, FROM + 2),
        Fault.of(Kind.DRAIN, 0, FROM, Double.POSITIVE_INFINITY));
  }

  /** The director withdraws its route as soon as it can, and only the routers are late. */
  @Test
  void slowRoutersSendClientsToADirectorThatHasLostItsServers() {
    FaultScenario scenario =
        FaultScenario.of(
                1,
                ClusterLayout.of(ClusterLayout.Kind.ANNOUNCE, 2, ClusterLayout.Option.UDP),
                Fault.of(Fault.Kind.BLIND, 0, Fault.ALL_SERVERS, 10, 30))
            .withFollowDelay(4_900 * SimulationTime.MILLI);
    var _ = TestScenarios.assertHolds(scenario);
  }
}

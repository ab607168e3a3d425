package dev.sluice.sim.search;

import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Drains of sites. The directors and the servers are alternately in north and south. */
@Tag("rest")
class SiteScenariosTest {
  private static final Fault SOUTH_IS_SHORT = Fault.of(Kind.SERVER_DIES, 0, 1, 14, 32);

  private static void assertHolds(int directors, Fault... faults) {
    ClusterLayout layout =
        ClusterLayout.of(
            ClusterLayout.Kind.SITES, directors, Option.CONNECTION_SYNC, Option.SITE_QUORUM_OF_TWO);
    TestScenarios.assertHolds(layout, new TestScenarios.Delays(1, 100, 20, 500, 0), faults);
  }

  @Test
  void aShortSiteKeepsItsClientsFromADrainedSite() {
    assertHolds(3, Fault.of(Kind.DRAIN_SITE, 0, 10, 30), SOUTH_IS_SHORT);
  }

  @Test
  void aShortSiteKeepsItsClientsWhileTheDaemonOfADrainedDirectorRestarts() {
    assertHolds(2, Fault.of(Kind.DRAIN, 0, 10, 30), SOUTH_IS_SHORT, Fault.of(Kind.KILL, 0, 21, 26));
  }

  @ParameterizedTest
  @CsvSource({
    "2, DRAIN_SITE, DRAIN_SITE",
    "4, DRAIN_SITE, DRAIN_SITE",
    "3, DRAIN_SITE, DRAIN",
    "2, DRAIN, DRAIN_SITE"
  })
  void drainsThatCrossLeaveADirectorThatServes(int directors, Kind north, Kind south) {
    assertHolds(directors, Fault.of(north, 0, 10, 25), Fault.of(south, 1, 10, 25));
  }

  @Test
  void threeDrainsThatCrossLeaveADirectorThatServes() {
    assertHolds(
        3,
        Fault.of(Kind.DRAIN, 0, 10, 25),
        Fault.of(Kind.DRAIN, 1, 10, 25),
        Fault.of(Kind.DRAIN, 2, 10, 25));
  }
}

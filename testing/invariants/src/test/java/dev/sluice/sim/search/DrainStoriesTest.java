package dev.sluice.sim.search;

import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Story;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A server is drained and shuts down, while something happens to the first director. */
class DrainStoriesTest {
  private static void play(Layout.Kind layout, Fault.Kind fault, double until) {
    Stories.assertHolds(
        Story.of(
            1,
            Layout.of(layout, 2, Layout.Option.CONNECTION_SYNC),
            Fault.of(Fault.Kind.DRAIN_SERVER, 0, 1, 14, until),
            Fault.of(Fault.Kind.SERVER_SHUTS_DOWN, 0, 1, 14.5, 30),
            Fault.of(fault, 0, 16, 24)));
  }

  @ParameterizedTest
  @EnumSource(names = {"POWER_CUT", "KILL", "CABLE", "ISOLATION", "SYNC_FILTERED", "SWITCHOVER"})
  void aFailoverEndsNoWaitEarly(Fault.Kind fault) {
    play(Layout.Kind.VRRP, fault, 45);
  }

  @ParameterizedTest
  @EnumSource(names = {"POWER_CUT", "DRAIN"})
  void neitherDoRoutersThatMoveClients(Fault.Kind fault) {
    play(Layout.Kind.ANNOUNCE, fault, 45);
  }

  @Test
  void entriesThatADeadMasterLeftDoNotHoldItUp() {
    play(Layout.Kind.VRRP, Fault.Kind.POWER_CUT, 125);
  }
}

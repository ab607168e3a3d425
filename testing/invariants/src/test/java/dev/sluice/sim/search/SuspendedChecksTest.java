package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static dev.sluice.sim.story.Layout.Option.HA_SUSPEND;

import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import org.junit.jupiter.api.Test;

/** With {@code ha_suspend}, a new master begins with servers that only count as down. */
class SuspendedChecksTest {
  private static final Layout PAIR = Layout.of(Layout.Kind.VRRP, 2, CONNECTION_SYNC, HA_SUSPEND);

  private static void assertKeepsConnections(Fault fault) {
    Stories.assertHolds(Story.of(1, PAIR, fault));
  }

  @Test
  void theSorryServerOfABackupDoesNotKeepItFromPreempting() {
    Stories.assertHolds(
        Story.of(
            1,
            Layout.of(Layout.Kind.VRRP, 2, CONNECTION_SYNC, HA_SUSPEND, Option.SORRY_SERVER),
            Fault.of(Kind.STOP, 0, 15, 20)));
  }

  @Test
  void aSwitchoverKeepsConnections() {
    assertKeepsConnections(Fault.of(Kind.SWITCHOVER, 0, 15, 25));
  }

  @Test
  void aRestartedMasterTakesItsConnectionsBack() {
    assertKeepsConnections(Fault.of(Kind.STOP, 0, 15, 20));
  }
}

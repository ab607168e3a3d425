package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static dev.sluice.sim.story.Layout.Option.NO_RECORDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.Watcher;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Gateways and routers take seconds to follow, and an orderly move loses nobody. Records are
 * filtered, as they would hide a handover that ends too soon.
 */
class SlowWorldStoriesTest {
  private static final int FROM = 25;
  private static final Layout ANNOUNCERS =
      Layout.of(Layout.Kind.ANNOUNCE, 3, CONNECTION_SYNC, NO_RECORDS);

  private static Layout pair(Option option) {
    return Layout.of(Layout.Kind.VRRP, 2, CONNECTION_SYNC, NO_RECORDS, option);
  }

  private static void assertNoClientFails(Layout layout, Fault... faults) {
    List<String> failed = new ArrayList<>();
    var simulator =
        new Simulator(world ->
            world.watch(
                new Watcher() {
                  @Override
                  public void lost(Loss loss) {
                    if (loss.fatal() && world.now() > FROM * Time.SECOND) {
                      failed.add("seed " + world.story().seed() + ": " + loss);
                    }
                  }
                }));
    List<Fault> all = new ArrayList<>(List.of(faults));
    // The story goes on until the clients have moved, even if the directors are done earlier.
    all.add(Fault.of(Kind.DISK_FULL, 1, FROM + 6, FROM + 7));
    Story story = Story.of(1, layout).with(all);
    var _ = Stories.assertHolds(simulator, story.inSlowWorld(4_500 * Time.MILLI));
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
}

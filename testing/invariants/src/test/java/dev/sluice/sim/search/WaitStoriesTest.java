package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Kind.ANNOUNCE;
import static dev.sluice.sim.story.Layout.Kind.VRRP;
import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static dev.sluice.sim.story.Layout.Option.FAST_ADVERTS;
import static dev.sluice.sim.story.Layout.Option.NO_RECORDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.invariant.Findings.Landmark;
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
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each story fails without one of the director's waits or rechecks. No excuse counts. */
class WaitStoriesTest {
  private static final int A = 0;
  private static final int B = 1;
  private static final int NOBODY = -1;
  private static final double FOR_GOOD = Double.POSITIVE_INFINITY;

  private static void assertNoClientFails(double from, Story story) {
    assertNoClientFails(from, story, NOBODY, _ -> true);
  }

  /** The plane of the director {@code older} resets unknown connections at once. */
  private static void assertNoClientFails(
      double from, Story story, int older, Predicate<Loss> which) {
    List<String> failed = new ArrayList<>();
    var simulator =
        new Simulator(world ->
            world.watch(
                new Watcher() {
                  @Override
                  public void settled(Machine machine) {
                    if (machine.index() == older && machine.plane() != null) {
                      machine.plane().waitBeforeResets(world.now() < from * Time.SECOND);
                    }
                  }

                  @Override
                  public void lost(Loss loss) {
                    if (loss.fatal() && world.now() > from * Time.SECOND && which.test(loss)) {
                      failed.add(
                          "seed %d, %s: %s"
                              .formatted(world.story().seed(), Time.text(world.now()), loss));
                    }
                  }
                }));
    var _ = Stories.assertHolds(simulator, story);
    assertThat(failed).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"VRRP, SWITCHOVER, 0", "VRRP, DRAIN, 1", "ANNOUNCE, DRAIN, 1"})
  void anOrderAndItsWayBackWaitForAnOlderPeer(Layout.Kind kind, Kind order, int older) {
    Layout pair = Layout.of(kind, 2, CONNECTION_SYNC, NO_RECORDS);
    assertNoClientFails(19, Story.of(1, pair, Fault.of(order, A, 20, 30)), older, _ -> true);
  }

  @Test
  void theWinnerOfAContestTriesTheServersThatItDidNotReach() {
    Layout pair = Layout.of(VRRP, 2, FAST_ADVERTS);
    assertNoClientFails(
        22.7,
        Story.of(1, pair, Fault.of(Kind.ISOLATION, A, 10, 22)),
        NOBODY,
        loss -> loss.cause() == Loss.Cause.NO_SERVER);
  }

  @Test
  void aDirectorThatWakesTakesItsPeersVerdicts() {
    assertNoClientFails(
        31,
        Story.of(
            1,
            Layout.of(ANNOUNCE, 2, CONNECTION_SYNC, Option.RETRIES),
            Fault.of(Kind.FREEZE, A, 8, 28),
            Fault.of(Kind.SERVER_DIES, A, 1, 9, 40)));
  }

  @Test
  void aMasterThatIsElectedDuringItsDrainJudgesItAgain() {
    assertNoClientFails(
        5.6,
        Story.of(
            1,
            Layout.of(VRRP, 2, CONNECTION_SYNC),
            Fault.of(Kind.POWER_CUT, B, 0, 1.2),
            Fault.of(Kind.BLIND, B, Fault.ALL_SERVERS, 0, 12),
            Fault.of(Kind.SLOW_DIRECTOR, B, 2.9, 5.5),
            Fault.of(Kind.DRAIN, A, 3, FOR_GOOD)));
  }

  /** Without queues: a packet that overtakes the director's news of the takeover is reset. */
  @Test
  void aNewMasterResetsNothingWhileItsSuspendedChecksRun() {
    var story =
        new Story(
            1,
            Layout.of(VRRP, 2, CONNECTION_SYNC, Option.HA_SUSPEND),
            withQueues(0),
            500 * Time.MILLI,
            List.of(
                Fault.of(Kind.POWER_CUT, A, 0, 12),
                Fault.of(Kind.SERVER_DIES, A, 1, 2, 20),
                Fault.of(Kind.POWER_CUT, A, 35, FOR_GOOD)));
    assertNoClientFails(35, story, NOBODY, loss -> loss.cause() == Loss.Cause.RESET);
  }

  private static Physics withQueues(long millis) {
    return new Physics(100_000, 100_000, 0, millis * Time.MILLI, Time.SECOND / 2, 0.001);
  }

  /** Without the director's help, each server would return with its next regular check. */
  private static void assertHasAllServers(int director, double from, Story story) {
    Layout layout = story.layout();
    var simulator =
        new Simulator(world -> {
          for (int second = 0; second < 3; second++) {
            world
                .cluster()
                .at(
                    (long) ((from + second) * Time.SECOND),
                    () -> {
                      var key = layout.serviceAt(layout.virtualAddresses().getFirst());
                      assertThat(world.machines().get(director).plane().service(key).reals())
                          .as("seed %d, %s", world.story().seed(), Time.text(world.now()))
                          .hasSameSizeAs(layout.servers());
                    });
          }
        });
    var _ = Stories.assertHolds(simulator, story);
  }

  @Test
  void aNewMasterTriesTheServersThatItDidNotReach() {
    assertHasAllServers(
        B,
        23.9,
        Story.of(
            1,
            Layout.of(VRRP, 2),
            Fault.of(Kind.BLIND, B, Fault.ALL_SERVERS, 10, 22.4),
            Fault.of(Kind.POWER_CUT, A, 20, FOR_GOOD)));
  }

  @Test
  void triesThatBeganWithoutACableStartOver() {
    Story story = Story.of(1, Layout.of(VRRP, 2), Fault.of(Kind.CABLE, B, 10, 12.2));
    assertHasAllServers(B, 14.9, story.withAnswers(1_500 * Time.MILLI));
  }

  /** Spanning tree blocks a port after its carrier is back. */
  @Test
  void theFirstAdvertShowsThatServersCanBeReachedAgain() {
    assertHasAllServers(
        A,
        22.2,
        Story.of(
            1,
            Layout.of(VRRP, 2, Option.NOPREEMPT),
            Fault.of(Kind.CABLE, A, 10, 20),
            Fault.of(Kind.ISOLATION, A, 10, 21)));
  }

  @Test
  void anOrderWaitsUntilVrrpHasTakenAReload() {
    var story =
        new Story(
            1,
            Layout.of(VRRP, 2, CONNECTION_SYNC),
            withQueues(100),
            0,
            List.of(
                Fault.of(Kind.RENAME, A, 12, FOR_GOOD),
                Fault.of(Kind.SWITCHOVER, A, 12.001, FOR_GOOD)));
    assertThat(Stories.assertHolds(story).count(Landmark.HANDOVER_DONE)).isEqualTo(25);
  }
}

package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Kind.ANNOUNCE;
import static dev.sluice.sim.story.Layout.Kind.VRRP;
import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static dev.sluice.sim.story.Layout.Option.FAST_ADVERTS;
import static dev.sluice.sim.story.Layout.Option.FAST_FAILOVER;
import static dev.sluice.sim.story.Layout.Option.SLOPPY_TCP;
import static dev.sluice.sim.story.Layout.Option.SYNC_GROUP;
import static dev.sluice.sim.story.Layout.Option.TRACK_QUORUM;
import static dev.sluice.sim.story.Layout.Option.UNICAST;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.invariant.Findings;
import dev.sluice.sim.invariant.Findings.Landmark;
import dev.sluice.sim.search.Stories.Delays;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A story for each fault that sluice has had between its directors. */
class RegressionStoriesTest {
  private static final int A = 0;
  private static final int B = 1;
  private static final Layout PAIR = Layout.of(VRRP, 2, CONNECTION_SYNC);

  @Test
  void aDirectorThatCannotForwardLeavesALivingMasterInPlace() {
    Story story =
        Story.of(
            1, PAIR, Fault.of(Kind.POWER_CUT, A, 10, 16), Fault.of(Kind.HOOKS_REFUSED, A, 10, 45));

    var _ = Stories.assertHolds(story);
  }

  @Test
  void aMasterThatCannotForwardGivesWay() {
    Story story = Story.of(1, PAIR, Fault.of(Kind.HOOKS_REFUSED, A, 10, Double.POSITIVE_INFINITY));

    assertThat(Stories.assertHolds(story).count(Landmark.GAVE_WAY)).isPositive();
  }

  @Test
  void aDrainToASuccessorWithoutServersIsRefused() {
    Story story =
        Story.of(
            1,
            PAIR,
            Fault.of(Kind.BLIND, B, Fault.ALL_SERVERS, 8, 30),
            Fault.of(Kind.DRAIN, A, 20, Double.POSITIVE_INFINITY));

    assertThat(Stories.assertHolds(story).count(Landmark.HANDOVER_DONE)).isZero();
    assertThat(Stories.told(story)).anyMatch(line -> line.contains("refused: b (10.1.0.2) has no"));
  }

  @Test
  void aServerThatTheSuccessorHasNotCheckedYetDoesNotCountAsUp() {
    Story story =
        Story.of(
            1,
            PAIR,
            Fault.of(Kind.SERVER_REMOVED, B, 1, 8, 19.9),
            Fault.of(Kind.BLIND, B, 1, 8, 30),
            Fault.of(Kind.DRAIN, A, 20, Double.POSITIVE_INFINITY));
    var _ = Stories.assertHolds(story);
  }

  @Test
  void aDrainWaitsForTheFirstCheckOfASuccessorsNewServer() {
    Story story =
        Story.of(
                1,
                PAIR,
                Fault.of(Kind.SERVER_REMOVED, B, 1, 8, 19.9),
                Fault.of(Kind.DRAIN, A, 20, Double.POSITIVE_INFINITY))
            .withAnswers(1_800 * Time.MILLI);
    assertThat(Stories.assertHolds(story).count(Landmark.HANDOVER_REFUSED)).isZero();
  }

  /** c loses to a, which is cut off at once; c then inherits from b what a has never heard of. */
  @Test
  void aLoserThatTakesOverAgainPassesOnWhatItHasLearnedMeanwhile() {
    assertHolds(
        Layout.of(VRRP, 3, CONNECTION_SYNC, UNICAST, Option.INHIBIT_ON_FAILURE),
        100,
        Fault.of(Kind.CABLE, A, 8.229, 14.176),
        Fault.of(Kind.BLIND, 2, Fault.ALL_SERVERS, 12.336, 13.754),
        Fault.of(Kind.STOP, B, 13.451, 23.989));
  }

  /** These need their own delays: each depends on a summary that is under way for a moment. */
  @Test
  void theEndOfAnEarlierHandoverIsNotTakenForNewsOfThisOne() {
    assertHolds(
        Layout.of(VRRP, 2, CONNECTION_SYNC, Option.CROSSED, Option.VIRTUAL_MAC),
        1,
        Fault.of(Kind.PRIORITY_RAISED, A, 0, 8.603),
        Fault.of(Kind.SWITCHOVER, A, 3.81, 15.483),
        Fault.of(Kind.FREEZE, A, 5.031, 14.521));
    assertHolds(
        Layout.of(VRRP, 4, CONNECTION_SYNC, TRACK_QUORUM),
        20,
        Fault.of(Kind.BLIND, B, Fault.ALL_SERVERS, 7.888, 22.993),
        Fault.of(Kind.DRAIN, A, 9.233, 16.57),
        Fault.of(Kind.SWITCHOVER, A, 16.659, Double.POSITIVE_INFINITY));
    assertHolds(
        Layout.of(ANNOUNCE, 5, CONNECTION_SYNC), 100, Fault.of(Kind.DRAIN, B, 7.802, 17.191));
  }

  private static void assertHolds(Layout layout, long queueMillis, Fault... faults) {
    var physics =
        new Physics(100_000, 2 * Time.MILLI, 0, queueMillis * Time.MILLI, Time.SECOND, 0.001);
    var _ = Stories.assertHolds(new Story(1, layout, physics, 0, List.of(faults)));
  }

  @Test
  void connectionsThatBeganAtTheLoserOfASplitGoOn() {
    for (Layout layout :
        List.of(PAIR, Layout.of(VRRP, 2, CONNECTION_SYNC, SYNC_GROUP, SLOPPY_TCP))) {
      for (Kind split : List.of(Kind.ISOLATION, Kind.SPLIT)) {
        Findings findings = Stories.assertHolds(Story.of(1, layout, Fault.of(split, A, 10, 22)));

        assertThat(findings.count(Landmark.SPLIT_HEALED_WITH_CONNECTION)).isPositive();
      }
    }
  }

  @Test
  void connectionsThatBeganWhileTheMasterWasFrozenGoOn() {
    Findings findings = Stories.assertHolds(Story.of(1, PAIR, Fault.of(Kind.FREEZE, A, 10, 22)));

    assertThat(findings.count(Landmark.CONNECTION_FOLLOWED)).isPositive();
  }

  @Test
  void aMasterThatGoesIntoFaultStopsSendingAtOnce() {
    var _ = Stories.assertHolds(Story.of(1, PAIR, Fault.of(Kind.TRACKED_LINK, A, 10, 15)));
  }

  @Test
  void aDirectorWhoseCableIsBackWaitsForItsSlowServers() {
    Layout layout = Layout.of(VRRP, 2, CONNECTION_SYNC, FAST_ADVERTS);

    var _ =
        Stories.assertHolds(
            Story.of(1, layout, Fault.of(Kind.CABLE, A, 10, 20)).withAnswers(1_800 * Time.MILLI));
  }

  @Test
  void noAnnouncementBeginsOnUncheckedServers() {
    Story story =
        Story.of(
            1,
            Layout.of(ANNOUNCE, 2, CONNECTION_SYNC),
            Fault.of(Kind.POWER_CUT, A, 10, 12),
            Fault.of(Kind.BLIND, A, Fault.ALL_SERVERS, 10, 25));

    var _ = Stories.assertHolds(story);
  }

  @Test
  void aMasterWhoseLastAdvertDrawsTheVirtualMacBackResetsNothing() {
    assertHolds(
        Layout.of(VRRP, 2, CONNECTION_SYNC, Option.VIRTUAL_MAC),
        100,
        IntStream.range(1, 6)
            .mapToObj(i -> Fault.of(Kind.PRIORITY_RAISED, B, 20 * i, 20 * i + 10))
            .toArray(Fault[]::new));
  }

  @Test
  void aKilledMasterDoesNotResumeAgainstABackupWithFastFailover() {
    Layout layout = Layout.of(VRRP, 2, CONNECTION_SYNC, FAST_FAILOVER);

    Findings findings = Stories.assertHolds(Story.of(1, layout, Fault.of(Kind.KILL, A, 12, 13)));

    assertThat(findings.count(Landmark.RESUMED_AFTER_KILL)).isZero();
  }

  @Test
  void aMasterThatWakesAndGivesWayResetsNothingMeanwhile() {
    Story story =
        Story.of(
            1, PAIR, Fault.of(Kind.HOOKS_REFUSED, A, 12, 13.6), Fault.of(Kind.FREEZE, A, 13.5, 26));

    var _ = Stories.assertHolds(story);
  }

  @Test
  void backupsThatTakeOverFromEachOtherAfterBfdKeepTheConnections() {
    Layout layout = Layout.of(VRRP, 6, CONNECTION_SYNC, FAST_FAILOVER, UNICAST);

    var _ = Stories.assertHolds(Story.of(1, layout, Fault.of(Kind.POWER_CUT, A, 10, 11)));
  }

  @Test
  void aMasterThatWakesToOldAdvertsListensBeforeItTakesOverAgain() {
    Story story =
        Story.of(
            1,
            PAIR,
            Fault.of(Kind.FREEZE, B, 12, 28.1),
            Fault.of(Kind.CABLE, A, 0, 9),
            Fault.of(Kind.SPLIT, A, 19, 28));

    var _ = Stories.assertHolds(story);
  }

  @Test
  void aBackupBetweenTwoMastersNoticesThatASlowServerIsBack() {
    Story story =
        Story.of(
            1,
            Layout.of(VRRP, 3, FAST_ADVERTS),
            Fault.of(Kind.SERVER_DIES, A, 0, 8, 14),
            Fault.of(Kind.ONE_WAY, A, 2, 10, 40));

    var _ = Stories.assertHolds(story.withAnswers(1_800 * Time.MILLI));
  }

  @Test
  void aDirectorThatIsElectedDuringItsDrainHandsItsConnectionsOver() {
    var _ = Stories.assertHolds(Story.of(1, PAIR, Fault.of(Kind.DRAIN, A, 3.4, 12)));
  }

  @Test
  void aReturningSiteChecksAServerThatAnotherSiteTakesForDead() {
    Story story =
        Story.of(
            1,
            Layout.of(Layout.Kind.SITES, 2, CONNECTION_SYNC),
            Fault.of(Kind.POWER_CUT, A, 8, 17),
            Fault.of(Kind.SERVER_DIES, A, 2, 10, 30));

    var _ = Stories.assertHolds(story);
  }

  @Test
  void aReturningSiteChecksEachServerThatItsClientsWouldNeed() {
    for (int server : List.of(0, 1)) {
      var _ =
          Stories.assertHolds(
              Story.of(
                  1,
                  Layout.of(Layout.Kind.SITES, 2, CONNECTION_SYNC),
                  Fault.of(Kind.POWER_CUT, A, 8, 17),
                  Fault.of(Kind.BLIND, A, server, 10, 25)));
    }
  }

  @Test
  void aSiteThatLacksAServiceIsNotUndrained() {
    Story story =
        Story.of(
            1,
            Layout.of(Layout.Kind.SITES, 2, CONNECTION_SYNC),
            Fault.of(Kind.DRAIN_SITE, A, 10, 25),
            Fault.of(Kind.SERVICE_ADDED, B, 15, 35));

    assertThat(Stories.told(story))
        .anyMatch(line -> line.contains("a answers: refused: this director has no service"));
  }

  @Test
  void aMasterThatYieldsDoesNotCallItsBusyServerDrained() {
    Stories.assertHolds(
        Layout.of(
            VRRP,
            2,
            CONNECTION_SYNC,
            Option.CROSSED,
            FAST_FAILOVER,
            UNICAST,
            FAST_ADVERTS,
            Option.RETRIES,
            Option.SHORT_DRAIN_IDLE),
        new Delays(10_028_605, 2000, 20, 1991, 0),
        Fault.of(Kind.ADVERTS_FILTERED, A, 7.941, 12.575),
        Fault.of(Kind.DRAIN_SERVER, A, 1, 8.442, 24.691),
        Fault.of(Kind.SERVER_DIES, A, 1, 23.903, 26.789));
  }

  @Test
  void aDirectorThatIsElectedDuringItsDrainTestsItsSuccessor() {
    Stories.assertHolds(
        Layout.of(VRRP, 2, CONNECTION_SYNC, Option.FLOATING_ADDRESS, Option.NAT),
        new Delays(10_041_906, 2000, 20, 194, 0),
        Fault.of(Kind.SWITCHOVER, A, Fault.FORCED, 8.026, 10.03),
        Fault.of(Kind.DRAIN, B, 10.262, Double.POSITIVE_INFINITY),
        Fault.of(Kind.STOP, A, 12.552, 32.552),
        Fault.of(Kind.FORWARDING_OFF, A, 12.552, 25.36));
  }

  @Test
  void aMasterGivesWayToTwoBackupsWithoutAPause() {
    Stories.assertHolds(
        Layout.of(
            VRRP,
            3,
            CONNECTION_SYNC,
            Option.CROSSED,
            Option.NOPREEMPT,
            Option.FULL_NAT,
            Option.ALPHA,
            Option.QUORUM_OF_TWO),
        new Delays(500_037_774, 2000, 1, 528, 0),
        Fault.of(Kind.HOOKS_REFUSED, A, 8.35, 19.556));
  }

  @Test
  void aSwitchoverChecksEachBackupThatMayTakeOver() {
    Story story =
        Story.of(
            1,
            Layout.of(VRRP, 3, CONNECTION_SYNC, FAST_ADVERTS, TRACK_QUORUM),
            Fault.of(Kind.BLIND, A, Fault.ALL_SERVERS, 6, 20),
            Fault.of(Kind.HOOKS_REFUSED, 2, 18, 40),
            Fault.of(Kind.SWITCHOVER, B, 27, 35));

    var _ = Stories.assertHolds(story);
  }

  @Test
  void aDirectorWithoutServersStaysBarredWhenOnlyItsLikeIsInReach() {
    Story story =
        Story.of(
            1,
            Layout.of(VRRP, 3, CONNECTION_SYNC, TRACK_QUORUM),
            Fault.of(Kind.STOP, A, 8, 13),
            Fault.of(Kind.BLIND, A, Fault.ALL_SERVERS, 9, 40),
            Fault.of(Kind.STOP, B, 14.5, 16.8),
            Fault.of(Kind.BLIND, B, Fault.ALL_SERVERS, 14.5, 40),
            Fault.of(Kind.SYNC_FILTERED, B, 16.9, 40));

    var _ = Stories.assertHolds(story);
  }
}

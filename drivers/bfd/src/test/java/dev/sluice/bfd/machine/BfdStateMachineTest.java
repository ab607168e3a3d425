package dev.sluice.bfd.machine;

import static dev.sluice.bfd.machine.SessionTester.MILLI;
import static dev.sluice.bfd.machine.SessionTester.demand;
import static dev.sluice.bfd.machine.SessionTester.fin;
import static dev.sluice.bfd.machine.SessionTester.poll;
import static dev.sluice.bfd.machine.SessionTester.says;
import static dev.sluice.bfd.machine.SessionTester.settings;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Timing;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdControlPacket;
import dev.sluice.bfd.machine.BfdSessionAction.Send;
import dev.sluice.bfd.machine.BfdSessionAction.StateChanged;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Rules of RFC 5880 6.8 with a fake clock. */
class BfdStateMachineTest {
  private static BfdState after(BfdState ours, BfdState theirs) {
    SessionTester trial = new SessionTester(settings(50, 3));
    switch (ours) {
      case ADMIN_DOWN ->
          trial.on(
              new BfdSessionInput.SettingsReplaced(settings(50, 3).adminDown(true)), trial.now);
      case DOWN -> {}
      case INIT -> trial.hears(says(BfdState.DOWN));
      case UP -> trial.up();
    }
    assertThat(trial.session.state()).isEqualTo(ours);
    return trial.hears(says(theirs)).session.state();
  }

  /** B-03. */
  @Test
  void theTableOfStates() {
    BfdState[][] wanted = {
      // heard: AdminDown, Down, Init, Up
      {BfdState.ADMIN_DOWN, BfdState.ADMIN_DOWN, BfdState.ADMIN_DOWN, BfdState.ADMIN_DOWN},
      {BfdState.DOWN, BfdState.INIT, BfdState.UP, BfdState.DOWN},
      {BfdState.DOWN, BfdState.INIT, BfdState.UP, BfdState.UP},
      {BfdState.DOWN, BfdState.DOWN, BfdState.UP, BfdState.UP},
    };
    for (BfdState ours : BfdState.values()) {
      for (BfdState theirs : BfdState.values()) {
        assertThat(after(ours, theirs))
            .as("%s hears %s", ours, theirs)
            .isEqualTo(wanted[ours.wire()][theirs.wire()]);
      }
    }
  }

  /** B-05. */
  @Test
  void itSpeaksAtOnceAndThenOnceASecond() {
    SessionTester trial = new SessionTester(settings(50, 3));
    trial.waits(0);
    assertThat(trial.sent()).containsExactly(Send.PLAIN);
    assertThat(trial.session.packet(Send.PLAIN).minTxMicros()).isEqualTo(1_000_000);
    trial.waits(10_000);
    assertThat(trial.sent()).hasSizeBetween(10, 13);
  }

  @Test
  void aStateChangeIsSentAtOnceAndUpStartsAPoll() {
    SessionTester trial = new SessionTester(settings(50, 3));
    trial.hears(says(BfdState.DOWN));
    assertThat(trial.done())
        .containsExactly(
            Send.PLAIN,
            new StateChanged(BfdState.DOWN, BfdState.INIT, StateChangeCause.PACKET_RECEIVED));
    trial.hears(says(BfdState.INIT));
    assertThat(trial.done())
        .containsExactly(
            Send.POLL,
            new StateChanged(BfdState.INIT, BfdState.UP, StateChangeCause.PACKET_RECEIVED));
    BfdControlPacket packet = trial.session.packet(Send.POLL);
    assertThat(packet.minTxMicros()).isEqualTo(50_000);
    assertThat(packet.yours()).isEqualTo(SessionTester.THEIRS);
    trial.waits(140);
    assertThat(trial.sent()).isNotEmpty().containsOnly(Send.POLL);
  }

  /** B-07: each side's poll is answered, also while both poll. */
  @Test
  void aPollIsAnsweredAtOnceAndPollsMayCross() {
    SessionTester trial = new SessionTester(settings(50, 3)).hears(says(BfdState.INIT));
    trial.done();
    trial.hears(poll(says(BfdState.UP)));
    assertThat(trial.done()).containsExactly(Send.FINAL);
    trial.hears(fin(says(BfdState.UP)));
    trial.waits(100);
    assertThat(trial.sent()).isNotEmpty().containsOnly(Send.PLAIN);
  }

  /** B-04. */
  @Test
  void intervalsAreJittered() {
    for (int multiplier : new int[] {1, 3}) {
      SessionTester trial = new SessionTester(settings(50, multiplier)).up();
      long least = Long.MAX_VALUE;
      long most = 0;
      for (int i = 0; i < 5_000; i++) {
        trial.hears(says(BfdState.UP));
        long before = trial.now;
        trial.waits((trial.session.deadlineNanos() - before + MILLI - 1) / MILLI);
        long gap = trial.session.sendAt - trial.session.sentAt;
        least = Math.min(least, gap);
        most = Math.max(most, gap);
      }
      assertThat(least).isBetween(37_500_000L, 38_000_000L);
      assertThat(most)
          .isBetween(
              multiplier == 1 ? 44_500_000L : 49_500_000L,
              multiplier == 1 ? 45_000_000L : 50_000_000L);
    }
  }

  /** B-06. */
  @Test
  void theSlowerIntervalIsNegotiated() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    trial.hears(says(BfdState.UP, 20, 300, 5));
    assertThat(trial.session.txInterval()).isEqualTo(300 * MILLI);
    assertThat(trial.session.detectionNanos()).isEqualTo(5 * 50 * MILLI);
    trial.hears(says(BfdState.UP, 70, 10, 2));
    assertThat(trial.session.txInterval()).isEqualTo(50 * MILLI);
    assertThat(trial.session.detectionNanos()).isEqualTo(2 * 70 * MILLI);
  }

  @Test
  void anIntervalThatThePeerShortensCountsForTheNextPacket() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    trial.hears(says(BfdState.UP, 50, 10_000, 3));
    trial.waits(100);
    trial.done();
    trial.hears(says(BfdState.UP));
    trial.waits(50);
    assertThat(trial.sent()).isNotEmpty();
  }

  /** B-08. */
  @Test
  void longerIntervalsWaitForTheAnswerAndShorterOnesDoNot() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    trial.on(new BfdSessionInput.SettingsReplaced(settings(200, 3)), trial.now);
    assertThat(trial.done()).containsExactly(Send.POLL);
    assertThat(trial.session.packet(Send.POLL).minTxMicros()).isEqualTo(200_000);
    assertThat(trial.session.txInterval()).as("not yet").isEqualTo(50 * MILLI);
    assertThat(trial.session.rxInterval()).as("a longer patience at once").isEqualTo(200 * MILLI);
    trial.hears(fin(says(BfdState.UP)));
    assertThat(trial.session.txInterval()).isEqualTo(200 * MILLI);

    trial.on(new BfdSessionInput.SettingsReplaced(settings(50, 3)), trial.now);
    assertThat(trial.session.txInterval()).as("shorter at once").isEqualTo(50 * MILLI);
    assertThat(trial.session.rxInterval()).as("not yet").isEqualTo(200 * MILLI);
    trial.hears(fin(says(BfdState.UP)));
    assertThat(trial.session.rxInterval()).isEqualTo(50 * MILLI);
  }

  @Test
  void whatChangesDuringAPollIsPolledForAgain() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    trial.on(new BfdSessionInput.SettingsReplaced(settings(200, 3)), trial.now);
    trial.on(new BfdSessionInput.SettingsReplaced(settings(400, 3)), trial.now);
    trial.hears(fin(says(BfdState.UP)));
    assertThat(trial.session.txInterval()).isEqualTo(50 * MILLI);
    trial.hears(fin(says(BfdState.UP)));
    assertThat(trial.session.txInterval()).isEqualTo(400 * MILLI);
  }

  /** B-09. */
  @Test
  void aDetectionTimeoutIsReportedAndThePeerForgotten() {
    SessionTester trial = new SessionTester(settings(50, 3)).up().waits(149);
    assertThat(trial.session.state()).isEqualTo(BfdState.UP);
    trial.done();
    trial.waits(1);
    assertThat(trial.done())
        .contains(
            Send.PLAIN,
            new StateChanged(BfdState.UP, BfdState.DOWN, StateChangeCause.TIMED_OUT),
            new BfdSessionAction.PeerForgotten());
    BfdControlPacket packet = trial.session.packet(Send.PLAIN);
    assertThat(packet.diagnostic()).isEqualTo(BfdDiagnostic.TIMED_OUT.wire());
    assertThat(packet.yours()).isZero();
    assertThat(packet.minTxMicros()).isEqualTo(1_000_000);
  }

  /** B-20. */
  @Test
  void theKernelsReceiveTimeDecides() {
    SessionTester trial = new SessionTester(settings(50, 3)).up().waits(140);
    // Read now, received long ago: the peer has been silent since then.
    trial.on(new BfdSessionInput.PacketReceived(says(BfdState.UP)), trial.now - 130 * MILLI);
    trial.waits(19);
    assertThat(trial.session.state()).isEqualTo(BfdState.UP);
    trial.waits(1);
    assertThat(trial.session.state()).isEqualTo(BfdState.DOWN);
  }

  /** B-10. */
  @Test
  void aPeersAdminDownHasItsOwnCause() {
    SessionTester trial = new SessionTester(settings(50, 3)).up().hears(says(BfdState.ADMIN_DOWN));
    assertThat(trial.done())
        .contains(new StateChanged(BfdState.UP, BfdState.DOWN, StateChangeCause.PEER_ADMIN_DOWN));
    assertThat(trial.session.diagnostic()).isEqualTo(BfdDiagnostic.PEER_SAID_DOWN);
  }

  @Test
  void localAdminDownIsSentAndKept() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    trial.on(new BfdSessionInput.SettingsReplaced(settings(50, 3).adminDown(true)), trial.now);
    assertThat(trial.sent()).containsExactly(Send.PLAIN);
    assertThat(trial.session.packet(Send.PLAIN).state()).isEqualTo(BfdState.ADMIN_DOWN);
    trial.hears(poll(says(BfdState.DOWN))).waits(3_000);
    assertThat(trial.sent()).as("goes on saying so").isNotEmpty().containsOnly(Send.PLAIN);
    trial.on(new BfdSessionInput.SettingsReplaced(settings(50, 3)), trial.now);
    assertThat(trial.hears(says(BfdState.DOWN)).session.state()).isEqualTo(BfdState.INIT);
  }

  /** B-13. */
  @Test
  void thePassiveRoleWaitsToBeCalled() {
    SessionTester trial = new SessionTester(settings(50, 3).passive(true)).waits(10_000);
    assertThat(trial.sent()).isEmpty();
    trial.hears(says(BfdState.DOWN));
    assertThat(trial.sent()).containsExactly(Send.PLAIN);
    trial.hears(says(BfdState.UP)).waits(150);
    assertThat(trial.session.state()).isEqualTo(BfdState.DOWN);
    assertThat(trial.sent()).as("its last word").last().isEqualTo(Send.PLAIN);
    trial.waits(10_000);
    assertThat(trial.sent()).isEmpty();
  }

  /** B-14. */
  @Test
  void aPeerThatWantsNothingPeriodicGetsNothing() {
    SessionTester trial =
        new SessionTester(settings(50, 3)).up().hears(says(BfdState.UP, 10_000, 0, 3));
    trial.done();
    trial.waits(5_000);
    assertThat(trial.sent()).isEmpty();
    trial.hears(poll(says(BfdState.UP, 10_000, 0, 3)));
    assertThat(trial.sent()).containsExactly(Send.FINAL);
  }

  /** B-16. */
  @Test
  void aPeerInDemandModeIsOnlyPolled() {
    SessionTester trial =
        new SessionTester(settings(50, 3)).up().hears(demand(says(BfdState.UP, 5_000, 50, 3)));
    trial.done();
    trial.waits(5_000);
    assertThat(trial.sent()).isEmpty();
    trial.hears(demand(says(BfdState.UP, 5_000, 50, 3)));
    trial.on(new BfdSessionInput.SettingsReplaced(settings(70, 3)), trial.now);
    trial.waits(200);
    assertThat(trial.sent()).hasSizeGreaterThan(2).containsOnly(Send.POLL);
    trial.hears(fin(demand(says(BfdState.UP, 5_000, 50, 3)))).waits(5_000);
    assertThat(trial.sent()).isEmpty();
  }

  /** B-19. */
  @Test
  void otherSettingsDisturbNothing() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    BfdSettings renamed =
        BfdSettings.of("other", settings(50, 3).ends(), Timing.every(Duration.ofMillis(50), 3));
    trial.on(new BfdSessionInput.SettingsReplaced(renamed), trial.now);
    assertThat(trial.done()).isEmpty();
    assertThat(trial.session.state()).isEqualTo(BfdState.UP);
    assertThat(trial.session.discriminator()).isEqualTo(0xcafe);
  }

  // --- our own standstill -----------------------------------------------------------------------

  /** B-22. */
  @Test
  void ourOwnStandstillIsNotThePeersSilence() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    trial.waits(100).leaps(130);
    assertThat(trial.done()).contains(new BfdSessionAction.Count(BfdCounter.HELD_UP));
    trial.waits(149);
    assertThat(trial.session.state()).as("it waits again").isEqualTo(BfdState.UP);
    trial.waits(1);
    assertThat(trial.done())
        .contains(new StateChanged(BfdState.UP, BfdState.DOWN, StateChangeCause.TIMED_OUT));
  }

  @Test
  void otherSettingsDoNotMakeItThePeersSilenceAgain() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    trial.waits(100).leaps(130);
    trial.on(new BfdSessionInput.SettingsReplaced(settings(51, 3)), trial.now).waits(100);
    assertThat(trial.session.state()).isEqualTo(BfdState.UP);
  }

  @Test
  void aStallBeyondThePeersDetectionTimeRestartsTheSession() {
    SessionTester trial = new SessionTester(settings(50, 3)).up();
    trial.leaps(1_000);
    assertThat(trial.done())
        .contains(new StateChanged(BfdState.UP, BfdState.DOWN, StateChangeCause.LOCAL_STALL));
    assertThat(trial.session.diagnostic()).isEqualTo(BfdDiagnostic.NONE);
  }

  @Test
  void aTimerThatIsALittleLateChangesNothing() {
    SessionTester trial = new SessionTester(settings(50, 3)).up().waits(145).leaps(10);
    assertThat(trial.session.state()).isEqualTo(BfdState.DOWN);
    assertThat(trial.done()).doesNotContain(new BfdSessionAction.Count(BfdCounter.HELD_UP));
  }

  /** B-23. */
  @Test
  void lostPacketsAreDoubtedOnceInASilence() {
    SessionTester trial = new SessionTester(settings(50, 3)).up().waits(149);
    trial.now += MILLI;
    trial.on(new BfdSessionInput.PacketsLost(), trial.now).leaps(0);
    assertThat(trial.session.state()).isEqualTo(BfdState.UP);
    trial.waits(149);
    trial.now += MILLI;
    trial.on(new BfdSessionInput.PacketsLost(), trial.now).leaps(0);
    assertThat(trial.session.state()).isEqualTo(BfdState.DOWN);
  }
}

package dev.sluice.director.election;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.sync.SyncSnapshot;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code track_quorum} in a pair with two services, each with one server. */
class QuorumTrackerTest {
  /** A round of checks is 2 s and the time-out of 1 s, and has a margin of 2 s. */
  private static final String CHECKS = "delay_loop 2\nconnect_timeout 1";

  private static final String SERVICES =
      Blocks.service("192.0.2.10", CHECKS, ONE)
          + Blocks.service("192.0.2.10", CHECKS, TWO)
              .replace("10 80", "10 443")
              .replace("DR", "NAT");

  private final TestPair pair =
      new TestPair(file("priority 150\ntrack_quorum"), file("track_quorum"));

  private static String file(String lines) {
    return Blocks.instance("web", 51, lines, "192.0.2.10") + SERVICES;
  }

  private static boolean isBarred(TestDirector director) {
    return director
        .last(DirectorEffect.SetVrrpHolds.class)
        .holds()
        .unforwardedAddresses()
        .containsKey(Blocks.VIP);
  }

  private static void assertStays(TestPair of) {
    of.pass(60_000);
    assertThat(of.a.all(DirectorEffect.MoveInstances.class)).isEmpty();
  }

  @Test
  void theMasterStepsDownAndReturnsOnlyAfterItHasRecovered() {
    pair.a.check(false, ONE);
    pair.pass(4_500);
    assertThat(pair.isAtA()).as("the backup may still see the same").isTrue();
    pair.pass(3_000);
    assertThat(pair.isAtA()).isFalse();
    assertThat(pair.a.warnings()).singleElement().asString().contains("does not preempt");
    var life = ProblemLifecycle.raised(ProblemCode.QUORUM_BEHIND_PEER, pair.a.view()::problems);

    pair.b.check(false, ONE);
    pair.pass(60_000);
    assertThat(isBarred(pair.a)).as("now both have the failure").isTrue();
    assertThat(pair.b.all(DirectorEffect.MoveInstances.class)).isEmpty();

    pair.b.check(true, ONE);
    for (int i = 0; i < 3; i++) {
      pair.a.check(true, ONE);
      pair.pass(15_000);
      assertThat(isBarred(pair.a)).as("its way to the server flaps").isTrue();
      pair.a.check(false, ONE);
      pair.pass(1_000);
    }
    pair.a.check(true, ONE);
    pair.pass(22_000);
    life.assertEnded();
    assertThat(isBarred(pair.a)).isFalse();
  }

  @Test
  void aFailureThatBothSeeWithinACheckRoundMovesNothingAndLeavesBothEligible() {
    pair.a.check(false, ONE);
    pair.pass(3_000);
    pair.b.check(false, ONE);
    assertStays(pair);
    assertThat(isBarred(pair.a) || isBarred(pair.b)).isFalse();

    pair.b.check(true, ONE);
    pair.pass(3_000);
    pair.a.check(true, ONE);
    assertStays(pair);
  }

  @Test
  void aBackupThatSharedTheFailureIsNotSlowedWhenTheMasterDies() {
    pair.a.check(false, ONE);
    pair.b.check(false, ONE);
    pair.pass(2_000);
    pair.b.hear(TestDirector.peer(SyncSnapshot.Stage.APART, null));
    assertThat(isBarred(pair.b)).isFalse();
  }

  @Test
  void servicesThatFailCrosswiseLeaveTheAddressWhereItIs() {
    pair.a.check(false, ONE);
    pair.b.check(false, TWO);
    assertStays(pair);
    assertThat(isBarred(pair.b)).isTrue();
    assertThat(pair.a.warnings()).singleElement().asString().contains("is still MASTER");

    pair.b.check(true, TWO);
    pair.pass(2_000);
    assertThat(pair.isAtA()).isFalse();
  }

  @Test
  void aBackupThatLacksAServiceIsNoBetter() {
    String one = Blocks.instance(100) + Blocks.service("192.0.2.10", CHECKS, ONE);
    var uneven = new TestPair(file("priority 150\ntrack_quorum"), one);
    uneven.a.check(false, ONE);
    assertStays(uneven);
  }

  @Test
  void aDirectorThatHasNotCheckedItsServersYetDoesNotPreempt() {
    TestDirector fresh = TestDirector.of(Blocks.SYNC + file("priority 150\ntrack_quorum"));
    fresh.hear(TestDirector.peer(SyncSnapshot.Stage.IN_STEP, pair.b.told()));
    assertThat(isBarred(fresh)).isTrue();

    fresh.check(true, ONE, TWO);
    assertThat(isBarred(fresh)).isFalse();
  }

  @Test
  void theKeywordOnTheMasterAloneIsEnough() {
    var one = new TestPair(file("priority 150\ntrack_quorum"), file(""));
    one.a.check(false, ONE);
    one.pass(8_000);
    assertThat(one.isAtA()).isFalse();
  }

  @Test
  void nothingMovesWithoutTheKeywordForTheOwnerOrToAReleasedPeer() {
    pair.fromB = summary -> TestPair.with(summary, null);
    for (TestPair of :
        List.of(
            pair,
            new TestPair(file("priority 150"), file("track_quorum")),
            new TestPair(file("priority 255\ntrack_quorum"), file("track_quorum")))) {
      of.a.check(false, ONE);
      assertStays(of);
    }
  }

  @Test
  void theKeywordWithoutConnectionSyncIsAWarning() {
    String text = file("track_quorum");
    assertThat(codes(text)).contains("track-quorum");
    assertThat(codes(Blocks.SYNC + text)).doesNotContain("track-quorum");
  }

  private static List<String> codes(String text) {
    return ConfigLoader.parse("test.conf", text, ConfigEnvironment.withEveryInterface("test"))
        .diagnostics()
        .stream()
        .map(Diagnostic::code)
        .toList();
  }
}

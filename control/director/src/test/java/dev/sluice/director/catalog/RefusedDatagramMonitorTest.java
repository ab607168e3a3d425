package dev.sluice.director.catalog;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckPhase;
import dev.sluice.check.CheckResult;
import dev.sluice.check.CheckTarget;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.List;
import org.junit.jupiter.api.Test;

/** ICMP errors that clients get make room for the check, and decide nothing. */
class RefusedDatagramMonitorTest {
  private static final VirtualServer.Key SYSLOG =
      new VirtualServer.Key(Blocks.VIP, 80, Protocol.UDP);
  private static final String FILE = Blocks.service().replace("TCP", "UDP").replace("DR", "FNAT");

  private final TestDirector director = TestDirector.of(FILE);

  private void refuse(int seconds, RealKey... servers) {
    for (int i = 0; i < seconds; i++) {
      List.of(servers).forEach(s -> director.give(new DirectorInput.DatagramRefused(SYSLOG, s)));
      director.pass(1_000);
    }
  }

  private List<RealKey> serving() {
    return director.view().activeTable().services().getFirst().reals().stream()
        .filter(real -> real.weight() > 0)
        .map(ServiceTable.Real::key)
        .toList();
  }

  private CheckTarget check() {
    return director.last(DirectorEffect.RunChecks.class).targets().getFirst();
  }

  private void failOnce() {
    var outcome =
        new CheckOutcome(false, null, "connection refused", 0, -1, 0, CheckOutcome.Failure.REFUSED);
    director.give(
        new DirectorInput.Checked(
            new CheckResult(
                check().id(),
                check().checker(),
                CheckPhase.GOING_DOWN,
                true,
                true,
                false,
                null,
                1,
                outcome,
                0,
                0,
                false,
                WeightReport.NONE)));
  }

  @Test
  void theCheckProbesAfterAPauseAndKeepsItUntilItsResult() {
    director.forget();
    refuse(3, ONE);
    assertThat(serving()).containsExactly(TWO);
    director.pass(1_000);
    assertThat(director.all(DirectorEffect.Recheck.class)).isEmpty();
    director.pass(1_000);
    assertThat(director.last(DirectorEffect.Recheck.class).resumed()).containsExactly(check().id());
    for (int retry = 0; retry < 3; retry++) {
      failOnce();
      director.pass(check().checker().pace().delayBeforeRetry().toMillis());
      assertThat(serving()).containsExactly(TWO);
    }
    director.check(false, ONE);
    director.check(true, ONE);
    assertThat(serving()).containsExactly(ONE, TWO);
  }

  @Test
  void forgedErrorsOnlyPauseOneServerBrieflyAndEverMoreRarely() {
    int paused = 0;
    for (int second = 0; second < 600; second++) {
      refuse(1, ONE, TWO);
      assertThat(serving()).isNotEmpty();
      paused += serving().contains(ONE) ? 0 : 1;
    }
    assertThat(paused).as("3 s each, after rests of 10 to 160 s").isEqualTo(6 * 3);
    assertThat(serving()).containsExactly(ONE, TWO);
  }

  @Test
  void noClientGoesToAStandby() {
    director.configure(FILE.replace("lb_algo rr", "lb_algo fo"));
    refuse(3, ONE);
    assertThat(serving()).containsExactly(ONE, TWO);
  }

  @Test
  void theLastServerIsNotPaused() {
    director.check(false, TWO);
    refuse(3, ONE);
    assertThat(serving()).containsExactly(ONE);
  }

  @Test
  void aPauseEndsWhenTheOtherServersAreDown() {
    refuse(3, ONE);
    assertThat(serving()).containsExactly(TWO);
    director.check(false, TWO);
    director.pass(1_000);
    assertThat(serving()).containsExactly(ONE);
  }

  @Test
  void aQuickRestartMovesNoFlow() {
    for (int restart = 0; restart < 3; restart++) {
      refuse(2, ONE);
      assertThat(serving()).containsExactly(ONE, TWO);
      director.pass(3_000);
    }
  }

  @Test
  void aCheckThatNeedsAReplyNeedsNoPause() {
    director.configure(FILE.replace("UDP_CHECK {", "UDP_CHECK {\nrequire_reply"));
    refuse(3, ONE);
    assertThat(serving()).containsExactly(ONE, TWO);
  }
}

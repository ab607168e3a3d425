package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A pool across a reload, a stop and a removal. */
class PoolReloadTest extends PoolFixture {
  @Test
  void aReloadKeepsWhatItKnows() {
    start();
    down(1);
    setup.weights = new int[] {1, 4};
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEqualTo("down3");
    assertThat(table()).isEqualTo("2:4");
    assertThat(states()).isEqualTo("degraded down unchecked");
    setup.quorum = 5;
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEqualTo("quorum-4/5");
    setup.sorry = true;
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEqualTo("sorry9");
    assertThat(table()).isEqualTo("9:1");
    setup.sorryAddress = "10.0.0.8";
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEqualTo("unsorry9 sorry8");
    setup.sorry = false;
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEqualTo("unsorry8");
    assertThat(table()).isEqualTo("2:4");
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEmpty();
  }

  @Test
  void droppingTheFailedCheckerBringsTheServerBack() {
    setup.checkers = 2;
    start();
    verdict(1, 1, false, false, null);
    setup.checkers = 1;
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEqualTo("up1");
    // A verdict about the checker that has gone is late news.
    assertThat(verdict(1, 1, false, false, null)).isEmpty();
  }

  @Test
  void aNewAlphaCheckerDoesNotTakeALiveServerDown() {
    start();
    up(1);
    down(2);
    setup.alpha = true;
    setup.checkers = 2;
    assertThat(feed(SampleInputs.reconfigured(setup.service()))).isEmpty();
    assertThat(table()).isEqualTo("1:1 3:1");
    // Server 2 keeps the old failure until the changed checker has its own verdict.
    assertThat(up(2)).isEmpty();
    assertThat(verdict(2, 1, true, false, null)).isEqualTo("up2");
  }

  @Test
  void omegaRunsTheDownScriptsAtStop() {
    setup.omega = true;
    start();
    down(2);
    assertThat(feed(new PoolInput.Stopping(false))).isEqualTo("down1 down3 quorum-0/1");
    assertThat(feed(new PoolInput.Stopping(false))).isEmpty();
    assertThat(down(1)).isEmpty();
  }

  @Test
  void aFlushAtTheStopRunsOnlyTheScriptOfTheQuorum() {
    setup.omega = true;
    start();
    assertThat(feed(new PoolInput.Stopping(true))).isEqualTo("quorum-0/1");
  }

  @Test
  void withoutOmegaAStopIsSilentButARemovalIsNot() {
    start();
    ServicePool before = pool;
    assertThat(feed(new PoolInput.Stopping(false))).isEmpty();
    pool = before;
    down(3);
    assertThat(feed(new PoolInput.Removed())).isEqualTo("down1 down2 quorum-0/1");
  }
}

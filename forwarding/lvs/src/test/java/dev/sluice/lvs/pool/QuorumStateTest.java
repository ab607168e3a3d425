package dev.sluice.lvs.pool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import org.junit.jupiter.api.Test;

/** The quorum, and the sorry server that replaces what is left. */
class QuorumStateTest extends PoolFixture {
  @Test
  void withoutASorryServerALostQuorumOnlyNotifies() {
    setup.quorum = 2;
    start();
    assertThat(down(1)).isEqualTo("down1");
    assertThat(down(2)).isEqualTo("down2 quorum-1/2");
    assertThat(table()).isEqualTo("3:1");
    assertThat(states()).isEqualTo("below_quorum down down unchecked");
    assertThat(down(3)).isEqualTo("down3");
    assertThat(states()).isEqualTo("down down down down");
    assertThat(up(1)).isEqualTo("up1");
    assertThat(up(2)).isEqualTo("up2 quorum+2/2");
  }

  @Test
  void theSorryServerReplacesAllThatRemain() {
    setup.quorum = 2;
    setup.sorry = true;
    assertThat(start()).isEqualTo("start+3/2");
    down(1);
    assertThat(down(2)).isEqualTo("down2 sorry9 quorum-1/2");
    assertThat(table()).isEqualTo("9:1");
    assertThat(pool.desiredService().reals().getFirst().method()).isEqualTo(ForwardingMethod.NAT);
    assertThat(down(3)).isEqualTo("down3");
    assertThat(up(3)).isEqualTo("up3");
    assertThat(table()).isEqualTo("9:1");
    assertThat(up(2)).isEqualTo("up2 unsorry9 quorum+2/2");
    assertThat(table()).isEqualTo("2:1 3:1");
  }

  @Test
  void inhibitedServersStayBesideTheSorryServer() {
    setup.quorum = 3;
    setup.sorry = true;
    setup.sorryInhibit = true;
    setup.inhibit = true;
    start();
    assertThat(table()).isEqualTo("1:1 2:1 3:1 9:0");
    down(1);
    assertThat(table()).isEqualTo("1:0 2:0 3:0 9:1");
  }

  @Test
  void aSorryServerThatIsAlsoARealServerStandsOnce() {
    setup.sorry = true;
    setup.sorryAddress = "10.0.0.2";
    start();
    assertThat(table()).isEqualTo("1:1 2:1 3:1");
    down(1);
    down(2);
    assertThat(down(3)).isEqualTo("down3 sorry2 quorum-0/1");
    assertThat(table()).isEqualTo("2:1");
  }

  @Test
  void aStartBelowQuorumBringsTheSorryServerWithNotice() {
    setup.alpha = true;
    setup.sorry = true;
    assertThat(start()).isEqualTo("sorry9 start-0/1");
    assertThat(table()).isEqualTo("9:1");
    assertThat(up(1)).isEqualTo("up1 unsorry9 quorum+1/1");
  }

  @Test
  void hysteresisWidensBothThresholds() {
    setup.weights = new int[] {10, 10, 10};
    setup.quorum = 20;
    setup.hysteresis = 10;
    assertThat(start()).isEqualTo("start+30/30");
    assertThat(down(1)).isEqualTo("down1");
    assertThat(down(2)).isEqualTo("down2");
    assertThat(down(3)).isEqualTo("down3 quorum-0/10");
    assertThat(up(1)).isEqualTo("up1");
    assertThat(up(2)).isEqualTo("up2");
    assertThat(up(3)).isEqualTo("up3 quorum+30/30");
  }

  /** Two of two can never be more than two. */
  @Test
  void allServersAreEnoughWhateverTheHysteresis() {
    setup.weights = new int[] {1, 1};
    setup.quorum = 2;
    setup.hysteresis = 1;
    setup.sorry = true;
    assertThat(start()).isEqualTo("start+2/2");
    assertThat(down(1)).isEqualTo("down1");
    assertThat(down(2)).isEqualTo("down2 sorry9 quorum-0/1");
    assertThat(up(1)).isEqualTo("up1");
    assertThat(table()).isEqualTo("9:1");
    assertThat(up(2)).isEqualTo("up2 unsorry9 quorum+2/2");
    assertThat(table()).isEqualTo("1:1 2:1");
  }

  @Test
  void weightZeroCarriesNoQuorum() {
    setup.weights = new int[] {0, 1};
    start();
    assertThat(table()).isEqualTo("1:0 2:1");
    assertThat(down(2)).isEqualTo("down2 quorum-0/1");
    assertThat(states()).isEqualTo("down unchecked down");
  }

  /** Else a persistent client would see its page for as long as he comes back. */
  @Test
  void aSorryServerThatIsOutKeepsNobody() {
    setup.sorry = true;
    setup.sorryInhibit = true;
    start();
    assertThat(lost()).containsExactly(false, false, false, true);
  }
}

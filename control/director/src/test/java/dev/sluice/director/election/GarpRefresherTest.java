package dev.sluice.director.election;

import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import org.junit.jupiter.api.Test;

class GarpRefresherTest {
  private final TestPair pair = new TestPair(instance(150) + service(), instance(100) + service());

  private List<DirectorEffect.SendGratuitousArp> afterABreak(TestDirector at, TestDirector peer) {
    at.hear(TestDirector.peer(Stage.APART, null));
    at.forget();
    for (int i = 0; i < 3; i++) {
      at.hear(TestDirector.peer(Stage.IN_STEP, peer.told()));
      at.pass(1_000);
    }
    return at.all(DirectorEffect.SendGratuitousArp.class);
  }

  @Test
  void aMasterSendsGarpOnceWhenItsBackupReturns() {
    assertThat(afterABreak(pair.a, pair.b))
        .singleElement()
        .satisfies(sent -> assertThat(sent.instances()).hasSize(1));
    assertThat(afterABreak(pair.b, pair.a)).isEmpty();
  }

  @Test
  void aMasterSendsGarpOnceWhenASecondMasterHasLeft() {
    pair.b.become(VrrpState.MASTER);
    pair.a.hear(TestDirector.peer(Stage.IN_STEP, pair.b.told()));
    pair.a.forget();
    pair.b.become(VrrpState.BACKUP);
    pair.pass(3_000);
    assertThat(pair.a.all(DirectorEffect.SendGratuitousArp.class)).hasSize(1);
  }

  /** The loser would draw the winner's clients, whose connections it does not know. */
  @Test
  void neitherOfTwoMastersSendsGarp() {
    pair.b.become(VrrpState.MASTER);
    assertThat(afterABreak(pair.b, pair.a)).isEmpty();
    assertThat(afterABreak(pair.a, pair.b)).isEmpty();
  }
}

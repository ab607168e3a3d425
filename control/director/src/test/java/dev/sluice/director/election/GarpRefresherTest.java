package dev.sluice.director.election;

import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.director.testing.TestPair;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Set;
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

  @Test
  void aMasterThatServesNoneOfItsClientsRepeatsGarpAtGrowingIntervals() {
    pair.a.hear(TestDirector.peer(Stage.APART, null));
    pair.a.forget();
    for (int second = 0; second < 20; second++) {
      boolean failing = second < 8;
      Set<VirtualServer.Key> web = Set.of(Blocks.WEB);
      pair.a.give(new DirectorInput.Clients(failing ? Set.of() : web, failing ? web : Set.of()));
      pair.a.pass(1_000);
    }
    assertThat(pair.a.all(DirectorEffect.SendGratuitousArp.class)).hasSize(4);
  }

  /** The loser would draw the winner's clients, whose connections it does not know. */
  @Test
  void neitherOfTwoMastersSendsGarp() {
    pair.b.become(VrrpState.MASTER);
    assertThat(afterABreak(pair.b, pair.a)).isEmpty();
    assertThat(afterABreak(pair.a, pair.b)).isEmpty();
  }
}

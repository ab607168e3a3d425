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
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GarpRefresherTest {
  private static final RealKey SERVER = new RealKey(Blocks.ip("10.0.0.21"), 80);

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

  private static List<DirectorEffect.SendGratuitousArp> whileUnserved(String text) {
    return whileUnserved(text, 9);
  }

  /** Returns the GARPs of a master that is cut off from its peer, and serves nobody for a time. */
  private static List<DirectorEffect.SendGratuitousArp> whileUnserved(String text, int seconds) {
    TestDirector director = new TestDirector();
    director.configure(text).become(VrrpState.MASTER);
    director.check(true, SERVER, Blocks.ONE);
    director.hear(TestDirector.peer(Stage.APART, null));
    director.forget();
    for (int second = 0; second < 20; second++) {
      boolean failing = second < seconds;
      Set<VirtualServer.Key> web = Set.of(Blocks.WEB);
      director.give(new DirectorInput.Clients(failing ? Set.of() : web, failing ? web : Set.of()));
      director.pass(1_000);
    }
    return director.all(DirectorEffect.SendGratuitousArp.class);
  }

  private static String natPair(String option, String addresses) {
    return "cluster {\ndirector test 192.0.2.1\ndirector lb2 192.0.2.2\n}\n"
        + instance("web", 51, option, "192.0.2.10/24\n" + addresses)
        + service("192.0.2.10", "", SERVER).replace("lb_kind DR", "lb_kind NAT");
  }

  /** This master may be the broken one, and must not take the clients back from its peer. */
  @Test
  void aNatMasterThatServesNoneOfItsClientsRepeatsOnlyTheGatewaysGarpAtGrowingIntervals() {
    assertThat(whileUnserved(natPair("", "10.0.0.1/24")))
        .hasSize(4)
        .containsOnly(
            new DirectorEffect.SendGratuitousArp(List.of(), List.of(Blocks.ip("10.0.0.1"))));
  }

  @Test
  void theLastClientsBeforeALostVlanDoNotTakeTheGatewayFromTheNewMaster() {
    assertThat(whileUnserved(natPair("", "10.0.0.1/24"), 1)).isEmpty();
  }

  @Test
  void unservedClientsRepeatNoGarpWithoutClusterQuorumNatOrSeparateGateway() {
    String nat = natPair("", "10.0.0.1/24");
    assertThat(
            List.of(
                Blocks.SYNC
                    + natPair("track_quorum", "10.0.0.1/24").replaceFirst("cluster [^}]*}", ""),
                natPair("track_quorum off", "10.0.0.1/24"),
                nat.replace("lb_kind NAT", "lb_kind DR"),
                nat.replace("10.0.0.21", "192.0.2.21")))
        .allSatisfy(text -> assertThat(whileUnserved(text)).isEmpty());
  }

  /** The loser would draw the winner's clients, whose connections it does not know. */
  @Test
  void neitherOfTwoMastersSendsGarp() {
    pair.b.become(VrrpState.MASTER);
    assertThat(afterABreak(pair.b, pair.a)).isEmpty();
    assertThat(afterABreak(pair.a, pair.b)).isEmpty();
  }
}

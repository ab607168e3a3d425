package dev.sluice.director.cluster;

import static dev.sluice.director.testing.Blocks.SYNC;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static dev.sluice.director.testing.TestDirector.peer;
import static dev.sluice.sync.SyncSnapshot.Stage.APART;
import static dev.sluice.sync.SyncSnapshot.Stage.IN_STEP;
import static dev.sluice.sync.SyncSnapshot.Stage.SNAPSHOT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Order;
import dev.sluice.director.port.Sharing;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What is sent and what is not reset while addresses move, with an order or without. */
class SharingRulesTest {
  private final TestDirector director = TestDirector.of(SYNC + instance(100) + service());

  private static Peer inSync(boolean handsOver, boolean follows) {
    return peer(IN_STEP, new DirectorSummary("lb2", handsOver, follows, List.of()));
  }

  private boolean holdsResets() {
    return director.last(Effect.HoldResets.class).hold().held();
  }

  private Sharing sharing() {
    return director.last(Effect.Share.class).sharing();
  }

  @Test
  void itFollowsAPeerThatHandsOverAndSaysSo() {
    director.hear(inSync(true, false));
    assertThat(sharing().changing()).isTrue();
    assertThat(holdsResets()).isTrue();
    assertThat(director.told().follows()).isTrue();
    assertThat(director.told().handsOver()).isFalse();

    director.hear(inSync(false, false));
    assertThat(sharing().changing()).isFalse();
    assertThat(holdsResets()).isFalse();
    assertThat(director.told().follows()).isFalse();
  }

  @Test
  void aLostPeerEndsIt() {
    director.hear(inSync(true, false));
    director.hear(peer(APART, null));
    assertThat(sharing().changing()).isFalse();
    assertThat(holdsResets()).isFalse();
  }

  @Test
  void anAnswerToItsOwnHandoverDoesNotKeepThatGoing() {
    director.become(VrrpState.MASTER);
    director.hear(inSync(false, true));
    var _ =
        director.order(new Order.Switchover(new SwitchoverOrder("web", null, false, true), false));
    assertThat(director.told().handsOver()).isTrue();

    director.pass(10_000);
    assertThat(director.told().handsOver()).isFalse();
    assertThat(sharing().changing()).isFalse();
  }

  @Test
  void theLoserSendsItsConnectionsUntilThePeerHasThem() {
    director.become(VrrpState.MASTER);
    director.hear(peer(APART, null));
    director.become(VrrpState.BACKUP);
    director.pass(6_900);
    director.hear(inSync(false, true));
    assertThat(director.told().handsOver()).as("gateways may still follow").isTrue();

    director.pass(1_000);
    director.hear(peer(SNAPSHOT, null));
    assertThat(sharing().elsewhere()).isEmpty();
    assertThat(director.told().handsOver()).isTrue();

    director.hear(inSync(false, true));
    assertThat(sharing().elsewhere()).containsExactly(WEB);
    assertThat(director.told().handsOver()).isFalse();
  }

  @Test
  void theLoserGivesUpAfterSyncWait() {
    director.become(VrrpState.MASTER);
    director.hear(peer(APART, null));
    director.become(VrrpState.BACKUP);
    director.pass(9_999);
    assertThat(sharing().elsewhere()).isEmpty();
    director.pass(1);
    assertThat(sharing().elsewhere()).containsExactly(WEB);
  }

  @Test
  void theWinnerResetsNobodyUntilItHasTheConnectionsAndHasTriedItsServers() {
    director.hear(inSync(false, false));
    assertThat(director.last(Effect.HoldResets.class).hold().isOn(1))
        .as("before the director has heard of the contest")
        .isTrue();
    director.win();
    director.pass(100);
    director.hear(inSync(true, false));
    director.pass(7_000);
    director.hear(inSync(false, false));
    assertThat(holdsResets()).as("servers are being tried").isTrue();

    director.rechecked();
    assertThat(director.last(Effect.HoldResets.class).hold().isOn(1)).isFalse();
  }

  /** A frozen peer's link looks sound until it has been silent for three seconds. */
  @Test
  void theWinnerDistrustsALinkThatMayHaveStalled() {
    director.hear(inSync(false, false));
    director.win();
    director.rechecked();
    director.pass(2_900);
    director.hear(inSync(false, false));
    assertThat(holdsResets()).isTrue();

    director.pass(200);
    director.hear(inSync(false, false));
    assertThat(holdsResets()).isFalse();
  }

  @Test
  void theWinnerGivesUpAfterSyncWait() {
    director.hear(peer(APART, null));
    director.win();
    director.pass(9_999);
    assertThat(holdsResets()).isTrue();
    director.pass(1);
    assertThat(holdsResets()).isFalse();
  }

  @Test
  void withoutSomethingToWaitForNoResetIsHeld() {
    for (String sync : List.of("", SYNC.replace("}", "sync_wait 0\n}"))) {
      TestDirector alone = TestDirector.of(sync + instance(100) + service());
      alone.hear(peer(APART, null));
      alone.win();
      assertThat(alone.all(Effect.HoldResets.class)).isNotEmpty().noneMatch(e -> e.hold().isOn(1));
    }
  }
}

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
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.director.port.SyncScope;
import dev.sluice.director.testing.SamplePeers;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What is sent and what is not reset while addresses move, with an order or without. */
class ConnectionSyncPolicyTest {
  private final TestDirector director = TestDirector.of(SYNC + instance(100) + service());

  private static Peer inSync(boolean handsOver, boolean follows) {
    return peer(IN_STEP, SamplePeers.summary("lb2", handsOver, follows, List.of()));
  }

  private boolean holdsResets() {
    return director.last(DirectorEffect.HoldResets.class).hold().held();
  }

  private SyncScope sharing() {
    return director.last(DirectorEffect.SetSyncScope.class).scope();
  }

  @Test
  void itFollowsAPeerThatHandsOverAndSaysSo() {
    director.hear(inSync(true, false));
    assertThat(sharing().handoverActive()).isTrue();
    assertThat(holdsResets()).isTrue();
    assertThat(director.told().assistingHandover()).isTrue();
    assertThat(director.told().handingOver()).isFalse();

    director.hear(inSync(false, false));
    assertThat(sharing().handoverActive()).isFalse();
    assertThat(holdsResets()).isFalse();
    assertThat(director.told().assistingHandover()).isFalse();
  }

  @Test
  void anIpvsBackupTakesTheTemplatesOfAMarkWhoseAddressesAreUnknown() {
    director.configure(
        SYNC + instance(100) + "virtual_server fwmark 7 {\n real_server 10.0.0.1 80 {\n }\n}\n");
    director.give(new DirectorInput.PlaneOpened(true));
    director.hear(inSync(false, false));
    assertThat(sharing().followedServices()).extracting(key -> key.mark()).containsExactly(7L);

    director.become(VrrpState.MASTER);
    assertThat(sharing().followedServices()).isEmpty();
  }

  @Test
  void onlyAMasterOfAllServicesHasTheTableToItself() {
    director.hear(inSync(false, false));
    assertThat(sharing().shared()).isTrue();

    director.become(VrrpState.MASTER);
    assertThat(sharing().shared()).isFalse();
  }

  @Test
  void aLostPeerEndsIt() {
    director.hear(inSync(true, false));
    director.hear(peer(APART, null));
    assertThat(sharing().handoverActive()).isFalse();
    assertThat(holdsResets()).isFalse();
  }

  @Test
  void anAnswerToItsOwnHandoverDoesNotKeepThatGoing() {
    director.become(VrrpState.MASTER);
    director.hear(inSync(false, true));
    var _ =
        director.order(
            new HandoverCommand.Switchover(new SwitchoverOrder("web", null, false, true), false));
    assertThat(director.told().handingOver()).isTrue();

    director.pass(10_000);
    assertThat(director.told().handingOver()).isFalse();
    assertThat(sharing().handoverActive()).isFalse();
  }

  @Test
  void theLoserSendsItsConnectionsUntilThePeerHasThem() {
    director.become(VrrpState.MASTER);
    director.hear(peer(APART, null));
    director.become(VrrpState.BACKUP);
    director.pass(6_900);
    director.hear(inSync(false, true));
    assertThat(director.told().handingOver()).as("gateways may still follow").isTrue();

    director.pass(1_000);
    director.hear(peer(SNAPSHOT, null));
    assertThat(sharing().excludedServices()).isEmpty();
    assertThat(director.told().handingOver()).isTrue();

    director.hear(inSync(false, true));
    assertThat(sharing().excludedServices()).containsExactly(WEB);
    assertThat(director.told().handingOver()).isFalse();
  }

  @Test
  void theLoserGivesUpAfterSyncWait() {
    director.become(VrrpState.MASTER);
    director.hear(peer(APART, null));
    director.become(VrrpState.BACKUP);
    director.pass(9_999);
    assertThat(sharing().excludedServices()).isEmpty();
    director.pass(1);
    assertThat(sharing().excludedServices()).containsExactly(WEB);
  }

  @Test
  void theWinnerResetsNoConnectionUntilItIsInSyncAndHasCheckedItsServers() {
    director.hear(inSync(false, false));
    assertThat(director.last(DirectorEffect.HoldResets.class).hold().isOn(1))
        .as("before the director has heard of the contest")
        .isTrue();
    director.win();
    director.pass(100);
    director.hear(inSync(true, false));
    director.pass(7_000);
    director.hear(inSync(false, false));
    assertThat(holdsResets()).as("servers are being tried").isTrue();

    director.rechecked();
    assertThat(director.last(DirectorEffect.HoldResets.class).hold().isOn(1)).isFalse();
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
      assertThat(alone.all(DirectorEffect.HoldResets.class))
          .isNotEmpty()
          .noneMatch(e -> e.hold().isOn(1));
    }
  }
}

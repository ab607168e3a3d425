package dev.sluice.director.readiness;

import static dev.sluice.director.testing.Blocks.SYNC;
import static dev.sluice.director.testing.Blocks.VIP;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.service;
import static dev.sluice.director.testing.TestDirector.peer;
import static dev.sluice.sync.SyncSnapshot.Stage.APART;
import static dev.sluice.sync.SyncSnapshot.Stage.IN_STEP;
import static dev.sluice.sync.SyncSnapshot.Stage.SNAPSHOT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorEnvironment;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TimedReadinessHoldsTest {
  private final TestDirector director = new TestDirector();

  private void start(SyncSnapshot.Stage stage) {
    director.peers = List.of(peer(stage, null));
    director.configure(SYNC + instance(100) + service());
  }

  private Duration beforePreempting() {
    return director.last(DirectorEffect.SetVrrpHolds.class).holds().connectionsWait();
  }

  private List<ReadinessHold> holds() {
    return director.view().holds(VIP, GatedAction.PREEMPT).stream()
        .map(ReadinessHoldStatus::hold)
        .toList();
  }

  @Test
  void connectionsAreAwaitedUntilAPeerIsInSync() {
    start(SNAPSHOT);
    assertThat(director.view().isReady()).isFalse();
    assertThat(beforePreempting()).hasSeconds(10);

    director.hear(peer(IN_STEP, null));
    assertThat(director.view().isReady()).isTrue();
    assertThat(beforePreempting()).isZero();
  }

  @Test
  void syncWaitCountsFromWhenThePlaneIsThere() {
    director.opensPlane = false;
    start(SNAPSHOT);
    director.pass(30_900);
    director.give(new DirectorInput.PlaneOpened(false));
    director.pass(9_999);
    assertThat(director.view().isReady()).isFalse();
    director.pass(1);
    assertThat(director.view().isReady()).isTrue();
  }

  /** A backup may be cut off for longer than sync_wait, and must still wait when it returns. */
  @Test
  void vrrpCountsTheTimeItself() {
    start(APART);
    director.pass(60_000);
    assertThat(holds()).isEmpty();
    assertThat(beforePreempting()).hasSeconds(10);
  }

  @Test
  void serversAreTriedAgainAfterAFault() {
    start(IN_STEP);
    director.become(VrrpState.FAULT);
    assertThat(director.all(DirectorEffect.Recheck.class)).isEmpty();
    director.become(VrrpState.BACKUP);
    assertThat(holds()).containsExactly(ReadinessHold.RECHECK);

    director.rechecked();
    assertThat(holds()).isEmpty();
    assertThat(beforePreempting()).isZero();
  }

  @Test
  void aRecheckEndsNeitherByAnOlderOneNorLaterThanSyncWait() {
    start(APART);
    director.hear(peer(IN_STEP, null));
    long first = director.last(DirectorEffect.Recheck.class).recheckId();
    director.pass(8_000);
    director.hear(peer(APART, null));
    director.hear(peer(IN_STEP, null));
    director.give(new DirectorInput.Rechecked(first));
    director.pass(9_999);
    assertThat(holds()).containsExactly(ReadinessHold.RECHECK);
    director.pass(1);
    assertThat(holds()).isEmpty();
  }

  @Test
  void withoutConnectionSyncNothingIsAwaited() {
    director.configure(instance(100) + service());
    director.become(VrrpState.FAULT);
    director.become(VrrpState.BACKUP);
    assertThat(director.all(DirectorEffect.Recheck.class)).hasSize(1);
    assertThat(beforePreempting()).isZero();
  }

  @Test
  void aPlaneOfAnotherKindWaitsForTheSyncDaemon() {
    director.environment =
        new DirectorEnvironment(
            "lb1", new DirectorEnvironment.Predecessor(false, false, true), true, Map.of());
    director.configure(
        "global_defs {\n lvs_sync_daemon eth0 inst web\n}\n" + instance(100) + service());
    assertThat(beforePreempting()).isEqualTo(TimedReadinessHolds.RELEARN_TIME);
    director.pass(106_000);
    assertThat(beforePreempting()).isZero();
  }

  private static final String SYNC_DAEMON =
      "global_defs {\n lvs_sync_daemon eth0 inst web\n}\n" + instance(150) + service();

  @Test
  void theFirstServicesWaitForTheSyncDaemonEvenAfterAReload() {
    director.configure("");
    director.pass(200_000);
    director.configure(SYNC_DAEMON);
    assertThat(beforePreempting()).isEqualTo(TimedReadinessHolds.RELEARN_TIME);
    director.pass(106_000);
    director.configure(SYNC_DAEMON);
    assertThat(beforePreempting()).isZero();
  }

  @Test
  void anInheritedTableNeedsNoWait() {
    director.environment =
        new DirectorEnvironment(
            "lb1", new DirectorEnvironment.Predecessor(true, false, false), true, Map.of());
    director.configure(SYNC_DAEMON);
    assertThat(beforePreempting()).isZero();
  }
}

package dev.sluice.director.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.testing.SamplePeers;
import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When the connections of other directors are known here. */
class ConnectionSyncGateTest {
  private static Peer peer(int number, Stage stage, boolean tried) {
    Direction way = new Direction(stage, "", 0, null);
    Direction other = new Direction(Stage.APART, "", 0, null);
    return SamplePeers.peer(
        InetAddress.ofLiteral("192.0.2." + number), tried, way, other, 0, 0, null);
  }

  private static boolean awaits(Peer... peers) {
    return ConnectionSyncGate.awaitsConnections(List.of(peers));
  }

  @Test
  void connectionsArePendingUntilThePeerIsInSync() {
    assertThat(awaits(peer(1, Stage.APART, false))).isTrue();
    assertThat(awaits(peer(1, Stage.APART, true))).isTrue();
    assertThat(awaits(peer(1, Stage.SNAPSHOT, true))).isTrue();
    assertThat(awaits(peer(1, Stage.IN_STEP, true))).isFalse();
  }

  @Test
  void aDeadPeerIsNotAwaitedIfAnotherIsInSync() {
    Peer there = peer(1, Stage.IN_STEP, true);
    assertThat(awaits(there, peer(2, Stage.APART, false))).isTrue();
    assertThat(awaits(there, peer(2, Stage.SNAPSHOT, true))).isTrue();
    assertThat(awaits(there, peer(2, Stage.APART, true))).isFalse();
  }

  @Test
  void thereIsNothingToWaitForAlone() {
    assertThat(awaits()).isFalse();
  }
}

package dev.sluice.director.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.SyncSnapshot.Way;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When the connections of other directors are known here. */
class ConnectionGateTest {
  private static Peer peer(int number, Stage stage, boolean tried) {
    Way way = new Way(stage, "", 0, null);
    Way other = new Way(Stage.APART, "", 0, null);
    return new Peer(InetAddress.ofLiteral("192.0.2." + number), tried, way, other, 0, 0, null);
  }

  private static boolean awaits(Peer... peers) {
    return ConnectionGate.awaits(List.of(peers));
  }

  @Test
  void theyAreOnTheirWayUntilThePeerIsInStep() {
    assertThat(awaits(peer(1, Stage.APART, false))).isTrue();
    assertThat(awaits(peer(1, Stage.APART, true))).isTrue();
    assertThat(awaits(peer(1, Stage.SNAPSHOT, true))).isTrue();
    assertThat(awaits(peer(1, Stage.IN_STEP, true))).isFalse();
  }

  @Test
  void aDeadPeerBesideOneInStepIsNotWaitedFor() {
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

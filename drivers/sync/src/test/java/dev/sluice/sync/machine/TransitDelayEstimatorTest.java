package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncedConnection;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The delay that a receiver adds to the idle times of copies. */
class TransitDelayEstimatorTest {
  private static final long MILLISECOND = 1_000_000;
  private static final long SENDER_AHEAD = 77_000 * MILLISECOND;
  private static final SyncedConnection.Server SERVER =
      new SyncedConnection.Server(
          new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), 80, Protocol.TCP),
          new RealKey(InetAddress.ofLiteral("10.0.0.11"), 80),
          ForwardingMethod.NAT);

  private final TransitDelayEstimator clock = new TransitDelayEstimator();

  @Test
  void aFirstPageDelayedByASlowReceiverKeepsItsAge() {
    clock.onRequest(0);
    assertThat(delayMillis(50, 2000)).isBetween(1750, 1950);
  }

  @Test
  void laterRoundsCountTheFastestReadingAsNotDelayed() {
    clock.onRequest(0);
    assertThat(delayMillis(900, 900)).as("a slow sender makes copies look older").isEqualTo(700);
    clock.onRequest(1000 * MILLISECOND);
    assertThat(delayMillis(1100, 1100)).isZero();
    assertThat(delayMillis(1200, 1500)).isEqualTo(300);
  }

  private int delayMillis(int sentMillis, int receivedMillis) {
    clock.onClock(SENDER_AHEAD + sentMillis * MILLISECOND, receivedMillis * MILLISECOND);
    var copy = new SyncedConnection(SERVER, 0, 1, 4000, ConnectionState.ESTABLISHED, 0, null);
    return 10
        * clock.addTransitDelay(List.of(copy), receivedMillis * MILLISECOND).getFirst().idle();
  }
}

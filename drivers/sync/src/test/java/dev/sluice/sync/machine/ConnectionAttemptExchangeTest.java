package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.ConnectionAttemptCounts;
import dev.sluice.sync.PeerConnectionAttempts;
import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.SyncMessage;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConnectionAttemptExchangeTest {
  private static final long SECOND = 1_000_000_000L;
  private static final InetAddress ADDRESS = InetAddress.ofLiteral("192.0.2.2");
  private static final Direction WAY = new Direction(Stage.IN_STEP, "", 0, null);
  private static final Peer PEER = new Peer(ADDRESS, true, WAY, WAY, 0, 0, 0, null, null, 0);
  private static final ConnectionAttemptCounts COUNTS =
      new ConnectionAttemptCounts(Map.of(VirtualServer.Key.ofMark(7, 4), List.of(1)));

  private int asked;
  private long clock;
  private final ConnectionAttemptExchange exchange = new ConnectionAttemptExchange(() -> asked++);
  private final ConnectionAttemptExchange.Outbox link = exchange.newOutbox();

  /** How often a caller reads a clock that advances by a second each time: twice without a wait. */
  private long clockReadings() throws InterruptedException {
    long before = clock;
    exchange.await(() -> clock += SECOND, SECOND + 1);
    return (clock - before) / SECOND;
  }

  @Test
  void afterTheOfferNothingIsSentUntilSomebodyAsks() {
    assertThat(link.drain()).containsExactly(new SyncMessage.TrafficOffer());
    assertThat(link.isUrgent()).isFalse();
    assertThat(link.drain()).isEmpty();

    exchange.onMessage(ADDRESS, new SyncMessage.TrafficRequest(), 0);
    assertThat(asked).isOne();
    exchange.publishCounts(COUNTS);
    assertThat(link.isUrgent()).isTrue();
    assertThat(link.drain()).containsExactly(new SyncMessage.Traffic(COUNTS));
    assertThat(exchange.newOutbox().drain()).containsExactly(new SyncMessage.TrafficOffer());
  }

  @Test
  void anOlderPeerIsNeitherAskedNorAwaited() throws InterruptedException {
    assertThat(exchange.request(0)).isFalse();
    assertThat(clockReadings()).isEqualTo(2);
    assertThat(exchange.trafficOf(PEER, 0))
        .isEqualTo(new PeerConnectionAttempts(PEER, null, false));
  }

  @Test
  void countsAreFetchedAboutOnceASecondAndExpire() {
    exchange.onMessage(ADDRESS, new SyncMessage.TrafficOffer(), 0);
    assertThat(exchange.request(0)).isTrue();
    assertThat(link.drain()).contains(new SyncMessage.TrafficRequest());
    exchange.onMessage(ADDRESS, new SyncMessage.Traffic(COUNTS), 1);
    assertThat(exchange.request(SECOND / 2)).isFalse();
    assertThat(exchange.request(SECOND)).isTrue();
    assertThat(exchange.trafficOf(PEER, 2 * SECOND).counts()).isEqualTo(COUNTS);
    assertThat(exchange.trafficOf(PEER, 3 * SECOND))
        .isEqualTo(new PeerConnectionAttempts(PEER, null, true));
    exchange.onClosed(ADDRESS);
    assertThat(exchange.trafficOf(PEER, SECOND).counts()).isNull();
  }

  @Test
  void aSilentPeerDelaysOnlyTheFirstCaller() throws InterruptedException {
    exchange.onMessage(ADDRESS, new SyncMessage.TrafficOffer(), 0);
    assertThat(clockReadings()).isGreaterThan(2);
    assertThat(clockReadings()).isEqualTo(2);
  }
}

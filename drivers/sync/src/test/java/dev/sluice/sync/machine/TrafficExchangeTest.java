package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.sync.PeerTraffic;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.SyncSnapshot.Way;
import dev.sluice.sync.TrafficCounts;
import dev.sluice.sync.codec.Message;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TrafficExchangeTest {
  private static final long SECOND = 1_000_000_000L;
  private static final InetAddress ADDRESS = InetAddress.ofLiteral("192.0.2.2");
  private static final Way WAY = new Way(Stage.IN_STEP, "", 0, null);
  private static final Peer PEER = new Peer(ADDRESS, true, WAY, WAY, 0, 0, null);
  private static final TrafficCounts COUNTS =
      new TrafficCounts(Map.of(VirtualServer.Key.ofMark(7, 4), List.of(1)));

  private int asked;
  private long clock;
  private final TrafficExchange exchange = new TrafficExchange(() -> asked++);
  private final TrafficExchange.Outbox link = exchange.newOutbox();

  /** How often a caller reads a clock that advances by a second each time: twice without a wait. */
  private long clockReadings() throws InterruptedException {
    long before = clock;
    exchange.await(() -> clock += SECOND, SECOND + 1);
    return (clock - before) / SECOND;
  }

  @Test
  void afterTheOfferNothingIsSentUntilSomebodyAsks() {
    assertThat(link.take()).containsExactly(new Message.OffersTraffic());
    assertThat(link.isUrgent()).isFalse();
    assertThat(link.take()).isEmpty();

    exchange.onMessage(ADDRESS, new Message.WantTraffic(), 0);
    assertThat(asked).isOne();
    exchange.answer(COUNTS);
    assertThat(link.isUrgent()).isTrue();
    assertThat(link.take()).containsExactly(new Message.Traffic(COUNTS));
    assertThat(exchange.newOutbox().take()).containsExactly(new Message.OffersTraffic());
  }

  @Test
  void anOlderPeerIsNeitherAskedNorAwaited() throws InterruptedException {
    assertThat(exchange.request(0)).isFalse();
    assertThat(clockReadings()).isEqualTo(2);
    assertThat(exchange.of(PEER, 0)).isEqualTo(new PeerTraffic(PEER, null, false));
  }

  @Test
  void countsAreFetchedAboutOnceASecondAndExpire() {
    exchange.onMessage(ADDRESS, new Message.OffersTraffic(), 0);
    assertThat(exchange.request(0)).isTrue();
    assertThat(link.take()).contains(new Message.WantTraffic());
    exchange.onMessage(ADDRESS, new Message.Traffic(COUNTS), 1);
    assertThat(exchange.request(SECOND / 2)).isFalse();
    assertThat(exchange.request(SECOND)).isTrue();
    assertThat(exchange.of(PEER, 2 * SECOND).counts()).isEqualTo(COUNTS);
    assertThat(exchange.of(PEER, 3 * SECOND)).isEqualTo(new PeerTraffic(PEER, null, true));
    exchange.onClosed(ADDRESS);
    assertThat(exchange.of(PEER, SECOND).counts()).isNull();
  }

  @Test
  void aSilentPeerDelaysOnlyTheFirstCaller() throws InterruptedException {
    exchange.onMessage(ADDRESS, new Message.OffersTraffic(), 0);
    assertThat(clockReadings()).isGreaterThan(2);
    assertThat(clockReadings()).isEqualTo(2);
  }
}

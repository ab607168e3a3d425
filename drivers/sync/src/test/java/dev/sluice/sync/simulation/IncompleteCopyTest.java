package dev.sluice.sync.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot.Direction;
import dev.sluice.sync.SyncSnapshot.Gap;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.SyncMessageSink;
import dev.sluice.sync.machine.VersionNegotiation;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a receiver shows, logs and tells its sender when the plane does not take everything. */
class IncompleteCopyTest implements SyncMessageSink {
  private static final InsertResult TAKEN = new InsertResult(1, 0, 0);
  private static final long SECOND = 1_000_000_000;

  private long now;
  private final List<SyncEvent> events = new ArrayList<>();
  private final SimulatedPeer host =
      new SimulatedPeer(new Random(1), InetAddress.ofLiteral("192.0.2.1"), () -> now, events::add);
  private final ReceivingLink link = new ReceivingLink(host, InetAddress.ofLiteral("192.0.2.2"));
  private final MemoryStore sender = new MemoryStore(1);
  private long sendersSlots = MemoryStore.SLOTS;
  private SyncMessage.Ack said = SyncMessage.Ack.NOTHING;

  @Override
  public void write(SyncMessage message) {
    said = (SyncMessage.Ack) message;
  }

  @Override
  public void flush() {}

  @Override
  public void close(String reason) {}

  @BeforeEach
  void connect() throws IOException {
    sender.packet(1, 1);
    link.onConnecting();
    var _ = link.onMessage(VersionNegotiation.createHello(7), this);
  }

  /** The round that the receiver has asked for, with one connection. */
  private void round(InsertResult result) throws IOException {
    var _ =
        link.onMessage(new SyncMessage.Round(1, said.scan(), sender.scan(), sendersSlots), this);
    var page = new SyncMessage.Connections(sender.readChanges(0, 0).connections());
    link.onInserted((ReceivingLink.Step.Insert) link.onMessage(page, this), result);
    var _ = link.onMessage(new SyncMessage.RoundEnd(), this);
  }

  private void awaitRetry(int seconds) throws IOException {
    now += seconds * SECOND;
    round(TAKEN);
    assertThat(said.scan()).as("asks for a full copy").isZero();
  }

  private Direction way() {
    return link.snapshot(host.receivers).inbound();
  }

  @ParameterizedTest
  @CsvSource({"0.5, true", "1, true", "2, false", "0, false"})
  void evictedFlowsHoldBackMovesUnlessTheSendersTableIsNoLarger(double size, boolean movable)
      throws IOException {
    sendersSlots = (long) (size * MemoryStore.SLOTS);
    round(new InsertResult(1, 0, 0, 0, 1));

    assertThat(way().isInSync()).isFalse();
    assertThat(way().isKeepingUp()).isEqualTo(movable);
    assertThat(said.overflowCount()).isEqualTo(movable ? 0 : 1);
  }

  @Test
  void anOverflowLastsUntilAFullCopyEvictsNothing() throws IOException {
    for (int second = 0; second < 300; second++) {
      now += SECOND;
      round(new InsertResult(1, 0, 0, 0, 1));
      assertThat(said.gap()).isEqualTo(Gap.EVICTED);
      assertThat(way().isKeepingUp()).as("no copy delays a switchover").isTrue();
    }

    awaitRetry(20);
    round(TAKEN);
    assertThat(way().isInSync()).isTrue();
  }

  @Test
  void ourOwnEvictionsCountWhileThePeerHasConnections() throws IOException {
    round(TAKEN);
    evictWithoutNews();
    assertThat(said.gap()).isEqualTo(Gap.EVICTED);

    for (int second = 0; second < 15; second++) {
      evictWithoutNews();
    }
    assertThat(way().isInSync()).as("its copy was empty, as a backup's is").isTrue();
  }

  private void evictWithoutNews() throws IOException {
    now += SECOND;
    var _ =
        link.onMessage(new SyncMessage.Round(1, said.scan(), sender.scan(), sendersSlots), this);
    host.store.noteEviction();
    var _ = link.onMessage(new SyncMessage.RoundEnd(), this);
  }

  @Test
  void aClashLastsUntilAFullCopyHasNone() throws IOException {
    round(new InsertResult(0, 0, 0, 1, 0));
    assertThat(said.gap()).isEqualTo(Gap.PORTS);

    awaitRetry(20);
    round(new InsertResult(0, 0, 0, 0, 0));
    assertThat(way().isInSync()).as("the same clash again").isFalse();
    assertThat(way().describeShortfall()).as("holds back no move").isNull();
    assertThat(events).hasOnlyElementsOfType(SyncEvent.Warning.class);

    awaitRetry(40);
    round(TAKEN);
    assertThat(way().isInSync()).isTrue();
    assertThat(said.gap()).isEqualTo(Gap.NONE);
  }

  @Test
  void aServiceThatThePlaneHasRefusedIsMissing() throws IOException {
    round(new InsertResult(0, 1, 0));
    assertThat(way().gap()).isEqualTo(Gap.SERVERS);

    awaitRetry(180);
    round(TAKEN);
    assertThat(way().isInSync()).isTrue();
  }

  @Test
  void onlyACopyThatFitsIsLoggedAsInSync() throws IOException {
    round(new InsertResult(0, 0, 1));
    assertThat(events).singleElement().asString().contains("not in sync: 1 did not fit");

    awaitRetry(20);
    round(TAKEN);
    assertThat(events).last().isInstanceOf(SyncEvent.InStep.class);
  }

  @Test
  void theLagGrowsThroughARetryAndABreak() throws IOException {
    round(new InsertResult(0, 0, 1));
    awaitRetry(20);
    assertThat(way().lag()).isEqualTo(Duration.ofSeconds(20));

    long _ = link.onClosed("it stopped responding", 0);
    now += 5 * SECOND;
    assertThat(way().lag()).isEqualTo(Duration.ofSeconds(25));
  }
}

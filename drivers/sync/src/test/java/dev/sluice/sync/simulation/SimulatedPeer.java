package dev.sluice.sync.simulation;

import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.ConnectedReceivers;
import dev.sluice.sync.machine.ConnectionStoreReader;
import dev.sluice.sync.machine.ConnectionStoreReader.Scan;
import dev.sluice.sync.machine.SyncLinkEnvironment;
import dev.sluice.sync.machine.SyncMessageSink;
import dev.sluice.sync.machine.VersionNegotiation;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The process of a director. */
final class SimulatedPeer implements SyncLinkEnvironment {
  final InetAddress address;
  final MemoryStore store;
  final ConnectedReceivers<SyncMessageSink> receivers = new ConnectedReceivers<>(this);
  private final SyncMessage.Hello hello;
  private final ConnectionStoreReader reader;
  private final LongSupplier clock;
  private final Consumer<SyncEvent> events;

  @Nullable Scan scan;

  /** The changes up to that scan. */
  Map<Long, Integer> scanned = Map.of();

  SimulatedPeer(
      Random random, InetAddress address, LongSupplier clock, Consumer<SyncEvent> events) {
    this.address = address;
    this.clock = clock;
    this.events = events;
    hello = VersionNegotiation.createHello(random.nextLong());
    // Few numbers, so that a table of another process often has the same one.
    store = new MemoryStore(random.nextInt(3), 1 + random.nextInt(10));
    reader = new ConnectionStoreReader(store.access()::store, clock);
  }

  void scan() {
    scan = reader.scan();
    scanned = store.ours();
  }

  @Override
  public SyncMessage.Hello hello() {
    return hello;
  }

  @Override
  public ConnectionStoreReader reader() {
    return reader;
  }

  @Override
  public @Nullable DirectorSummary summary() {
    return null;
  }

  @Override
  public long nanos() {
    return clock.getAsLong();
  }

  @Override
  public Instant instant() {
    return Instant.EPOCH.plusNanos(nanos());
  }

  @Override
  public void onEvent(SyncEvent event) {
    events.accept(event);
  }

  @Override
  public void onChange() {}

  @Override
  public void onProgress() {}

  @Override
  public void onSnapshotStarted(InetAddress peer) {}

  @Override
  public void onServerRemoved(InetAddress peer, SyncedConnection.Server server) {}

  @Override
  public @Nullable Long missingServerUsedAt(InetAddress peer) {
    return null;
  }
}

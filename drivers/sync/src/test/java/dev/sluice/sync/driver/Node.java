package dev.sluice.sync.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.DesiredSyncConfig;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.simulation.MemoryStore;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** A director of a test. All have the same port, so each has its own loopback address. */
final class Node implements AutoCloseable {
  private static final long LIMIT_NANOS = 60_000_000_000L;

  final List<SyncEvent> events = new CopyOnWriteArrayList<>();
  final MemoryStore store;
  final SyncDriver driver;

  /** As of the last call of {@code changed}: a change without one lets the tests time out. */
  volatile SyncSnapshot shown = new SyncSnapshot(0, null, List.of());

  volatile List<InetAddress> unnamed = List.of();

  Node(String own, MemoryStore store) {
    this(own, store, PeerTls::of);
  }

  /** Listens at all addresses, as outside of tests. */
  Node(MemoryStore store) {
    this.store = store;
    this.driver = SyncDriver.start(store.access(), events::add, this::onChange);
  }

  Node(String own, MemoryStore store, PeerTls.Source tls) {
    this.store = store;
    this.driver =
        new SyncDriver(
            store.access(), events::add, this::onChange, tls, InetAddress.ofLiteral(own));
  }

  private synchronized void onChange() {
    shown = driver.snapshot();
    unnamed = driver.unconfiguredReceivers();
  }

  /** Shares with these addresses. */
  Node with(Path key, int port, String... peers) {
    driver.apply(
        new DesiredSyncConfig(
            key, port, Arrays.stream(peers).map(InetAddress::ofLiteral).toList()));
    return this;
  }

  SyncSnapshot.Peer peer() {
    return shown.peers().getFirst();
  }

  boolean inStep() {
    return peer().inbound().stage() == Stage.IN_STEP;
  }

  <T extends SyncEvent> List<T> heard(Class<T> kind) {
    return events.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  static void until(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + LIMIT_NANOS;
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as(what).isLessThan(end);
      LockSupport.parkNanos(1_000_000);
    }
  }

  @Override
  public void close() {
    driver.close();
  }
}

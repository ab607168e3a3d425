package dev.sluice.bench.fleet;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.DesiredSyncConfig;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.driver.SyncDriver;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A peer of the measured daemon: the real sync driver in a network namespace of its own, with a
 * {@link SyntheticStore} and without a director. It returns the daemon's summary under its own name
 * and site, so that its summaries are as large and as frequent as real ones.
 */
final class LightPeer implements ConnectionTableAccess, AutoCloseable {
  final LabHost host;
  final SyntheticStore store;
  private final int number;
  private final SyncDriver driver = SyncDriver.start(this, _ -> {}, this::onChanged);
  private @Nullable DirectorSummary received;
  private volatile long overridesChangedNanos;

  LightPeer(LabHost host, int number, int idleConnections) {
    this.host = host;
    this.number = number;
    store = new SyntheticStore(number, idleConnections);
  }

  /** Begins to sync with the daemon, which is director 0. */
  void start(Path key) throws Exception {
    var config =
        new DesiredSyncConfig(
            key, FleetLayout.SYNC_PORT, List.of(InetAddress.ofLiteral(FleetLayout.address(0))));
    var _ =
        NetworkNamespace.in(
            host.namespaceFile(),
            () -> {
              driver.apply(config);
              return config;
            });
  }

  private synchronized void onChanged() {
    List<SyncSnapshot.Peer> peers = driver.snapshot().peers();
    DirectorSummary next = peers.isEmpty() ? null : peers.getFirst().summary();
    if (next != null && !next.equals(received)) {
      if (received != null && !Objects.equals(received.changes(), next.changes())) {
        overridesChangedNanos =
            overridesChangedNanos == 0 ? System.nanoTime() : overridesChangedNanos;
      }
      received = next;
      driver.publishSummary(asOwn(next));
    }
  }

  private DirectorSummary asOwn(DirectorSummary s) {
    var network = Net.around(InetAddress.ofLiteral(FleetLayout.address(number)), 16);
    return new DirectorSummary(
        FleetLayout.name(number),
        /* handingOver= */ false,
        s.handingOver(),
        s.syncDaemon(),
        s.routers(),
        Set.of(),
        s.tables(),
        FleetLayout.site(number),
        s.siteCommands(),
        s.health(),
        null,
        s.serverUsage(),
        new DrainStatus(false, List.of(network), true, null, null, false, null, List.of()),
        s.report(),
        s.changes(),
        s.arrivals(),
        s.primaries(),
        List.of(),
        null);
  }

  /** Whether both directions are in sync, and keep up. */
  boolean isInSync() {
    SyncSnapshot.Peer daemon = driver.snapshot().peers().getFirst();
    return daemon.inbound().isKeepingUp() && daemon.outbound().isKeepingUp();
  }

  /** How far the daemon is behind this peer's connections, or infinity if it is not in sync. */
  double lagMillis() {
    var lag = driver.snapshot().peers().getFirst().outbound().lag();
    return lag == null ? Double.POSITIVE_INFINITY : lag.toNanos() / 1e6;
  }

  /** Forgets earlier changes of the daemon's runtime overrides. */
  synchronized void watchOverrides() {
    overridesChangedNanos = 0;
  }

  /** When the first change since {@link #watchOverrides} arrived, or 0 if none has. */
  long overridesChangedNanos() {
    return overridesChangedNanos;
  }

  @Override
  public ConnectionStore store() {
    return store;
  }

  @Override
  public ConnectionStore.InsertResult insert(List<SyncedConnection> connections) {
    return store.insert(connections);
  }

  @Override
  public void close() {
    driver.close();
  }
}

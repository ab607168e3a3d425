package dev.sluice.daemon.sync;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.FailureLoggingTask;
import dev.sluice.director.peer.EmptyConnectionStore;
import dev.sluice.director.port.SyncScope;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.KernelConnectionTable;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.CopyAdmission;
import dev.sluice.sync.ipvs.KernelConnectionStore;
import dev.sluice.sync.machine.MissingServerTracker;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives connection sync, which copies connections between directors, access to the connection table
 * of the current data plane. That plane may not be loaded yet.
 *
 * <p>In the outbound direction, {@link #store} returns a view of the table that is limited to the
 * connections that the peers should get. In the inbound direction, {@link #insert} inserts a peer's
 * connections, and notes any servers that these connections use but that are not configured here.
 *
 * <p>{@link ConnectionSyncService} creates this object, and the sync threads call it. Because the
 * core thread owns the plane, insertions are submitted to that thread. The exception is sync
 * records, the UDP datagrams with which a peer's data plane reports each new connection at once.
 * They are inserted on the calling thread where the plane allows it.
 */
final class PlaneConnectionAccess implements ConnectionTableAccess {
  /**
   * The maximum number of sync records that may wait for the core thread. This is more than a
   * second's worth at the highest rate.
   */
  private static final int MAX_WAITING_RECORDS = 1 << 16;

  /** The delay before refused settings are applied again, which may load programs. */
  private static final long RETRY_DELAY_NANOS = 10_000_000_000L;

  private final ExecutorService core;
  private final LongSupplier clock;
  private final MissingServerTracker missingServers;

  private final Supplier<@Nullable DataPlane> plane;
  private final ConnectionStore emptyStore = new EmptyConnectionStore();
  private final AtomicInteger waitingRecords = new AtomicInteger();
  private volatile SyncScope scope = SyncScope.ALL;
  private volatile boolean holdsResets;
  private volatile boolean onlyTcp;
  private @Nullable ConnectionStore kernelStore;

  /** The settings for sync records that were last applied, and the plane that received them. */
  private record AppliedSettings(DataPlane plane, PlaneSyncSettings recording) {}

  private @Nullable AppliedSettings lastApplied;

  /** When the plane refused those settings, or null if it has not refused them. */
  private volatile @Nullable Long refusedNanos;

  /**
   * Creates the access.
   *
   * @param core the thread that owns the plane
   * @param clock a clock like {@link System#nanoTime}
   * @param isUnconfigured tests whether this director lacks a server of a service
   * @param isForeign tests whether only the given peer's site is meant to have a server
   */
  PlaneConnectionAccess(
      ExecutorService core,
      LongSupplier clock,
      Supplier<@Nullable DataPlane> plane,
      BiPredicate<VirtualServer.Key, RealKey> isUnconfigured,
      BiPredicate<InetAddress, Server> isForeign) {
    this.core = core;
    this.clock = clock;
    this.plane = plane;
    this.missingServers = new MissingServerTracker(isUnconfigured, isForeign);
  }

  /** Sets which connections the peers get. */
  void setSyncScope(SyncScope next) {
    scope = next;
  }

  /** Sets whether the plane is holding back TCP resets until a peer's connections have arrived. */
  void holdResets(boolean held) {
    holdsResets = held;
  }

  /**
   * Returns the plane's complete connection store, or an empty store if this director has no
   * services and needs no plane. Returns null if a plane is still to be loaded.
   */
  private @Nullable ConnectionStore unfilteredStore() {
    DataPlane currentPlane = plane.get();
    if (currentPlane == null) {
      return scope.idle() ? emptyStore : null;
    }
    KernelConnectionTable kernel = currentPlane.kernelTable();
    return kernel == null ? currentPlane.connectionStore() : storeOf(kernel);
  }

  /** A daemon opens the kernel's IPVS only once, so one store is enough. */
  private synchronized ConnectionStore storeOf(KernelConnectionTable kernel) {
    if (kernelStore == null) {
      kernelStore =
          new KernelConnectionStore(
              kernel,
              ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE),
              clock,
              Thread.ofPlatform().name("sluice-sync-list").daemon()::start);
    }
    return kernelStore;
  }

  @Override
  public @Nullable ConnectionStore store() {
    ConnectionStore all = unfilteredStore();
    return all == null ? null : scope.filter(all);
  }

  void onTable(ServiceTable table) {
    // A firewall mark can select any protocol.
    onlyTcp =
        table.services().stream()
            .allMatch(
                service -> service.key().protocol() == Protocol.TCP && service.key().mark() == 0);
  }

  @Override
  public boolean hasOnlyTcp() {
    return onlyTcp;
  }

  @Override
  public boolean isAwaitingPeers() {
    return scope.handoverActive() || holdsResets;
  }

  @Override
  public synchronized void configureSyncRecords(PlaneSyncSettings recording) {
    DataPlane currentPlane = plane.get();
    AppliedSettings next =
        currentPlane == null ? null : new AppliedSettings(currentPlane, recording);
    Long refused = refusedNanos;
    boolean retryDue = refused != null && clock.getAsLong() - refused >= RETRY_DELAY_NANOS;
    if (retryDue || !Objects.equals(next, lastApplied)) {
      lastApplied = next;
      refusedNanos = null;
      runOnCore(current -> {
        try {
          current.configureSyncRecords(recording);
        } catch (RuntimeException e) {
          refusedNanos = clock.getAsLong();
          throw e;
        }
      });
    }
  }

  @Override
  public void keepOrphans(Duration youngest, Duration oldest) {
    runOnCore(current -> {
      ConnectionStore store = current.connectionStore();
      if (store != null) {
        store.keepOrphans(youngest, oldest);
      }
    });
  }

  private void runOnCore(Consumer<DataPlane> task) {
    // The core thread's executor would drop an exception without a trace.
    core.execute(
        new FailureLoggingTask(
            "connection sync", () -> Optional.ofNullable(plane.get()).ifPresent(task)));
  }

  @Override
  public void onServerRemoved(InetAddress peer, Server server) {
    missingServers.forget(peer, server);
  }

  @Override
  public void onSnapshotStarted(InetAddress peer) {
    missingServers.clear(peer);
  }

  @Override
  public @Nullable Long missingServerUsedAt(InetAddress peer) {
    return missingServers.oldestLastUse(peer);
  }

  /**
   * Returns the servers that the peers' connections use but that are not configured here. Must be
   * called on the core thread.
   */
  List<Server> missingServers() {
    return missingServers.list(System.nanoTime());
  }

  /**
   * Returns access for the sync protocol of IPVS. sluice's own protocol omits the connections whose
   * server a peer would find anyway by hashing the client into its {@code maglev} table. The
   * protocol of IPVS cannot do that, and does not report which servers are still in use.
   */
  ConnectionTableAccess forIpvsSync() {
    return new ConnectionTableAccess() {
      @Override
      public @Nullable ConnectionStore store() {
        ConnectionStore all = unfilteredStore();
        return all == null ? null : scope.filterWithoutExemptions(all);
      }

      @Override
      public ConnectionStore.@Nullable InsertResult insert(List<SyncedConnection> connections) {
        return PlaneConnectionAccess.this.insert(connections);
      }
    };
  }

  @Override
  public ConnectionStore.@Nullable InsertResult insert(List<SyncedConnection> connections) {
    return insert(null, connections, new CopyAdmission.OwnSite());
  }

  @Override
  public ConnectionStore.@Nullable InsertResult insert(
      @Nullable InetAddress peer, List<SyncedConnection> connections, CopyAdmission admission) {
    if (plane.get() == null && !scope.idle()) {
      return null;
    }
    long arrived = clock.getAsLong();
    try {
      return core.submit(
              () -> {
                ConnectionStore store = store();
                if (store == null) {
                  return null;
                }
                long now = clock.getAsLong();
                List<SyncedConnection> aged =
                    SyncedConnection.afterWaiting(connections, now - arrived);
                return peer == null
                    ? store.insert(aged)
                    : missingServers.insert(peer, aged, now, all -> admission.insert(store, all));
              })
          .get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    } catch (ExecutionException e) {
      throw new IllegalStateException(
          "connections of another director could not be added to the connection table: "
              + e.getCause(),
          e);
    }
  }

  /**
   * Inserts the connections of sync records. The core thread may be busy or starved of CPU, so it
   * gets only those that the plane cannot insert on the calling thread.
   */
  @Override
  public void insertSyncRecords(List<SyncedConnection> handshakes, long readNanos) {
    LongSupplier waited = () -> clock.getAsLong() - readNanos;
    ConnectionStore currentStore = store();
    List<SyncedConnection> remaining =
        currentStore == null ? List.of() : currentStore.insertSyncRecords(handshakes, waited);
    if (remaining.isEmpty()) {
      return;
    }
    if (waitingRecords.get() > MAX_WAITING_RECORDS) {
      // The backlog is full, so wait for the core thread. If the socket overflows meanwhile, gaps
      // in the records' sequence numbers reveal the loss.
      var _ = insert(SyncedConnection.afterWaiting(remaining, waited.getAsLong()));
      return;
    }
    waitingRecords.addAndGet(remaining.size());
    core.execute(
        new FailureLoggingTask(
            "entering records",
            () -> {
              waitingRecords.addAndGet(-remaining.size());
              ConnectionStore store = store();
              if (store != null) {
                var _ = store.insert(SyncedConnection.afterWaiting(remaining, waited.getAsLong()));
              }
            }));
  }
}

package dev.sluice.daemon.sync;

import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.SyncScope;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.report.source.SyncStateSource;
import dev.sluice.sync.ConnectionAttemptCounts;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.DesiredSyncConfig;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerConnectionAttempts;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.driver.SyncDriver;
import dev.sluice.sync.machine.ConnectionAttemptExchange;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs connection sync ({@code connection_sync}), which copies connections to the other directors
 * (the peers), so that they survive a failover. Its links also carry each director's status summary
 * and traffic counts.
 *
 * <p>This class connects the {@link SyncDriver} to the {@code Director} class, which makes the
 * daemon's decisions. {@link #apply} starts, updates or stops the driver. {@code Director} decides
 * which connections the peers get ({@link #setSyncScope}) and what they learn about this host
 * ({@link #publishSummary}). Whenever the state of a peer changes, it gets the state of all peers
 * as an input.
 *
 * <p>{@link #apply} and {@link #close} must be called by one thread at a time: the core thread, and
 * the main thread when the daemon stops. Any thread may call the other methods.
 */
public final class ConnectionSyncService implements SyncStateSource, AutoCloseable {
  /**
   * How long to wait for the peers' traffic counts. This allows a round trip between distant sites,
   * and is short enough for {@code sluice status}.
   */
  private static final long TRAFFIC_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private final Consumer<JournalEvent> journal;
  private final PlaneConnectionAccess connections;
  private final Runnable onPeersChanged;
  private final ConnectionAttemptExchange traffic;
  private final Consumer<List<byte[]>> onAdvertKeys;
  private volatile @Nullable SyncDriver driver;
  private volatile @Nullable DirectorSummary summary;

  /**
   * Creates the service. The driver does not start until {@link #apply} is called.
   *
   * @param core the thread that owns the plane
   * @param localTraffic supplies this director's traffic counts when a peer requests them; called
   *     on the core thread
   * @param onAdvertKeys see {@link SyncDriver#onAdvertKeys}
   */
  public ConnectionSyncService(
      DirectorLoop director,
      ExecutorService core,
      Supplier<@Nullable DataPlane> plane,
      Consumer<JournalEvent> journal,
      Supplier<ConnectionAttemptCounts> localTraffic,
      Consumer<List<byte[]>> onAdvertKeys) {
    this.journal = journal;
    this.onAdvertKeys = onAdvertKeys;
    this.traffic = new ConnectionAttemptExchange(() -> onTrafficRequested(core, localTraffic));
    this.connections =
        new PlaneConnectionAccess(
            core,
            System::nanoTime,
            plane,
            director.view()::lacksServer,
            (peer, to) -> director.view().isOtherSiteServer(peer, to.service(), to.real()));
    this.onPeersChanged = director.stateChangeListener(this::peersInput);
  }

  /**
   * Applies the settings, and returns the state of the peers. Links whose settings are unchanged
   * stay connected.
   *
   * @param settings the {@code connection_sync} block, or null to close all links
   */
  public DirectorInput.Peers apply(@Nullable ConnectionSync settings) {
    if (settings == null) {
      SyncDriver running = driver;
      if (running != null) {
        // Unlike a stop of the daemon, this also turns off the plane's part of connection sync.
        running.apply(null);
      }
      close();
      return peersInput();
    }
    SyncDriver current = driver;
    if (current == null) {
      current =
          SyncDriver.start(
              connections, event -> journal.accept(new JournalEvent.Sync(event)), onPeersChanged);
      current.setTrafficExchange(traffic);
      current.onAdvertKeys(onAdvertKeys);
      driver = current;
      DirectorSummary last = summary;
      if (last != null) {
        current.publishSummary(last);
      }
    }
    // All directors may share one configuration file, in which case the peers include this
    // director.
    Set<InetAddress> local = localAddresses();
    List<InetAddress> others = settings.peers().stream().filter(p -> !local.contains(p)).toList();
    current.apply(new DesiredSyncConfig(settings.key(), settings.port(), others));
    return peersInput();
  }

  private static Set<InetAddress> localAddresses() {
    try (var netlink = RtnetlinkClient.open()) {
      return netlink.addresses().stream()
          .map(InterfaceAddress::address)
          .collect(Collectors.toSet());
    } catch (SyscallException e) {
      return Set.of();
    }
  }

  private DirectorInput.Peers peersInput() {
    SyncDriver current = driver;
    return current == null
        ? new DirectorInput.Peers(List.of(), List.of())
        : new DirectorInput.Peers(current.snapshot().peers(), current.unconfiguredReceivers());
  }

  /** Sets the summary of this director's state that the peers receive. */
  public void publishSummary(DirectorSummary next) {
    summary = next;
    SyncDriver current = driver;
    if (current != null) {
      current.publishSummary(next);
    }
  }

  private void onTrafficRequested(
      ExecutorService core, Supplier<ConnectionAttemptCounts> localTraffic) {
    core.execute(() -> {
      traffic.publishCounts(localTraffic.get());
      wakeLinks();
    });
  }

  private void wakeLinks() {
    SyncDriver current = driver;
    if (current != null) {
      current.onTrafficMessagePending();
    }
  }

  /**
   * Fetches the peers' traffic counts for {@link #peerTraffic}. This may block, so it must not be
   * called on the core thread.
   */
  public void fetchTraffic() {
    if (traffic.request(System.nanoTime())) {
      wakeLinks();
    }
    try {
      traffic.await(System::nanoTime, TRAFFIC_TIMEOUT_NANOS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the traffic counts that each peer has sent recently. */
  public List<PeerConnectionAttempts> peerTraffic() {
    SyncSnapshot current = snapshot();
    return current == null
        ? List.of()
        : current.peers().stream().map(peer -> traffic.trafficOf(peer, System.nanoTime())).toList();
  }

  /** Sets which connections the peers get. */
  public void setSyncScope(SyncScope next) {
    connections.setSyncScope(next);
    SyncDriver current = driver;
    if (current != null) {
      current.onSharingChanged();
    }
  }

  /**
   * Sets whether the plane drops the TCP segments of unknown connections instead of resetting them,
   * because a peer's connections are still on their way. During that time the director is notified
   * of each batch of connections from a peer.
   */
  public void holdResets(boolean held) {
    connections.holdResets(held);
  }

  /** Reports the table that the data plane has got. */
  public void onTable(ServiceTable table) {
    connections.onTable(table);
  }

  /** See {@link SyncDriver#prepareTakeover}. */
  public void prepareTakeover() {
    SyncDriver current = driver;
    if (current != null) {
      current.prepareTakeover();
    }
  }

  /** Returns access to this director's connections for the IPVS sync daemons. */
  public ConnectionTableAccess ipvsSyncAccess() {
    return connections.forIpvsSync();
  }

  /** Returns whether connection sync is running. */
  public boolean isRunning() {
    return driver != null;
  }

  @Override
  public List<Server> missing() {
    return isRunning() ? connections.missingServers() : List.of();
  }

  @Override
  public @Nullable SyncSnapshot snapshot() {
    SyncDriver current = driver;
    return current == null ? null : current.snapshot();
  }

  /** Closes all links and stops the driver. */
  @Override
  public void close() {
    SyncDriver current = driver;
    if (current != null) {
      driver = null;
      current.close();
    }
  }
}

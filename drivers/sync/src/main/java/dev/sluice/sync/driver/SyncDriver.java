package dev.sluice.sync.driver;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.DesiredSyncConfig;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.machine.ConnectionAttemptExchange;
import dev.sluice.sync.machine.InboundLinkTable;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.VersionNegotiation;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of connection sync, which copies connections between directors so that they
 * survive a failover. The driver also carries each director's {@link DirectorSummary} to its peers.
 *
 * <p>The daemon's {@code ConnectionSyncService} creates the driver and passes it the desired state.
 * The driver then runs these threads:
 *
 * <ul>
 *   <li>a {@link SyncReceiverTask} for each configured peer, which pulls that peer's connections;
 *   <li>a {@link PeerAcceptor}, which starts a {@link SyncSenderTask} for each director that
 *       connects;
 *   <li>a {@link ConnectionChangeScanner}, which finds the changed connections for all senders;
 *   <li>a {@link SyncRecordListener}, which receives the peers' UDP reports of new connections.
 * </ul>
 *
 * <p>The threads run in the network namespace of the thread that calls {@link #apply}. The methods
 * are thread-safe, and only {@link #prepareTakeover} waits for one of these threads.
 */
public final class SyncDriver implements AutoCloseable {
  private final ConnectionTableAccess access;
  private final Consumer<SyncEvent> events;
  private final Runnable onChanged;
  private final PeerTls.Source source;
  private final @Nullable InetAddress bindAddress;
  private final InboundLinkTable<SyncReceiverTask> peers =
      new InboundLinkTable<>(SyncReceiverTask::close);
  private @Nullable SyncDriverContext context;
  private @Nullable PeerAcceptor acceptor;
  private @Nullable DirectorSummary localSummary;
  private @Nullable ConnectionAttemptExchange traffic;
  private Consumer<List<byte[]>> advertKeys = _ -> {};
  private boolean closed;

  /**
   * The running components, published for readers that do not take the driver's lock; null while
   * sync is off.
   */
  private volatile @Nullable Running running;

  private record Running(
      SyncDriverContext context, PeerAcceptor acceptor, List<ReceivingLink> peers) {}

  /**
   * Creates a driver with a custom source of keys.
   *
   * @param bindAddress the address to listen on, or null for all addresses
   */
  SyncDriver(
      ConnectionTableAccess access,
      Consumer<SyncEvent> events,
      Runnable onChanged,
      PeerTls.Source source,
      @Nullable InetAddress bindAddress) {
    this.access = access;
    this.events = events;
    this.onChanged = onChanged;
    this.source = source;
    this.bindAddress = bindAddress;
  }

  /**
   * Creates a driver, which is inactive until {@link #apply} is called.
   *
   * @param events receives events on any thread; must not block
   * @param onChanged called on any thread after each change of what {@link #snapshot} or {@link
   *     #unconfiguredReceivers} returns; must not block. Changes of counters and lag are reported
   *     only every few seconds, unless a state has just changed or a handover is in progress.
   */
  public static SyncDriver start(
      ConnectionTableAccess access, Consumer<SyncEvent> events, Runnable onChanged) {
    return new SyncDriver(access, events, onChanged, PeerTls::of, null);
  }

  /**
   * Applies a configuration. Links to peers that remain configured are not interrupted. The key
   * file is read again, and links whose key it no longer contains are closed.
   *
   * @param desired the desired state, or null to turn connection sync off
   */
  public void apply(@Nullable DesiredSyncConfig desired) {
    reconcile(desired);
    onChanged.run();
  }

  private synchronized void reconcile(@Nullable DesiredSyncConfig desired) {
    if (closed || desired == null) {
      if (context != null) {
        context.configureSyncRecords(PlaneSyncSettings.OFF);
      }
      stop();
      return;
    }
    SyncDriverContext ctx = context == null ? createContext() : context;
    ctx.keys.setFile(desired.keyFile());
    ctx.peers = Set.copyOf(desired.peers());
    PeerAcceptor openAcceptor = ensureAcceptor(ctx, desired.port());
    peers.apply(desired.peers(), peer -> startReceiver(ctx, peer, desired.port()));
    ctx.links = peers().stream().map(driver -> driver.receiving).toList();
    running = new Running(ctx, openAcceptor, ctx.links);
    try {
      ensureRecordListener(ctx, desired.port()).peers(peers());
    } finally {
      // The links work without the listener, and must not keep a key that has been removed.
      SyncDriverContext.startThread("key", () -> readKey(ctx));
    }
  }

  private SyncDriverContext createContext() {
    var created =
        new SyncDriverContext(
            access,
            events,
            onChanged,
            source,
            VersionNegotiation.createHello(new SecureRandom().nextLong()));
    created.summary = localSummary;
    created.traffic = traffic;
    created.keys.advertKeys = advertKeys;
    SyncDriverContext.startThread(
        "scanner", ThreadSupervisor.restarting(created.scanner::isClosed, created.scanner));
    // This comes last, so that the next call starts over if no thread was available.
    context = created;
    return created;
  }

  private void readKey(SyncDriverContext ctx) {
    long generation = ctx.keys.generation();
    do {
      PeerTls _ = ctx.keys.reloadIfNeeded();
      ctx.receivers.links().forEach(ctx.keys::closeIfKeyDropped);
      peers().forEach(SyncReceiverTask::checkKey);
      ctx.onSyncRecordSettingsChanged();
    } while (ctx.keys.awaitRetry(generation) && !ctx.scanner.isClosed());
  }

  private SyncRecordListener ensureRecordListener(SyncDriverContext ctx, int port) {
    SyncRecordListener listener = ctx.listener;
    if (listener == null || listener.port != port) {
      stopListening(ctx);
      listener = new SyncRecordListener(ctx, bindAddress, port);
      ctx.listener = listener;
    }
    return listener;
  }

  private static void stopListening(SyncDriverContext ctx) {
    SyncRecordListener listener = ctx.listener;
    ctx.listener = null;
    if (listener != null) {
      listener.close();
    }
  }

  private synchronized List<SyncReceiverTask> peers() {
    return peers.all();
  }

  private PeerAcceptor ensureAcceptor(SyncDriverContext ctx, int port) {
    if (acceptor != null && acceptor.port != port) {
      acceptor.close();
      acceptor = null;
      peers.clear();
    }
    if (acceptor == null) {
      var opened = new PeerAcceptor(ctx, bindAddress, port);
      try {
        SyncDriverContext.startThread(
            "acceptor", ThreadSupervisor.restarting(opened::isClosed, opened));
      } catch (RuntimeException | Error e) {
        // Without its thread, the acceptor would hold the port and never accept a peer.
        opened.close();
        throw e;
      }
      acceptor = opened;
    }
    return acceptor;
  }

  private static SyncReceiverTask startReceiver(SyncDriverContext ctx, InetAddress peer, int port) {
    var driver = new SyncReceiverTask(ctx, peer, port);
    SyncDriverContext.startThread(
        "receiver", ThreadSupervisor.restarting(driver.receiving::isStopped, driver));
    return driver;
  }

  /** Publishes this director's summary. All connected receivers get it shortly afterwards. */
  public synchronized void publishSummary(DirectorSummary summary) {
    localSummary = summary;
    if (context != null) {
      context.summary = summary;
      context.scanner.wake();
    }
  }

  /**
   * Makes the links carry the messages with which directors exchange their counts of connection
   * attempts. Call this method before the first {@link #apply}.
   */
  public synchronized void setTrafficExchange(ConnectionAttemptExchange exchange) {
    traffic = exchange;
  }

  /**
   * Registers a consumer for the keys that authenticate the copies of VRRP adverts that directors
   * send over UDP. It is called after each read of the key file, on the reading thread, and gets an
   * empty list if there is no key. Call this method before the first {@link #apply}.
   */
  public synchronized void onAdvertKeys(Consumer<List<byte[]>> consumer) {
    advertKeys = consumer;
  }

  /**
   * Wakes the senders, because the {@link ConnectionAttemptExchange} has a message for them to
   * send.
   */
  public void onTrafficMessagePending() {
    Running current = running;
    if (current != null) {
      current.context.scanner.wakeSenders();
    }
  }

  /** Imports the sync records that are waiting. It waits for that, but only for milliseconds. */
  public void prepareTakeover() {
    Running current = running;
    SyncRecordListener listener = current == null ? null : current.context.listener;
    if (listener != null) {
      listener.importNow();
    }
  }

  /** Triggers a scan soon, because the rules for which connections are sent have changed. */
  public void onSharingChanged() {
    Running current = running;
    if (current != null) {
      current.context.scanner.wake();
    }
  }

  /**
   * Returns the directors that receive the local connections but are not configured as peers; any
   * host with the key may do so. A peer that connects from another of its addresses is also listed,
   * until the inbound link to it has identified it.
   */
  public List<InetAddress> unconfiguredReceivers() {
    Running current = running;
    return current == null
        ? List.of()
        : current.context.receivers.unconfiguredReceivers(current.peers);
  }

  /** Returns the current state of all peers. The call is cheap, and does no socket or file I/O. */
  public SyncSnapshot snapshot() {
    Running current = running;
    if (current == null) {
      return new SyncSnapshot(0, null, List.of());
    }
    String fault = current.context.keys.fault();
    SyncRecordListener listener = current.context.listener;
    return new SyncSnapshot(
        current.acceptor.port,
        fault.isEmpty()
            ? current.acceptor.fault()
            : new Diagnosis(fault, "give every director a readable copy of the same key file"),
        current.peers.stream()
            .filter(peer -> !peer.isSelf())
            .map(peer -> peer.snapshot(current.context.receivers))
            .toList(),
        listener == null ? Map.of() : listener.states());
  }

  private void stop() {
    running = null;
    peers.clear();
    if (acceptor != null) {
      acceptor.close();
      acceptor = null;
    }
    if (context != null) {
      // Stop the listener first. Otherwise it would tell the data plane to stop sending sync
      // records to each peer whose link closes, although the data plane may outlive this daemon.
      stopListening(context);
      context.receivers.links().forEach(PeerLink::close);
      context.scanner.close();
      context = null;
    }
  }

  /**
   * Closes all links. A data plane that outlives the daemon keeps sending its sync records, the UDP
   * reports of new connections.
   */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      stop();
    }
    onChanged.run();
  }
}

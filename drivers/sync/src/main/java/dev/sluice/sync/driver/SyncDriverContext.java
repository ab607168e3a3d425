package dev.sluice.sync.driver;

import dev.sluice.linux.thread.ThreadSupervisor;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.codec.SyncMessage.Hello;
import dev.sluice.sync.machine.ConnectedReceivers;
import dev.sluice.sync.machine.ConnectionAttemptExchange;
import dev.sluice.sync.machine.ConnectionStoreReader;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.SyncLinkEnvironment;
import dev.sluice.sync.machine.SyncRecordRecipients;
import dev.sluice.sync.machine.SyncTiming;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The objects that all threads of one {@link SyncDriver} share. The driver copies connections
 * between directors: a <em>sender</em> thread sends the local connections to each director that
 * connects, and a <em>receiver</em> thread pulls those of each peer. They share:
 *
 * <ul>
 *   <li>the cluster's keys, which authenticate the links;
 *   <li>the scanner, which finds the changed connections that the senders send in batches, called
 *       <em>rounds</em>;
 *   <li>the list of the directors that have connected to receive these rounds;
 *   <li>the listener for, and the recipients of, <em>sync records</em>, the UDP datagrams with
 *       which a data plane reports each new connection at once;
 *   <li>the <em>summary</em>, the state that this director publishes to its peers.
 * </ul>
 *
 * <p>This class also implements {@link SyncLinkEnvironment}, and so connects the protocol's state
 * machines to the real clock, the data plane and the daemon's callbacks. The driver creates it when
 * connection sync starts. Any thread may use it.
 */
final class SyncDriverContext implements SyncLinkEnvironment {
  private static final int MAX_REPORTED_BUGS = 10;

  /** With more peers, the fixed costs of rounds and of their reports outweigh the connections. */
  private static final int MANY_PEERS = 16;

  private static final long MANY_PEERS_PROGRESS_NANOS = 250_000_000;

  final ConnectionTableAccess access;
  final Consumer<SyncEvent> events;

  /** Called after each change of the state that {@link SyncDriver#snapshot} reports. */
  final Runnable onChanged;

  private final Hello localHello;
  private final ConnectionStoreReader reader;
  final ClusterKeyLoader keys;
  final RefusedHandshakeReporter refusals;
  final ConnectionChangeScanner scanner;
  final ConnectedReceivers<PeerLink> receivers;
  final SyncRecordRecipients recipients = new SyncRecordRecipients();
  volatile @Nullable SyncRecordListener listener;
  private boolean syncRecordsDisabled;
  private volatile long lastProgressNanos = System.nanoTime();
  volatile Set<InetAddress> peers = Set.of();
  volatile List<ReceivingLink> links = List.of();

  /**
   * Exchanges the counts of recent connection attempts, which the protocol calls traffic, with the
   * peers; null if the daemon has set no exchange.
   */
  volatile @Nullable ConnectionAttemptExchange traffic;

  /** The summary that this director publishes to its peers; null until the first one is set. */
  volatile @Nullable DirectorSummary summary;

  /** The code locations of the bugs that have been reported, so that each is reported only once. */
  private final Set<String> reportedBugLocations = ConcurrentHashMap.newKeySet();

  SyncDriverContext(
      ConnectionTableAccess access,
      Consumer<SyncEvent> events,
      Runnable onChanged,
      PeerTls.Source source,
      Hello localHello) {
    this.access = access;
    this.events = events;
    this.onChanged = onChanged;
    this.localHello = localHello;
    this.keys = new ClusterKeyLoader(source, events, onChanged);
    this.refusals = new RefusedHandshakeReporter(events);
    this.receivers = new ConnectedReceivers<>(this);
    this.reader = new ConnectionStoreReader(access::store, System::nanoTime);
    this.scanner =
        new ConnectionChangeScanner(
            reader,
            () -> access.hasOnlyTcp() && !isUrgent(),
            () -> hasManyPeers() && !access.isAwaitingPeers(),
            this::closeStalledLinks,
            this::reportBug);
  }

  @Override
  public Hello hello() {
    return localHello;
  }

  @Override
  public ConnectionStoreReader reader() {
    return reader;
  }

  @Override
  public @Nullable DirectorSummary summary() {
    return summary;
  }

  @Override
  public @Nullable ConnectionAttemptExchange traffic() {
    return traffic;
  }

  @Override
  public List<ReceivingLink> peers() {
    return links;
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public Instant instant() {
    return Instant.now();
  }

  @Override
  public void onChange() {
    scanner.wake();
    onChanged.run();
  }

  @Override
  public void onProgress() {
    // Progress notifications are rate limited. Each one makes the director reconcile, which costs
    // more than syncing a thousand connections.
    long now = nanos();
    long elapsed = now - lastProgressNanos;
    boolean urgent = isUrgent() && (!hasManyPeers() || elapsed > MANY_PEERS_PROGRESS_NANOS);
    if (urgent || elapsed > SyncTiming.IDLE_DELAY_NANOS) {
      lastProgressNanos = now;
      onChanged.run();
    }
  }

  private boolean hasManyPeers() {
    return links.size() > MANY_PEERS;
  }

  /**
   * Returns whether progress must be reported without delay. That is so while the director waits
   * for its peers, as in a planned move of VIPs, and for a few seconds after this director or a
   * link has changed its state. At other times nobody waits for the next round or sync record.
   */
  boolean isUrgent() {
    return scanner.wasWokenRecently() || access.isAwaitingPeers();
  }

  @Override
  public void onEvent(SyncEvent event) {
    // InStep says that this director is in sync with the peer, so the peer's next refusal is worth
    // logging again.
    if (event instanceof SyncEvent.InStep inSync) {
      refusals.forget(inSync.peer());
    }
    events.accept(event);
  }

  @Override
  public void onSnapshotStarted(InetAddress peer) {
    access.onSnapshotStarted(peer);
  }

  @Override
  public void onServerRemoved(InetAddress peer, SyncedConnection.Server server) {
    access.onServerRemoved(peer, server);
  }

  @Override
  public @Nullable Long missingServerUsedAt(InetAddress peer) {
    return access.missingServerUsedAt(peer);
  }

  /** Called when the recipients of sync records, or the keys, have changed. */
  void onSyncRecordSettingsChanged() {
    SyncRecordListener current = listener;
    if (current != null) {
      current.wake();
    }
  }

  /**
   * Passes the settings for sync records to the data plane. All calls after {@link
   * PlaneSyncSettings#OFF} are ignored, so that a listener that is still stopping cannot turn the
   * records on again.
   */
  synchronized void configureSyncRecords(PlaneSyncSettings settings) {
    if (!syncRecordsDisabled) {
      syncRecordsDisabled = !settings.syncEnabled();
      access.configureSyncRecords(settings);
    }
  }

  /**
   * Closes the links to receivers that have stopped reading. Their sender threads are blocked in a
   * write, and cannot time out by themselves.
   */
  private void closeStalledLinks() {
    for (PeerLink link : receivers.links()) {
      if (link.isWriteStalled(SyncTiming.ACK_TIMEOUT_NANOS)) {
        link.close(
            "it read nothing for " + SyncTiming.toSeconds(SyncTiming.ACK_TIMEOUT_NANOS) + " s");
      }
    }
  }

  /** Reports an unexpected exception, which is a bug in sluice. It ends only the affected link. */
  void reportBug(RuntimeException e) {
    ThreadSupervisor.failed("connection sync", e);
    String location = e.getStackTrace().length == 0 ? "?" : e.getStackTrace()[0].toString();
    if (reportedBugLocations.size() < MAX_REPORTED_BUGS && reportedBugLocations.add(location)) {
      events.accept(
          new SyncEvent.Warning(
              "a bug in sluice disturbs the synchronisation of connections; please report it: "
                  + e
                  + " at "
                  + location));
    }
  }

  /** Starts a daemon thread, which inherits the caller's network namespace. */
  static void startThread(String name, Runnable task) {
    Thread thread = new Thread(task, "sluice-sync-" + name);
    thread.setDaemon(true);
    thread.start();
  }
}

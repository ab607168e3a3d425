package dev.sluice.sim.cluster;

import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.director.peer.EmptyConnectionStore;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.SyncScope;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.machine.ConnectedReceivers;
import dev.sluice.sync.machine.ConnectionStoreReader;
import dev.sluice.sync.machine.ConnectionStoreReader.Scan;
import dev.sluice.sync.machine.InboundLinkTable;
import dev.sluice.sync.machine.MissingServerTracker;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.SyncLinkEnvironment;
import dev.sluice.sync.machine.SyncTiming;
import dev.sluice.sync.machine.VersionNegotiation;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a daemon's connection sync, which copies connection entries between directors so that
 * connections survive a failover. It owns one {@link InboundSyncLink} per configured peer and one
 * {@link OutboundSyncLink} per accepted socket, which wrap the real protocol state machines.
 *
 * <p>It also scans the local connection table for changes, at the interval of {@link SyncTiming}.
 * To save simulation time, a scan runs only if it could find something or a heartbeat is due.
 */
final class SimulatedSyncThread implements SyncLinkEnvironment {
  private static final long SCAN_INTERVAL_NANOS = SyncTiming.scanInterval(0, /* slowly= */ false);

  final SimulatedThread thread;
  final SimulatedDaemon daemon;
  final SimulatedHost host;

  private final DiscreteEventScheduler.Timer scanner;
  private final long scanPhaseNanos;
  private final ConnectionStoreReader reader = new ConnectionStoreReader(this::store, this::nanos);
  private final MissingServerTracker missing;
  private final InboundLinkTable<InboundSyncLink> incoming =
      new InboundLinkTable<>(InboundSyncLink::close);

  private final List<OutboundSyncLink> accepted = new ArrayList<>();
  private List<ReceivingLink> links = List.of();
  private ConnectedReceivers<SimulatedSyncSocket> receivers = new ConnectedReceivers<>(this);
  private SyncMessage.Hello hello;
  private SyncScope sharing = SyncScope.ALL;

  /** Stands in for the connection table while the sync scope is idle, and is otherwise null. */
  private @Nullable ConnectionStore emptyStore;

  private @Nullable DirectorSummary summary;
  private @Nullable Scan scan;

  private boolean listens;

  SimulatedSyncThread(SimulatedDaemon daemon, SimulatedHost host) {
    this.daemon = daemon;
    this.host = host;
    this.thread = new SimulatedThread(host.cluster, host.random.split(), () -> {});
    this.hello = VersionNegotiation.createHello(host.random.nextLong() | 1);
    this.missing =
        new MissingServerTracker(
            (service, server) -> daemon.director.view().lacksServer(service, server),
            (peer, to) -> daemon.director.view().isOtherSiteServer(peer, to.service(), to.real()));
    this.scanner = thread.timer(this::scan);
    this.scanPhaseNanos = host.random.nextLong(SCAN_INTERVAL_NANOS);
  }

  // --- for the director
  // ---------------------------------------------------------------------------

  void configure(@Nullable ConnectionSync settings) {
    if (settings == null) {
      close();
      daemon.director.plane().configureSyncRecords(false, List.of());
      return;
    }
    listens = true;
    daemon.director.plane().configureSyncRecords(true, recipients());
    incoming.apply(
        settings.peers().stream().filter(peer -> host.cluster.hostAt(peer) != host).toList(),
        peer -> new InboundSyncLink(this, peer));
    links = incoming.all().stream().map(peer -> peer.link).toList();
  }

  void share(SyncScope next) {
    sharing = next;

    if (next.idle() != (emptyStore != null)) {
      emptyStore = next.idle() ? new EmptyConnectionStore() : null;
    }
    storeChanged();
  }

  void publishSummary(DirectorSummary next) {
    summary = next;
    if (accepted.stream().anyMatch(OutboundSyncLink::hasUrgentChanges)) {
      thread.post(this::respondToAll);
    }
    scanSoon();
  }

  void storeChanged() {
    incoming.all().forEach(InboundSyncLink::storeChanged);
    scanSoon();
  }

  DirectorInput.Peers snapshot() {
    List<SyncSnapshot.Peer> peers = new ArrayList<>(links.size());
    links.forEach(link -> peers.add(link.snapshot(receivers)));
    return new DirectorInput.Peers(peers, receivers.unconfiguredReceivers(links));
  }

  /** Returns the servers that the peers' connections use and that this director lacks. */
  List<SyncedConnection.Server> missingServers() {
    return missing.list(nanos());
  }

  void close() {
    listens = false;
    links = List.of();
    incoming.clear();
    List.copyOf(accepted).forEach(link -> link.end("synchronisation has stopped here"));
    // If sync is configured again, it starts like a new process.
    receivers = new ConnectedReceivers<>(this);
    hello = VersionNegotiation.createHello(hello.incarnationId() + 2);
  }

  // --- for the links
  // ------------------------------------------------------------------------------

  /**
   * Returns the part of the connection table that is synced, or null if there is no data plane yet.
   */
  @Nullable ConnectionStore store() {
    ConnectionStore all = daemon.director.plane().connections();
    all = all == null ? emptyStore : all;
    return all == null ? null : sharing.filter(all);
  }

  /** Inserts a peer's connections into the table. Returns null if there is no data plane. */
  @Nullable InsertResult insertConnections(InetAddress peer, ReceivingLink.Step.Insert step) {
    ConnectionStore store = store();
    if (store == null) {
      return null;
    }
    return missing.insert(
        peer,
        step.connections(),
        nanos(),
        ours ->
            host.refusesSyncedConnections
                ? new InsertResult(0, 0, ours.size())
                : step.admission().insert(store, ours));
  }

  /**
   * Inserts the connection of a sync record, and returns whether the data plane has accepted it. It
   * runs on the director's thread.
   */
  boolean insertSyncRecord(SyncedConnection record) {
    ConnectionStore store = daemon.director.plane().connections();
    return store != null
        && !host.refusesSyncedConnections
        && store.insert(List.of(record)).unknownService() == 0;
  }

  /**
   * Returns the receiver for the sync records of a channel, or null if this daemon does not accept
   * that channel.
   */
  @Nullable InboundSyncRecords records(long channel) {
    return incoming.all().stream()
        .map(peer -> peer.records)
        .filter(records -> records.channel() == channel)
        .findFirst()
        .orElse(null);
  }

  /**
   * Passes the current recipients of sync records to the data plane, unless sync has been closed.
   */
  void publishRecipients() {
    if (listens) {
      daemon.director.thread.post(
          () -> daemon.director.plane().configureSyncRecords(listens, recipients()));
    }
  }

  private List<Consumer<SyncedConnection>> recipients() {
    return accepted.stream().flatMap(link -> Stream.ofNullable(link.recipient())).toList();
  }

  ConnectedReceivers<SimulatedSyncSocket> receivers() {
    return receivers;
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
  public List<ReceivingLink> peers() {
    return links;
  }

  @Override
  public long nanos() {
    return host.clock.nanos();
  }

  @Override
  public Instant instant() {
    return host.clock.moment().instant();
  }

  @Override
  public void onEvent(SyncEvent event) {}

  @Override
  public void onSnapshotStarted(InetAddress peer) {
    missing.clear(peer);
  }

  @Override
  public void onServerRemoved(InetAddress peer, SyncedConnection.Server server) {
    missing.forget(peer, server);
  }

  @Override
  public @Nullable Long missingServerUsedAt(InetAddress peer) {
    var _ = missingServers(); // as the daemon does whenever it collects its problems
    return missing.oldestLastUse(peer);
  }

  @Override
  public @Nullable DirectorSummary summary() {
    return summary;
  }

  @Nullable Scan lastScan() {
    return scan;
  }

  @Override
  public void onChange() {
    daemon.director.peersChanged();
  }

  /**
   * Called when a peer has made progress and nothing else has changed. The director waits for that
   * only while addresses are moving. At other times the notification is skipped, which saves most
   * of the director's iterations.
   */
  @Override
  public void onProgress() {
    if (host.cluster.measuresLag
        || sharing.handoverActive()
        || daemon.isStopping()
        || daemon.director.plane().holdsResets()) {
      onChange();
    }
  }

  @Override
  public long lagLimitNanos() {
    return host.cluster.measuresLag ? SyncLinkEnvironment.super.lagLimitNanos() : Long.MAX_VALUE;
  }

  boolean listens() {
    return listens;
  }

  /** Accepts a peer's connection. The kernel does this even while the daemon is frozen. */
  void accept(SimulatedSyncSocket socket, SimulatedHost from, InetAddress own) {
    // Routes are not modeled: a peer connects from the address by which it is configured here.
    InetAddress source =
        Stream.concat(links.stream().map(ReceivingLink::address), from.spec().addresses().stream())
            .filter(address -> host.cluster.hostAt(address) == from)
            .findFirst()
            .orElseGet(() -> from.portTowards(own, null).source());
    accepted.add(new OutboundSyncLink(this, socket, from, source));
  }

  void ended(OutboundSyncLink link) {
    accepted.remove(link);
    if (link.recipient() != null) {
      publishRecipients();
    }
  }

  void scanSoon() {
    scanFrom(host.cluster.now() + 1);
  }

  /**
   * Schedules a scan for the first periodic slot at or after this simulation time, if any peer is
   * connected.
   */
  void scanFrom(long trueNanos) {
    if (!accepted.isEmpty()) {
      scanner.advance(trueNanos + Math.floorMod(scanPhaseNanos - trueNanos, SCAN_INTERVAL_NANOS));
    }
  }

  private void respondToAll() {
    for (int i = accepted.size() - 1; i >= 0; i--) {
      accepted.get(i).respond();
    }
  }

  private void scan() {
    Scan next = reader.scan();
    if (next != null) {
      scan = next;
    }
    respondToAll();
    // During a handover or a stop, the directors wait for their peers' progress, so keep scanning.
    if (sharing.handoverActive() || daemon.isStopping()) {
      scanSoon();
    }
  }
}

package dev.sluice.sim.cluster;

import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.director.peer.NoConnections;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Sharing;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.Entered;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.ConnectedReceivers;
import dev.sluice.sync.machine.Greeting;
import dev.sluice.sync.machine.LinkHost;
import dev.sluice.sync.machine.MissingServers;
import dev.sluice.sync.machine.PeerTable;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.StoreReader;
import dev.sluice.sync.machine.StoreReader.Scan;
import dev.sluice.sync.machine.Timing;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the links of connection sync. A scan is made at the pace of {@link Timing}, but only if it
 * could find something or a sign of life is due.
 */
final class SyncThread implements LinkHost {
  private static final long BETWEEN_SCANS = Timing.betweenScans(0);

  final SimulatedThread thread;
  final Daemon daemon;
  final Machine machine;

  private final Scheduler.Timer scanner;
  private final long phase;
  private final StoreReader reader = new StoreReader(this::store, this::nanos);
  private final MissingServers missing;
  private final PeerTable<IncomingConnections> incoming =
      new PeerTable<>(IncomingConnections::close);

  private final List<OutgoingConnections> accepted = new ArrayList<>();
  private List<ReceivingLink> links = List.of();
  private ConnectedReceivers<SyncSocket> receivers = new ConnectedReceivers<>(this);
  private Message.Hello hello;
  private Sharing sharing = Sharing.ALL;
  private @Nullable ConnectionStore none;
  private @Nullable DirectorSummary summary;
  private @Nullable Scan scan;

  private boolean listens;

  SyncThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), () -> {});
    this.hello = Greeting.of(machine.random.nextLong() | 1);
    this.missing =
        new MissingServers(
            (service, server) -> daemon.director.view().lacks(service, server),
            (peer, to) -> daemon.director.view().isForeign(peer, to.service(), to.real()));
    this.scanner = thread.timer(this::scan);
    this.phase = machine.random.nextLong(BETWEEN_SCANS);
  }

  // --- for the director
  // ---------------------------------------------------------------------------

  void configure(@Nullable ConnectionSync settings) {
    if (settings == null) {
      close();
      daemon.director.plane().record(false, List.of());
      return;
    }
    listens = true;
    daemon.director.plane().record(true, recipients());
    incoming.apply(
        settings.peers().stream()
            .filter(peer -> machine.cluster.machineAt(peer) != machine)
            .toList(),
        peer -> new IncomingConnections(this, peer));
    links = incoming.all().stream().map(peer -> peer.link).toList();
  }

  void share(Sharing next) {
    sharing = next;

    if (next.idle() != (none != null)) {
      none = next.idle() ? new NoConnections() : null;
    }
    storeChanged();
  }

  void tell(DirectorSummary next) {
    summary = next;
    if (accepted.stream().anyMatch(OutgoingConnections::hasUrgentChanges)) {
      thread.post(this::answerAll);
    }
    scanSoon();
  }

  void storeChanged() {
    incoming.all().forEach(IncomingConnections::storeChanged);
    scanSoon();
  }

  Input.Peers snapshot() {
    List<SyncSnapshot.Peer> peers = new ArrayList<>(links.size());
    links.forEach(link -> peers.add(link.snapshot(receivers)));
    return new Input.Peers(peers, receivers.others(links));
  }

  /** The servers that the peers' connections use and this director lacks. */
  List<SharedConnection.Server> missingServers() {
    return missing.list(nanos());
  }

  void close() {
    listens = false;
    links = List.of();
    incoming.clear();
    List.copyOf(accepted).forEach(link -> link.end("synchronisation has stopped here"));
    // Sync that is configured again starts as a new process would.
    receivers = new ConnectedReceivers<>(this);
    hello = Greeting.of(hello.director() + 2);
  }

  // --- for the links
  // ------------------------------------------------------------------------------

  /** Null: nothing forwards here yet. */
  @Nullable ConnectionStore store() {
    ConnectionStore all = daemon.director.plane().connections();
    all = all == null ? none : all;
    return all == null ? null : sharing.of(all);
  }

  /** Null: nothing forwards here. */
  @Nullable Entered enter(InetAddress peer, List<SharedConnection> connections) {
    ConnectionStore store = store();
    if (store == null) {
      return null;
    }
    return missing.enter(
        peer,
        connections,
        nanos(),
        ours -> machine.refusesCopies ? new Entered(0, 0, ours.size()) : store.enter(ours));
  }

  /** Returns whether a plane has taken it. On the director's thread. */
  boolean enterRecord(SharedConnection record) {
    ConnectionStore store = daemon.director.plane().connections();
    return store != null && !machine.refusesCopies && store.enter(List.of(record)).unknown() == 0;
  }

  /** Null: this daemon accepts no records of that channel. */
  @Nullable IncomingRecords records(long channel) {
    return incoming.all().stream()
        .map(peer -> peer.records)
        .filter(records -> records.channel() == channel)
        .findFirst()
        .orElse(null);
  }

  /** Tells the plane who gets its records, unless the daemon ends. */
  void publishRecipients() {
    if (listens) {
      daemon.director.thread.post(() -> daemon.director.plane().record(listens, recipients()));
    }
  }

  private List<Consumer<SharedConnection>> recipients() {
    return accepted.stream().flatMap(link -> Stream.ofNullable(link.recipient())).toList();
  }

  ConnectedReceivers<SyncSocket> receivers() {
    return receivers;
  }

  @Override
  public Message.Hello hello() {
    return hello;
  }

  @Override
  public StoreReader reader() {
    return reader;
  }

  @Override
  public long nanos() {
    return machine.clock.nanos();
  }

  @Override
  public Instant instant() {
    return machine.clock.moment().instant();
  }

  @Override
  public void onEvent(SyncEvent event) {}

  @Override
  public void onSnapshot(InetAddress peer) {
    missing.clear(peer);
  }

  @Override
  public void onServerRemoved(InetAddress peer, SharedConnection.Server server) {
    missing.forget(peer, server);
  }

  @Override
  public @Nullable Long missingServerUsedAt(InetAddress peer) {
    var _ = missingServers(); // as the daemon does whenever it collects its problems
    return missing.usedAt(peer);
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
   * A peer has got further, and nothing else has changed. The director waits for that only while
   * addresses change hands; leaving it out at other times saves most of its turns.
   */
  @Override
  public void onProgress() {
    if (machine.cluster.measuresLag
        || sharing.changing()
        || daemon.isStopping()
        || daemon.director.plane().holdsResets()) {
      onChange();
    }
  }

  @Override
  public long lagLimit() {
    return machine.cluster.measuresLag ? LinkHost.super.lagLimit() : Long.MAX_VALUE;
  }

  boolean listens() {
    return listens;
  }

  /** The kernel accepts it, whether or not the daemon stands still. */
  void accept(SyncSocket socket, Machine from, InetAddress own) {
    // Routes are not modelled: a peer connects from the address by which it is configured here.
    InetAddress source =
        Stream.concat(links.stream().map(ReceivingLink::address), from.spec().addresses().stream())
            .filter(address -> machine.cluster.machineAt(address) == from)
            .findFirst()
            .orElseGet(() -> from.portTowards(own, null).source());
    accepted.add(new OutgoingConnections(this, socket, from, source));
  }

  void ended(OutgoingConnections link) {
    accepted.remove(link);
    if (link.recipient() != null) {
      publishRecipients();
    }
  }

  void scanSoon() {
    scanFrom(machine.cluster.now() + 1);
  }

  void scanFrom(long trueNanos) {
    if (!accepted.isEmpty()) {
      scanner.advance(trueNanos + Math.floorMod(phase - trueNanos, BETWEEN_SCANS));
    }
  }

  private void answerAll() {
    for (int i = accepted.size() - 1; i >= 0; i--) {
      accepted.get(i).answer();
    }
  }

  private void scan() {
    Scan next = reader.scan();
    if (next != null) {
      scan = next;
    }
    answerAll();
    // Directors that change addresses watch how far their peers have come.
    if (sharing.changing() || daemon.isStopping()) {
      scanSoon();
    }
  }
}

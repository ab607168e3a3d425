package dev.sluice.sim.cluster;

import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.director.peer.NoConnections;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Sharing;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.codec.Message;
import dev.sluice.sync.machine.Greeting;
import dev.sluice.sync.machine.Timing;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What connection sync's driver does for all links: peers, scans and the snapshot. A scan is made
 * at the pace of {@link Timing}, but only if it could find something or a sign of life is due.
 */
final class SyncThread {
  private static final long BETWEEN_SCANS = Timing.betweenScans(0);

  final SimulatedThread thread;
  final Daemon daemon;
  final Machine machine;
  final Message.Hello hello;
  private final Scheduler.Timer scanner;
  private final long phase;
  private final Map<InetAddress, IncomingConnections> incoming = new LinkedHashMap<>();

  /** By the index of the machine that takes them. */
  private final Map<Integer, OutgoingConnections> outgoing = new TreeMap<>();

  private final List<OutgoingConnections> accepted = new ArrayList<>();
  private Sharing sharing = Sharing.ALL;
  private @Nullable ConnectionStore none;
  private @Nullable DirectorSummary summary;
  private @Nullable Scan scan;
  private long scans;
  private boolean listens;

  /** {@code number} counts the scans of all tables, {@code look} those of this one. */
  record Scan(long number, long table, long look, long atNanos) {}

  SyncThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), () -> {});
    this.hello = Greeting.of(machine.random.nextLong() | 1);
    this.scanner = thread.timer(this::scan);
    this.phase = machine.random.nextLong(BETWEEN_SCANS);
  }

  // --- for the director
  // ---------------------------------------------------------------------------

  void configure(@Nullable ConnectionSync settings) {
    if (settings == null) {
      close();
      return;
    }
    listens = true;
    var before = new LinkedHashMap<>(incoming);
    incoming.clear();
    for (InetAddress peer : settings.peers()) {
      if (machine.cluster.machineAt(peer) != machine && !incoming.containsKey(peer)) {
        IncomingConnections link = before.remove(peer);
        incoming.put(peer, link == null ? new IncomingConnections(this, peer) : link);
      }
    }
    before.values().forEach(IncomingConnections::close);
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
    scanSoon();
  }

  void storeChanged() {
    incoming.values().forEach(IncomingConnections::storeChanged);
    scanSoon();
  }

  Input.Peers snapshot() {
    List<SyncSnapshot.Peer> peers = new ArrayList<>(incoming.size());
    int named = 0;
    for (IncomingConnections link : incoming.values()) {
      OutgoingConnections back = link.from == null ? null : outgoing.get(link.from.index());
      named += back == null ? 0 : 1;
      peers.add(link.snapshot(back == null ? OutgoingConnections.NOBODY : back.way()));
    }
    return new Input.Peers(peers, named == outgoing.size() ? List.of() : unnamed());
  }

  private List<InetAddress> unnamed() {
    return outgoing.values().stream()
        .filter(link -> link.way().stage() != SyncSnapshot.Stage.APART)
        .filter(link -> incoming.values().stream().noneMatch(peer -> peer.from == link.to))
        .flatMap(link -> link.to.spec().addresses().stream().limit(1))
        .toList();
  }

  void close() {
    listens = false;
    incoming.values().forEach(IncomingConnections::close);
    incoming.clear();
    List.copyOf(accepted).forEach(link -> link.end("synchronisation has stopped here"));
    outgoing.clear();
  }

  // --- for the links
  // ------------------------------------------------------------------------------

  /** Null: nothing forwards here yet. */
  @Nullable ConnectionStore store() {
    ConnectionStore all = daemon.director.plane().connections();
    all = all == null ? none : all;
    return all == null ? null : sharing.of(all);
  }

  @Nullable DirectorSummary summary() {
    return summary;
  }

  @Nullable Scan lastScan() {
    return scan;
  }

  void changed() {
    daemon.director.peersChanged();
  }

  /**
   * A peer has got further, and nothing else has changed. The director waits for that only while
   * addresses change hands; leaving it out at other times saves most of its turns.
   */
  void progressed() {
    if (sharing.changing() || daemon.isStopping() || daemon.director.plane().holdsResets()) {
      changed();
    }
  }

  boolean listens() {
    return listens;
  }

  /** The kernel accepts it, whether or not the daemon stands still. */
  void accept(SyncSocket socket, Machine from) {
    accepted.add(new OutgoingConnections(this, socket, from));
  }

  /** A director that connects again has lost its old connection. */
  void greeted(OutgoingConnections link) {
    OutgoingConnections before = outgoing.put(link.to.index(), link);
    if (before != null) {
      before.end("it has connected again");
    }
    scanSoon();
  }

  void ended(OutgoingConnections link) {
    accepted.remove(link);
  }

  void scanSoon() {
    scanFrom(machine.cluster.now() + 1);
  }

  void scanFrom(long trueNanos) {
    if (!accepted.isEmpty()) {
      scanner.advance(trueNanos + Math.floorMod(phase - trueNanos, BETWEEN_SCANS));
    }
  }

  private void scan() {
    ConnectionStore store = store();
    if (store != null) {
      scan = new Scan(++scans, store.table(), store.look(), machine.clock.nanos());
    }
    for (int i = accepted.size() - 1; i >= 0; i--) {
      accepted.get(i).answer();
    }
    // Directors that change addresses watch how far their peers have come.
    if (sharing.changing() || daemon.isStopping()) {
      scanSoon();
    }
  }
}

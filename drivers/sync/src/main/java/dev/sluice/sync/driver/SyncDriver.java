package dev.sluice.sync.driver;

import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.thread.Supervisor;
import dev.sluice.lvs.connection.Recording;
import dev.sluice.sync.ConnectionAccess;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncDesired;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.machine.Greeting;
import dev.sluice.sync.machine.PeerTable;
import dev.sluice.sync.machine.ReceivingLink;
import dev.sluice.sync.machine.TrafficExchange;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Shares connections with other directors. Its threads are in the network namespace of the one that
 * calls {@link #apply}, and none of its methods waits for them.
 */
public final class SyncDriver implements AutoCloseable {
  private final ConnectionAccess access;
  private final Consumer<SyncEvent> events;
  private final Runnable changed;
  private final PeerTls.Source source;
  private final @Nullable InetAddress own;
  private final PeerTable<ReceiverDriver> peers = new PeerTable<>(ReceiverDriver::close);
  private @Nullable DriverContext shared;
  private @Nullable PeerAcceptor acceptor;
  private @Nullable DirectorSummary told;
  private @Nullable TrafficExchange traffic;
  private Consumer<List<byte[]>> advertKeys = _ -> {};
  private boolean closed;

  /** For readers, who take no lock of the driver; null: nothing runs. */
  private volatile @Nullable Running running;

  private record Running(DriverContext shared, PeerAcceptor acceptor, List<ReceivingLink> peers) {}

  /**
   * Creates a driver.
   *
   * @param own the address that it listens at; null: all
   */
  SyncDriver(
      ConnectionAccess access,
      Consumer<SyncEvent> events,
      Runnable changed,
      PeerTls.Source source,
      @Nullable InetAddress own) {
    this.access = access;
    this.events = events;
    this.changed = changed;
    this.source = source;
    this.own = own;
  }

  /**
   * Creates a driver with nothing to do yet.
   *
   * @param events called on any thread; must not block
   * @param changed called on any thread after each change of what {@link #snapshot} or {@link
   *     #unnamed} shows; counters and the lag are reported only every few seconds, unless a state
   *     has just changed or addresses are changing hands; must not block
   */
  public static SyncDriver start(
      ConnectionAccess access, Consumer<SyncEvent> events, Runnable changed) {
    return new SyncDriver(access, events, changed, PeerTls::of, null);
  }

  /**
   * Applies a configuration. Connections with peers that remain go on; the key file is read again,
   * and ends those whose key it does not have any more.
   *
   * @param desired null: nothing runs
   */
  public void apply(@Nullable SyncDesired desired) {
    reconcile(desired);
    changed.run();
  }

  private synchronized void reconcile(@Nullable SyncDesired desired) {
    if (closed || desired == null) {
      if (shared != null) {
        shared.record(Recording.OFF);
      }
      stop();
      return;
    }
    DriverContext with = shared == null ? begin() : shared;
    with.keys.name(desired.key());
    with.peers = Set.copyOf(desired.peers());
    PeerAcceptor open = open(with, desired.port());
    peers.apply(desired.peers(), peer -> connect(with, peer, desired.port()));
    listen(with, desired.port()).peers(peers());
    running = new Running(with, open, peers().stream().map(driver -> driver.receiving).toList());
    DriverContext.start("key", () -> readKey(with));
  }

  private DriverContext begin() {
    var made =
        new DriverContext(
            access, events, changed, source, Greeting.of(new SecureRandom().nextLong()));
    made.summary = told;
    made.traffic = traffic;
    made.keys.advertKeys = advertKeys;
    shared = made;
    DriverContext.start("scanner", Supervisor.restarting(made.scanner::isClosed, made.scanner));
    return made;
  }

  private void readKey(DriverContext with) {
    PeerTls _ = with.keys.latest();
    with.receivers.links().forEach(with.keys::check);
    peers().forEach(ReceiverDriver::checkKey);
    with.onRecordingChanged();
  }

  private RecordListener listen(DriverContext with, int port) {
    RecordListener listener = with.listener;
    if (listener == null || listener.port != port) {
      stopListening(with);
      listener = new RecordListener(with, own, port);
      with.listener = listener;
    }
    return listener;
  }

  private static void stopListening(DriverContext with) {
    RecordListener listener = with.listener;
    with.listener = null;
    if (listener != null) {
      listener.close();
    }
  }

  private synchronized List<ReceiverDriver> peers() {
    return peers.all();
  }

  private PeerAcceptor open(DriverContext with, int port) {
    if (acceptor != null && acceptor.port != port) {
      acceptor.close();
      acceptor = null;
      peers.clear();
    }
    if (acceptor == null) {
      acceptor = new PeerAcceptor(with, own, port);
      DriverContext.start("acceptor", Supervisor.restarting(acceptor::isClosed, acceptor));
    }
    return acceptor;
  }

  private static ReceiverDriver connect(DriverContext with, InetAddress peer, int port) {
    var driver = new ReceiverDriver(with, peer, port);
    DriverContext.start("receiver", Supervisor.restarting(driver.receiving::isStopped, driver));
    return driver;
  }

  /** Tells all directors that take our connections this of ourselves, within a moment. */
  public synchronized void tell(DirectorSummary summary) {
    told = summary;
    if (shared != null) {
      shared.summary = summary;
      shared.scanner.wake();
    }
  }

  /** Makes the links take part in this exchange; to be called before the first {@link #apply}. */
  public synchronized void exchange(TrafficExchange exchange) {
    traffic = exchange;
  }

  /**
   * Has the keys for the copies of VRRP adverts passed on each time that the key file is read, on
   * the thread that reads it; none if there is no key. To be called before the first {@link
   * #apply}.
   */
  public synchronized void onAdvertKeys(Consumer<List<byte[]>> consumer) {
    advertKeys = consumer;
  }

  /** Wakes the links, because the {@link TrafficExchange} has a message for them. */
  public void onTrafficDue() {
    Running now = running;
    if (now != null) {
      now.shared.scanner.wakeSenders();
    }
  }

  /** Has the connections scanned soon, as others are to be sent now. */
  public void onSharingChanged() {
    Running now = running;
    if (now != null) {
      now.shared.scanner.wake();
    }
  }

  /**
   * The directors that take our connections and are no peers: anybody with the key may. A peer that
   * connects from another address of its own is among them until it has been reached.
   */
  public List<InetAddress> unnamed() {
    Running now = running;
    return now == null ? List.of() : now.shared.receivers.others(now.peers);
  }

  /** The state of all peers. It is cheap, and waits for no socket or file. */
  public SyncSnapshot snapshot() {
    Running now = running;
    if (now == null) {
      return new SyncSnapshot(0, null, List.of());
    }
    String fault = now.shared.keys.fault();
    RecordListener listener = now.shared.listener;
    return new SyncSnapshot(
        now.acceptor.port,
        fault.isEmpty()
            ? now.acceptor.fault()
            : new Diagnosis(fault, "give every director a readable copy of the same key file"),
        now.peers.stream()
            .filter(peer -> !peer.isItself())
            .map(peer -> peer.snapshot(now.shared.receivers))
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
    if (shared != null) {
      stopListening(shared); // first, or the plane would hear that its recipients are gone
      shared.receivers.links().forEach(PeerLink::close);
      shared.scanner.close();
      shared = null;
    }
  }

  /** Ends every link. A plane that stays goes on sending records. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      stop();
    }
    changed.run();
  }
}

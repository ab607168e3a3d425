package dev.sluice.daemon.sync;

import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Sharing;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.report.source.SyncSource;
import dev.sluice.sync.ConnectionAccess;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerTraffic;
import dev.sluice.sync.SyncDesired;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.TrafficCounts;
import dev.sluice.sync.driver.SyncDriver;
import dev.sluice.sync.machine.TrafficExchange;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code connection_sync}, for the director. {@link #apply} and {@link #close} come from one thread
 * at a time; the rest from any.
 */
public final class SyncService implements SyncSource, AutoCloseable {
  /** Enough for a round trip between distant sites, and short enough for {@code status}. */
  private static final long TRAFFIC_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private final Consumer<JournalEvent> journal;
  private final PlaneConnections connections;
  private final Runnable changed;
  private final TrafficExchange traffic;
  private final Consumer<List<byte[]>> advertKeys;
  private volatile @Nullable SyncDriver driver;
  private volatile @Nullable DirectorSummary summary;

  /**
   * Nothing runs until {@link #apply}.
   *
   * @param core the plane's thread
   * @param ownTraffic gives this director's counts when a peer asks, on that thread
   * @param advertKeys see {@link SyncDriver#onAdvertKeys}
   */
  public SyncService(
      DirectorLoop director,
      ExecutorService core,
      Supplier<@Nullable Plane> plane,
      Consumer<JournalEvent> journal,
      Supplier<TrafficCounts> ownTraffic,
      Consumer<List<byte[]>> advertKeys) {
    this.journal = journal;
    this.advertKeys = advertKeys;
    this.traffic = new TrafficExchange(() -> onTrafficWanted(core, ownTraffic));
    this.connections =
        new PlaneConnections(
            core,
            System::nanoTime,
            plane,
            director.view()::lacks,
            (peer, to) -> director.view().isForeign(peer, to.service(), to.real()));
    this.changed = director.whenChanged(this::peers);
  }

  /**
   * Makes these the peers; what is unchanged goes on.
   *
   * @param wanted null: every link ends
   */
  public Input.Peers apply(@Nullable ConnectionSync wanted) {
    if (wanted == null) {
      SyncDriver running = driver;
      if (running != null) {
        running.apply(null); // unlike at a stop, the plane is told
      }
      close();
      return peers();
    }
    SyncDriver to = driver;
    if (to == null) {
      to =
          SyncDriver.start(
              connections, event -> journal.accept(new JournalEvent.Sync(event)), changed);
      to.exchange(traffic);
      to.onAdvertKeys(advertKeys);
      driver = to;
      DirectorSummary last = summary;
      if (last != null) {
        to.tell(last);
      }
    }
    // One file may serve all directors, and then it names us, too.
    Set<InetAddress> ours = ours();
    List<InetAddress> others = wanted.peers().stream().filter(p -> !ours.contains(p)).toList();
    to.apply(new SyncDesired(wanted.key(), wanted.port(), others));
    return peers();
  }

  private static Set<InetAddress> ours() {
    try (var netlink = RouteNetlink.open()) {
      return netlink.addresses().stream()
          .map(InterfaceAddress::address)
          .collect(Collectors.toSet());
    } catch (SyscallException e) {
      return Set.of();
    }
  }

  private Input.Peers peers() {
    SyncDriver of = driver;
    return of == null
        ? new Input.Peers(List.of(), List.of())
        : new Input.Peers(of.snapshot().peers(), of.unnamed());
  }

  /** Sets what the peers hear of this director. */
  public void tell(DirectorSummary next) {
    summary = next;
    SyncDriver of = driver;
    if (of != null) {
      of.tell(next);
    }
  }

  private void onTrafficWanted(ExecutorService core, Supplier<TrafficCounts> ownTraffic) {
    try {
      core.execute(() -> {
        traffic.answer(ownTraffic.get());
        wakeLinks();
      });
    } catch (RejectedExecutionException _) {
      // The daemon is stopping, and the peer stops waiting when the link ends.
    }
  }

  private void wakeLinks() {
    SyncDriver of = driver;
    if (of != null) {
      of.onTrafficDue();
    }
  }

  /** Fetches the peers' counts for {@link #peerTraffic}. It may wait, so not on the core thread. */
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

  /** The counts that each peer has sent lately. */
  public List<PeerTraffic> peerTraffic() {
    SyncSnapshot now = snapshot();
    return now == null
        ? List.of()
        : now.peers().stream().map(peer -> traffic.of(peer, System.nanoTime())).toList();
  }

  /** Sets which connections the peers get. */
  public void share(Sharing next) {
    connections.share(next);
    SyncDriver of = driver;
    if (of != null) {
      of.onSharingChanged();
    }
  }

  /** While resets are held back, the director hears of each round of connections. */
  public void holdResets(boolean held) {
    connections.holdResets(held);
  }

  /** The way to this director's connections, for another protocol. */
  public ConnectionAccess access() {
    return connections.ofOthers();
  }

  /** Whether connections are shared. */
  public boolean runs() {
    return driver != null;
  }

  @Override
  public List<Server> missing() {
    return runs() ? connections.missing() : List.of();
  }

  @Override
  public @Nullable SyncSnapshot snapshot() {
    SyncDriver of = driver;
    return of == null ? null : of.snapshot();
  }

  /** Ends every link. */
  @Override
  public void close() {
    SyncDriver of = driver;
    if (of != null) {
      driver = null;
      of.close();
    }
  }
}

package dev.sluice.sync.driver;

import dev.sluice.linux.thread.Supervisor;
import dev.sluice.lvs.connection.Recording;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.ConnectionAccess;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.codec.Message.Hello;
import dev.sluice.sync.machine.ConnectedReceivers;
import dev.sluice.sync.machine.LinkHost;
import dev.sluice.sync.machine.RecordRecipients;
import dev.sluice.sync.machine.StoreReader;
import dev.sluice.sync.machine.Timing;
import dev.sluice.sync.machine.TrafficExchange;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The objects that all threads of a driver share. */
final class DriverContext implements LinkHost {
  private static final int MOST_FAULTS = 10;

  final ConnectionAccess access;
  final Consumer<SyncEvent> events;

  /** Called after each change of what the driver shows. */
  final Runnable changed;

  private final Hello ours;
  private final StoreReader reader;
  final CurrentKey keys;
  final RefusalReporter refusals;
  final ChangeScanner scanner;
  final ConnectedReceivers<PeerLink> receivers;
  final RecordRecipients recipients = new RecordRecipients();
  volatile @Nullable RecordListener listener;
  private boolean ended;
  private volatile long progressAt = System.nanoTime();
  volatile Set<InetAddress> peers = Set.of();
  volatile @Nullable TrafficExchange traffic;

  /** What we tell the others of ourselves; null: nothing yet. */
  volatile @Nullable DirectorSummary summary;

  /** Places in the code whose faults have been reported. */
  private final Set<String> faults = ConcurrentHashMap.newKeySet();

  DriverContext(
      ConnectionAccess access,
      Consumer<SyncEvent> events,
      Runnable changed,
      PeerTls.Source source,
      Hello ours) {
    this.access = access;
    this.events = events;
    this.changed = changed;
    this.ours = ours;
    this.keys = new CurrentKey(source, events, changed);
    this.refusals = new RefusalReporter(events);
    this.receivers = new ConnectedReceivers<>(this);
    this.reader = new StoreReader(access::store, System::nanoTime);
    this.scanner = new ChangeScanner(reader, this::dropStalled, this::broken);
  }

  @Override
  public Hello hello() {
    return ours;
  }

  @Override
  public StoreReader reader() {
    return reader;
  }

  @Override
  public @Nullable DirectorSummary summary() {
    return summary;
  }

  @Override
  public @Nullable TrafficExchange traffic() {
    return traffic;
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
    changed.run();
  }

  @Override
  public void onProgress() {
    // Each call costs the director a round, which costs more than a thousand connections.
    long now = nanos();
    if (isUrgent() || now - progressAt > Timing.BEFORE_IDLING) {
      progressAt = now;
      changed.run();
    }
  }

  /**
   * Whether the director awaits its peers, or a director or a link has just changed its state. Only
   * then does anybody wait for the next round or record.
   */
  boolean isUrgent() {
    return scanner.wasWokenRecently() || access.awaitsPeers();
  }

  @Override
  public void onEvent(SyncEvent event) {
    if (event instanceof SyncEvent.InStep inStep) {
      refusals.forget(inStep.peer());
    }
    events.accept(event);
  }

  @Override
  public void onSnapshot(InetAddress peer) {
    access.afresh(peer);
  }

  @Override
  public void onServerRemoved(InetAddress peer, SharedConnection.Server server) {
    access.removed(peer, server);
  }

  @Override
  public @Nullable Long missingServerUsedAt(InetAddress peer) {
    return access.missingServerUsedAt(peer);
  }

  /** The recipients of records, or the keys, have changed. */
  void onRecordingChanged() {
    RecordListener now = listener;
    if (now != null) {
      now.wake();
    }
  }

  /** Tells the plane; nothing follows {@link Recording#OFF}. */
  synchronized void record(Recording recording) {
    if (!ended) {
      ended = !recording.synced();
      access.record(recording);
    }
  }

  /** Ends connections of directors that have stopped reading: their threads wait in a write. */
  private void dropStalled() {
    for (PeerLink link : receivers.links()) {
      if (link.stalled(Timing.PATIENCE)) {
        link.close("it read nothing for " + Timing.seconds(Timing.PATIENCE) + " s");
      }
    }
  }

  /** Reports a fault in sluice, which ends only the one connection. */
  void broken(RuntimeException e) {
    Supervisor.failed("connection sync", e);
    String where = e.getStackTrace().length == 0 ? "?" : e.getStackTrace()[0].toString();
    if (faults.size() < MOST_FAULTS && faults.add(where)) {
      events.accept(
          new SyncEvent.Warning(
              "a bug in sluice disturbs the synchronisation of connections; please report it: "
                  + e
                  + " at "
                  + where));
    }
  }

  /** Starts a thread in the network namespace of the caller. */
  static void start(String name, Runnable run) {
    Thread thread = new Thread(run, "sluice-sync-" + name);
    thread.setDaemon(true);
    thread.start();
  }
}

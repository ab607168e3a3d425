package dev.sluice.sync.driver;

import dev.sluice.sync.ConnectionAccess;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.codec.Message.Hello;
import java.net.InetAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The objects that all threads of a driver share. */
final class DriverContext {
  private static final int MOST_FAULTS = 10;

  final ConnectionAccess access;
  final Consumer<SyncEvent> events;

  /** Called after each change of what the driver shows. */
  final Runnable changed;

  final Hello ours;
  final CurrentKey keys;
  final RefusalReporter refusals;
  final ChangeScanner scanner;
  final ConnectedReceivers receivers;
  volatile Set<InetAddress> peers = Set.of();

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
    this.receivers = new ConnectedReceivers(changed);
    this.scanner = new ChangeScanner(access, receivers::dropStalled, this::broken);
  }

  /** Reports a fault in sluice, which ends only the one connection. */
  void broken(RuntimeException e) {
    String where = e.getStackTrace().length == 0 ? "?" : e.getStackTrace()[0].toString();
    if (faults.size() < MOST_FAULTS && faults.add(where)) {
      events.accept(
          new SyncEvent.Warning(
              "a fault in sluice disturbs the synchronisation of connections; please report it: "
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

package dev.sluice.daemon.sync;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.LoggedTask;
import dev.sluice.director.peer.NoConnections;
import dev.sluice.director.port.Sharing;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.Recording;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.sync.ConnectionAccess;
import dev.sluice.sync.machine.MissingServers;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gives synchronisation access to the connections of the present plane. */
final class PlaneConnections implements ConnectionAccess {
  /** Records that may wait for the core thread: over a second's worth at the highest rate. */
  private static final int MAX_WAITING_RECORDS = 1 << 16;

  private final ExecutorService core;
  private final LongSupplier clock;
  private final MissingServers missing;

  private final Supplier<@Nullable Plane> plane;
  private final ConnectionStore none = new NoConnections();
  private final AtomicInteger waitingRecords = new AtomicInteger();
  private volatile Sharing sharing = Sharing.ALL;
  private volatile boolean holdsResets;

  /** What was last handed to a plane. */
  private record Handed(Plane plane, Recording recording) {}

  private @Nullable Handed handed;

  /**
   * Creates it.
   *
   * @param core the thread that owns the plane
   * @param clock as {@link System#nanoTime}
   * @param lacks whether the configuration has no such server of a service
   * @param foreign whether only a peer's site is meant to have it
   */
  PlaneConnections(
      ExecutorService core,
      LongSupplier clock,
      Supplier<@Nullable Plane> plane,
      BiPredicate<VirtualServer.Key, RealKey> lacks,
      BiPredicate<InetAddress, Server> foreign) {
    this.core = core;
    this.clock = clock;
    this.plane = plane;
    this.missing = new MissingServers(lacks, foreign);
  }

  /** Sets which connections the peers get. */
  void share(Sharing next) {
    sharing = next;
  }

  /** Sets whether the plane holds resets back until a peer's connections have come. */
  void holdResets(boolean held) {
    holdsResets = held;
  }

  /** Null: a plane is still to come. */
  private @Nullable ConnectionStore all() {
    Plane of = plane.get();
    return of != null ? of.connectionStore() : sharing.idle() ? none : null;
  }

  @Override
  public @Nullable ConnectionStore store() {
    ConnectionStore all = all();
    return all == null ? null : sharing.of(all);
  }

  @Override
  public boolean awaitsPeers() {
    return sharing.changing() || holdsResets;
  }

  @Override
  public synchronized void record(Recording recording) {
    Plane of = plane.get();
    Handed next = of == null ? null : new Handed(of, recording);
    if (!Objects.equals(next, handed)) {
      handed = next;
      onCore(current -> current.record(recording));
    }
  }

  @Override
  public void keepOrphans(Duration youngest, Duration oldest) {
    onCore(current -> {
      ConnectionStore store = current.connectionStore();
      if (store != null) {
        store.keepOrphans(youngest, oldest);
      }
    });
  }

  private void onCore(Consumer<Plane> task) {
    try {
      core.execute(() -> Optional.ofNullable(plane.get()).ifPresent(task));
    } catch (RejectedExecutionException _) {
      // The daemon ends.
    }
  }

  @Override
  public void removed(InetAddress peer, Server server) {
    missing.forget(peer, server);
  }

  @Override
  public void afresh(InetAddress peer) {
    missing.clear(peer);
  }

  @Override
  public @Nullable Long missingServerUsedAt(InetAddress peer) {
    return missing.usedAt(peer);
  }

  /** Servers that connections need and that are not configured here. On the core thread. */
  List<Server> missing() {
    return missing.list(System.nanoTime());
  }

  /**
   * Access for a protocol that knows no tables, and does not say which servers are still in use.
   */
  ConnectionAccess ofOthers() {
    return new ConnectionAccess() {
      @Override
      public @Nullable ConnectionStore store() {
        ConnectionStore all = all();
        return all == null ? null : sharing.withoutTables(all);
      }

      @Override
      public ConnectionStore.@Nullable Entered enter(List<SharedConnection> connections) {
        return PlaneConnections.this.enter(connections);
      }
    };
  }

  @Override
  public ConnectionStore.@Nullable Entered enter(List<SharedConnection> connections) {
    return enter(null, connections);
  }

  @Override
  public ConnectionStore.@Nullable Entered enter(
      @Nullable InetAddress peer, List<SharedConnection> connections) {
    if (plane.get() == null && !sharing.idle()) {
      return null;
    }
    long arrived = clock.getAsLong();
    try {
      return core.submit(
              () -> {
                ConnectionStore store = store();
                if (store == null) {
                  return null;
                }
                long now = clock.getAsLong();
                List<SharedConnection> aged = aged(connections, now - arrived);
                return peer == null
                    ? store.enter(aged)
                    : missing.enter(peer, aged, now, store::enter);
              })
          .get();
    } catch (RejectedExecutionException e) {
      return null; // the daemon ends
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    } catch (ExecutionException e) {
      throw new IllegalStateException(
          "connections of another director could not be added to the connection table: "
              + e.getCause(),
          e);
    }
  }

  /** The core thread may be busy or starved, so it only gets what the plane leaves to it. */
  @Override
  public void enterRecords(List<SharedConnection> handshakes) {
    ConnectionStore present = store();
    List<SharedConnection> left = present == null ? List.of() : present.enterRecords(handshakes);
    if (left.isEmpty()) {
      return;
    }
    if (waitingRecords.get() > MAX_WAITING_RECORDS) {
      // If the socket overflows meanwhile, the gaps in the records' numbers report the loss.
      var _ = enter(left);
      return;
    }
    long arrived = clock.getAsLong();
    waitingRecords.addAndGet(left.size());
    try {
      core.execute(
          new LoggedTask(
              "entering records",
              () -> {
                waitingRecords.addAndGet(-left.size());
                ConnectionStore store = store();
                if (store != null) {
                  var _ = store.enter(aged(left, clock.getAsLong() - arrived));
                }
              }));
    } catch (RejectedExecutionException _) {
      // The daemon ends.
    }
  }

  /**
   * Adds the wait for the plane's thread to their idle times. Else a handshake would look newer
   * than the end of its connection, which is reported only once.
   */
  private static List<SharedConnection> aged(List<SharedConnection> all, long waitedNanos) {
    int waited = (int) (waitedNanos / 10_000_000);
    return waited == 0 ? all : all.stream().map(c -> c.older(waited)).toList();
  }
}

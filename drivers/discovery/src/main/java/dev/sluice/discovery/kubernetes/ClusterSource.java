package dev.sluice.discovery.kubernetes;

import dev.sluice.linux.ErrorText;
import dev.sluice.linux.Plugins;
import dev.sluice.linux.thread.Supervisor;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows a cluster on a thread of its own, and writes to it on another, so that a slow API server
 * holds up nothing else. The last good state stays until a new connection has listed everything.
 */
public final class ClusterSource implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ClusterSource.class.getName());
  private static final long VERIFY_SECONDS = 2;
  private static final long LONGEST_RETRY_SECONDS = 8;
  private static final long WRITE_RETRY_SECONDS = 5;
  private static final long WRITE_IDLE_SECONDS = 60;

  private final Path kubeconfig;
  private final Connector connector;
  private final ConflictProbe probe;
  private final Runnable changed;
  private final @Nullable Cluster stored;
  private final Semaphore writesDue = new Semaphore(0);
  private final List<Thread> threads = new ArrayList<>();

  private volatile Scope scope;
  private volatile boolean allocates;
  private volatile boolean closed;
  private volatile State state = new State("", false, Instant.now(), null);
  private volatile @Nullable String writeFault;
  private volatile Set<InetAddress> answering = Set.of();

  /** The last connection that has listed everything. */
  private volatile @Nullable Session session;

  private record Session(ClusterApi api, ClusterMirror mirror) {}

  /** Makes a connection that is not open yet; called on the source's thread. */
  public interface Connector {
    /** The client of the plugin. */
    Connector PLUGIN =
        () -> Plugins.create("kubernetes", "dev.sluice.kubernetes.Fabric8Api", ClusterApi.class);

    /** Makes one. */
    ClusterApi create() throws IOException;
  }

  /**
   * The connection to the API server.
   *
   * @param server its URL; empty: not known yet
   * @param since when it was made or lost
   * @param fault why there is none; null: there is one, or the first attempt has not ended
   */
  public record State(String server, boolean connected, Instant since, @Nullable String fault) {}

  private ClusterSource(
      Scope scope,
      @Nullable Cluster stored,
      Connector connector,
      ConflictProbe probe,
      Runnable changed) {
    this.kubeconfig = scope.settings().kubeconfig();
    this.scope = scope;
    this.stored = stored;
    this.connector = connector;
    this.probe = probe;
    this.changed = changed;
  }

  /**
   * Starts to follow a cluster.
   *
   * @param stored its last good state; null: there is none
   * @param changed runs on any thread when {@link #cluster} has changed, or the connection is lost
   */
  public static ClusterSource start(
      Scope scope,
      @Nullable Cluster stored,
      Connector connector,
      ConflictProbe probe,
      Runnable changed) {
    var source = new ClusterSource(scope, stored, connector, probe, changed);
    source.threads.add(Supervisor.start("sluice-kubernetes", () -> source.closed, source::follow));
    source.threads.add(Supervisor.start("sluice-allocator", () -> source.closed, source::write));
    return source;
  }

  /** Takes other settings with the same kubeconfig. */
  public void configure(Scope next) {
    scope = next;
    writesDue.release();
  }

  /** Sets whether this is the director that allocates addresses. */
  public void allocates(boolean now) {
    if (allocates != now) {
      allocates = now;
      writesDue.release();
    }
  }

  public boolean allocates() {
    return allocates;
  }

  /** The last good state; null: there never was one. */
  public @Nullable Cluster cluster() {
    Session last = session;
    return last == null ? stored : last.mirror.snapshot();
  }

  /** Whether {@link #cluster} is from the API server, and not from the disk. */
  public boolean hasListed() {
    return session != null;
  }

  public State state() {
    return state;
  }

  /** Why a status or an Event cannot be written; null: they can. */
  public @Nullable String writeFault() {
    return writeFault;
  }

  /** The addresses that Services would get if other machines did not have them. */
  public Set<InetAddress> answering() {
    return answering;
  }

  private void follow() {
    long retry = 1;
    ClusterApi current = null;
    while (!closed) {
      String server = state.server();
      try {
        // A connection that is replaced goes on until the next one has listed everything.
        try (ClusterApi _ = current) {
          current = connector.create();
          server = current.open(kubeconfig);
          list(current, server);
        }
        while (pause(VERIFY_SECONDS) && current.verify()) {
          retry = 1;
        }
        if (!closed) {
          continue;
        }
      } catch (IOException e) {
        onFailure(server, String.valueOf(e.getMessage()));
      } catch (RuntimeException | Error e) {
        onFailure(server, ErrorText.of(e, LOG));
      }
      if (current != null) {
        current.close();
        current = null;
      }
      boolean _ = pause(retry);
      retry = Math.min(2 * retry, LONGEST_RETRY_SECONDS);
    }
  }

  private void list(ClusterApi api, String server) throws IOException {
    var listed = new AtomicBoolean();
    var mirror =
        new ClusterMirror(() -> {
          if (listed.get()) {
            onChange();
          }
        });
    api.follow(mirror);
    listed.set(true);
    session = new Session(api, mirror);
    try {
      boolean _ = api.verify();
    } catch (IOException e) {
      changed.run(); // the lists are served even if the watches are refused
      throw e;
    }
    if (!state.connected() || !state.server().equals(server)) {
      state = new State(server, true, Instant.now(), null);
      LOG.log(System.Logger.Level.INFO, "kubernetes: connected to {0}", server);
    }
    onChange();
  }

  private void onChange() {
    changed.run();
    writesDue.release();
  }

  private void onFailure(String server, String fault) {
    State before = state;
    state = new State(server, false, before.connected() ? Instant.now() : before.since(), fault);
    if (before.connected()) {
      changed.run();
    }
    if (!closed && before.fault() == null) {
      LOG.log(System.Logger.Level.WARNING, "kubernetes: {0}; sluice will retry", fault);
    }
  }

  /** Waits; false: the source is closed. */
  private boolean pause(long seconds) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (!closed && end - System.nanoTime() > 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
    return !closed;
  }

  private void write() {
    var writer = new StatusWriter(probe);
    writer.remember(stored == null ? Cluster.EMPTY : stored);
    Session last = null;
    Due done = null;
    long retryAt = System.nanoTime();
    try {
      while (!closed) {
        boolean _ = writesDue.tryAcquire(WRITE_RETRY_SECONDS, TimeUnit.SECONDS);
        int _ = writesDue.drainPermits();
        Session now = session;
        if (now == null) {
          continue;
        }
        if (!now.equals(last)) {
          last = now;
          done = null;
          writer.reconnected();
        }
        Cluster cluster = now.mirror.snapshot();
        var due = new Due(scope, allocates, cluster.services());
        if (System.nanoTime() - retryAt >= 0 || !due.equals(done)) {
          done = due;
          writer.remember(cluster);
          write(writer, now, due.scope, cluster);
          retryAt =
              System.nanoTime()
                  + TimeUnit.SECONDS.toNanos(
                      writeFault == null && answering.isEmpty()
                          ? WRITE_IDLE_SECONDS
                          : WRITE_RETRY_SECONDS);
        }
      }
    } catch (InterruptedException _) {
      // The source is closed.
    }
  }

  /** All that writes follow from: a change of pods or nodes needs none. */
  private record Due(Scope scope, boolean allocates, Map<String, ClusterService> services) {}

  private void write(StatusWriter writer, Session to, Scope by, Cluster cluster) {
    BooleanSupplier may =
        () -> allocates && !closed && state.connected() && to.equals(session) && by.equals(scope);
    String fault = null;
    try {
      if (may.getAsBoolean()) {
        writer.write(to.api, by, cluster, may, System.nanoTime());
      }
    } catch (IOException e) {
      fault = e.getMessage();
    } catch (RuntimeException e) {
      fault = ErrorText.of(e, LOG);
    }
    if (!to.equals(session)) {
      return; // its connection was closed, and the next one writes again
    }
    Set<InetAddress> used = allocates ? writer.answering() : Set.of();
    if (!used.equals(answering)) {
      answering = used;
      changed.run();
    }
    if (fault != null && writeFault == null && !closed) {
      LOG.log(System.Logger.Level.WARNING, "kubernetes: {0}; sluice will retry", fault);
    }
    writeFault = fault;
  }

  @Override
  public void close() {
    closed = true;
    threads.forEach(Thread::interrupt);
  }
}

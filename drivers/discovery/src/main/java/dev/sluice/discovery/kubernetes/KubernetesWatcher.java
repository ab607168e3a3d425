package dev.sluice.discovery.kubernetes;

import dev.sluice.linux.ExceptionMessages;
import dev.sluice.linux.HeapLimit;
import dev.sluice.linux.Plugins;
import dev.sluice.linux.thread.ThreadSupervisor;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the connection to a Kubernetes API server, and provides the latest snapshot of the
 * cluster to the daemon's {@code KubernetesService}. It runs two threads, so that a slow API server
 * delays nothing else:
 *
 * <ul>
 *   <li>{@code sluice-kubernetes} connects, fills a {@link KubernetesObjectCache}, checks the
 *       connection every two seconds, and reconnects with a backoff. The last good state stays
 *       available until a new connection has listed everything.
 *   <li>{@code sluice-allocator} runs a {@link KubernetesStatusWriter}, which writes to the cluster
 *       only while this is the director that allocates addresses.
 * </ul>
 */
public final class KubernetesWatcher implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(KubernetesWatcher.class.getName());
  private static final long VERIFY_SECONDS = 2;
  private static final long MAX_BACKOFF_SECONDS = 8;
  private static final long WRITE_RETRY_SECONDS = 5;
  private static final long WRITE_IDLE_SECONDS = 60;

  private final Path kubeconfig;
  private final Connector connector;
  private final AddressConflictProbe probe;
  private final Runnable changed;
  private final @Nullable KubernetesSnapshot stored;
  private final Semaphore writeSignal = new Semaphore(0);
  private final List<Thread> threads = new ArrayList<>();

  private volatile KubernetesAddressPolicy scope;
  private volatile boolean allocates;
  private volatile boolean closed;
  private volatile State state = new State("", false, Instant.now(), null);
  private volatile @Nullable String writeFault;
  private volatile Set<InetAddress> inUseElsewhere = Set.of();

  /** The last connection that has listed everything. */
  private volatile @Nullable Session session;

  private record Session(ClusterApi api, KubernetesObjectCache mirror) {}

  /**
   * Creates connections to the API server. It is called on the thread {@code sluice-kubernetes}.
   */
  public interface Connector {
    /** The connector that loads the client from the {@code kubernetes} plugin. */
    Connector PLUGIN =
        () -> Plugins.create("kubernetes", "dev.sluice.kubernetes.Fabric8Api", ClusterApi.class);

    /** Creates a connection that is not open yet. */
    ClusterApi create() throws IOException;
  }

  /**
   * The state of the connection to the API server.
   *
   * @param server the server's URL, or empty if it is not known yet
   * @param since when the connection was made or lost
   * @param fault why there is no connection, or null if there is one or the first attempt is still
   *     running
   */
  public record State(String server, boolean connected, Instant since, @Nullable String fault) {}

  private KubernetesWatcher(
      KubernetesAddressPolicy scope,
      @Nullable KubernetesSnapshot stored,
      Connector connector,
      AddressConflictProbe probe,
      Runnable changed) {
    this.kubeconfig = scope.settings().kubeconfig();
    this.scope = scope;
    this.stored = stored;
    this.connector = connector;
    this.probe = probe;
    this.changed = changed;
  }

  /**
   * Starts to watch a cluster.
   *
   * @param stored the cluster's last good state from the disk, or null if there is none
   * @param changed runs on any thread when {@link #cluster} has changed, or the connection is lost
   */
  public static KubernetesWatcher start(
      KubernetesAddressPolicy scope,
      @Nullable KubernetesSnapshot stored,
      Connector connector,
      AddressConflictProbe probe,
      Runnable changed) {
    var source = new KubernetesWatcher(scope, stored, connector, probe, changed);
    source.threads.add(
        ThreadSupervisor.start("sluice-kubernetes", () -> source.closed, source::runWatchLoop));
    source.threads.add(
        ThreadSupervisor.start("sluice-allocator", () -> source.closed, source::write));
    return source;
  }

  /** Applies new settings. The path of the kubeconfig must be the same. */
  public void configure(KubernetesAddressPolicy next) {
    scope = next;
    writeSignal.release();
  }

  /** Sets whether this is the director that allocates addresses. */
  public void allocates(boolean isAllocator) {
    if (allocates != isAllocator) {
      allocates = isAllocator;
      writeSignal.release();
    }
  }

  public boolean allocates() {
    return allocates;
  }

  /** Returns the cluster's last good state, or null if there has never been one. */
  public @Nullable KubernetesSnapshot cluster() {
    Session last = session;
    return last == null ? stored : last.mirror.snapshot();
  }

  /** Returns whether {@link #cluster} comes from the API server, and not from the disk. */
  public boolean hasListed() {
    return session != null;
  }

  public State state() {
    return state;
  }

  /** Returns why a status or an Event could not be written, or null if the last write succeeded. */
  public @Nullable String writeFault() {
    return writeFault;
  }

  /** Returns the addresses that the allocator skips because other hosts use them. */
  public Set<InetAddress> inUseElsewhere() {
    return inUseElsewhere;
  }

  private void runWatchLoop() {
    long retry = 1;
    ClusterApi current = null;
    while (!closed) {
      String server = state.server();
      try {
        // The old connection stays open until the new one has listed everything.
        try (ClusterApi _ = current) {
          current = connector.create();
          server = current.open(kubeconfig);
          list(current, server);
        }
        while (sleep(VERIFY_SECONDS) && verify(current)) {
          retry = 1;
        }
        if (!closed) {
          continue;
        }
      } catch (IOException e) {
        onFailure(server, String.valueOf(e.getMessage()));
      } catch (RuntimeException | Error e) {
        onFailure(server, ExceptionMessages.of(e, LOG));
      }
      if (current != null) {
        current.close();
        current = null;
      }
      boolean _ = sleep(retry);
      retry = Math.min(2 * retry, MAX_BACKOFF_SECONDS);
    }
  }

  private boolean verify(ClusterApi api) throws IOException {
    Objects.requireNonNull(session).mirror.requireComplete();
    return api.verify();
  }

  private void list(ClusterApi api, String server) throws IOException {
    var listed = new AtomicBoolean();
    var mirror =
        new KubernetesObjectCache(
            HeapLimit.OF_PROCESS,
            () -> {
              if (listed.get()) {
                onChange();
              }
            });
    try {
      api.listAndWatch(mirror);
    } finally {
      // This cause replaces the client's error that follows from it.
      mirror.requireComplete();
    }
    listed.set(true);
    session = new Session(api, mirror);
    try {
      boolean _ = api.verify();
    } catch (IOException e) {
      changed.run(); // The listed Services are served even if the watches are refused.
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
    writeSignal.release();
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

  /** Sleeps, and returns false if this watcher has been closed. */
  private boolean sleep(long seconds) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (!closed && end - System.nanoTime() > 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
    return !closed;
  }

  private void write() {
    var writer = new KubernetesStatusWriter(probe);
    writer.remember(stored == null ? KubernetesSnapshot.EMPTY : stored);
    Session last = null;
    WriteInputs done = null;
    long retryAt = System.nanoTime();
    try {
      while (!closed) {
        boolean _ = writeSignal.tryAcquire(WRITE_RETRY_SECONDS, TimeUnit.SECONDS);
        int _ = writeSignal.drainPermits();
        Session currentSession = session;
        if (currentSession == null) {
          continue;
        }
        if (!currentSession.equals(last)) {
          last = currentSession;
          done = null;
          writer.reconnected();
        }
        KubernetesSnapshot cluster = currentSession.mirror.snapshot();
        var inputs = new WriteInputs(scope, allocates, state.connected(), cluster.services());
        if (System.nanoTime() - retryAt >= 0 || !inputs.equals(done)) {
          done = inputs;
          writer.remember(cluster);
          write(writer, currentSession, inputs.scope, cluster);
          retryAt =
              System.nanoTime()
                  + TimeUnit.SECONDS.toNanos(
                      writeFault == null && inUseElsewhere.isEmpty()
                          ? WRITE_IDLE_SECONDS
                          : WRITE_RETRY_SECONDS);
        }
      }
    } catch (InterruptedException _) {
      // close() has interrupted the thread.
    }
  }

  /** The inputs whose change triggers a write. A change of pods or nodes needs no write. */
  private record WriteInputs(
      KubernetesAddressPolicy scope,
      boolean allocates,
      boolean connected,
      Map<String, LoadBalancerService> services) {}

  private void write(
      KubernetesStatusWriter writer,
      Session to,
      KubernetesAddressPolicy by,
      KubernetesSnapshot cluster) {
    BooleanSupplier mayWrite =
        () -> allocates && !closed && state.connected() && to.equals(session) && by.equals(scope);
    String fault = null;
    try {
      if (mayWrite.getAsBoolean()) {
        writer.write(to.api, by, cluster, mayWrite, System.nanoTime());
      }
    } catch (IOException e) {
      fault = e.getMessage();
    } catch (RuntimeException e) {
      fault = ExceptionMessages.of(e, LOG);
    }
    if (!to.equals(session)) {
      return; // The connection was replaced, and the next one writes again.
    }
    Set<InetAddress> used = allocates ? writer.inUseElsewhere() : Set.of();
    if (!used.equals(inUseElsewhere)) {
      inUseElsewhere = used;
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

package dev.sluice.plane.xdp.growth;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.plane.xdp.XdpPlane;
import dev.sluice.plane.xdp.maps.BpfCompiler;
import dev.sluice.plane.xdp.options.PlaneSize;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The eBPF plane as the daemon uses it: a wrapper that starts with an {@link XdpPlane} sized for an
 * ordinary site, and replaces it with a larger one when it runs out of capacity. BPF maps cannot be
 * resized, so the successor gets new maps and a copy of all connections, in the same way as in an
 * upgrade to a new version. All other methods delegate to the current plane.
 *
 * <pre>
 *   idle    -> loading   the connection table is half full, the services do not fit,
 *                        or CPUs have been added
 *   loading -> idle      the larger plane forwards, or the attempt has failed, for
 *                        example for lack of memory; it is repeated after a growing wait
 * </pre>
 *
 * <p>While loading, a background thread creates the successor and loads its programs, and another
 * copies the connections. The owner thread then applies the service table to the successor, which
 * attaches it, and closes the old plane.
 *
 * <p>{@link XdpPlaneFactory} creates this object, and one thread owns it (in the daemon, the core
 * thread). Other threads may call {@link #awaitConnections}, and read pages of connections and the
 * connection log.
 */
final class GrowingPlane implements DataPlane {
  private static final System.Logger LOG = System.getLogger(GrowingPlane.class.getName());

  /** The first wait after a larger plane could not be set up. It doubles with each failure. */
  private static final long MIN_BACKOFF_NANOS = 2_000_000_000L;

  /** Each attempt takes seconds of CPU time, so only services that are left out justify haste. */
  private static final long MAX_BACKOFF_NANOS = 600_000_000_000L;

  private static final long MAX_OUTGROWN_BACKOFF_NANOS = 30_000_000_000L;

  /**
   * Added CPUs forward at once and merely share their counters, so they need not be detected
   * quickly.
   */
  private static final int CPU_POLL_INTERVAL_TICKS = 30;

  private final SuccessorFactory factory;

  /**
   * Runs tasks on the thread that owns this object, which is the only thread that may change the
   * plane.
   */
  private final Executor owner;

  private volatile XdpPlane plane;

  /**
   * The larger plane while it takes over, and otherwise null. During that time, packets may reach
   * either plane.
   */
  private volatile @Nullable XdpPlane successor;

  private volatile boolean awaitsConnections;
  private PlaneSizing sizing;

  /**
   * Whether the connection table is known to be as large as the configuration demands. The result
   * is cached, because computing it reads files.
   */
  private boolean hasConfiguredSize;

  private ServiceTable table = ServiceTable.empty();
  private Consumer<PlaneEvent> listener = _ -> {};
  private @Nullable PlaneFdWatcher watcher;
  private boolean watcherFailed;
  private boolean loading;
  private int ticks;

  /** Whether a service table did not fit, and waits for the plane that is being loaded. */
  private volatile boolean outgrown;

  /** Whether the current plane's first table has failed halfway, and has to be applied again. */
  private boolean switchIncomplete;

  private long backoffNanos;
  private long failedAtNanos;

  /** Whether a service table did not fit after a failure, and so waits for another attempt. */
  private boolean wasLeftOut;

  /** Why the last larger plane failed, or null if it has not. */
  private volatile @Nullable String rejection;

  private volatile boolean closed;

  /**
   * Held while a page of connections or the connection log is read, so that the plane is not closed
   * meanwhile.
   */
  private final ReentrantLock readLock = new ReentrantLock(true);

  /** Creates the larger planes. */
  @FunctionalInterface
  interface SuccessorFactory {
    /**
     * Opens a plane of the given size.
     *
     * @throws PlaneException if this host cannot run such a plane
     */
    XdpPlane create(PlaneSizing sizing, PlaneSize size);
  }

  GrowingPlane(XdpPlane first, PlaneSizing sizing, SuccessorFactory factory, Executor owner) {
    this.plane = first;
    this.sizing = sizing;
    this.factory = factory;
    this.owner = owner;
    first.sweepInBackground();
  }

  @Override
  public void configure(PlaneSpec spec) {
    PlaneSizing nextSizing = PlaneSizing.of(spec);
    if (!nextSizing.hasSameFixedSettings(sizing)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "lvs_settings: ipvs_order and udp_is_inactive take effect when the daemon restarts");
    }
    sizing = nextSizing.withFixedSettingsOf(sizing);
    hasConfiguredSize = false;
    backoffNanos = Math.min(backoffNanos, MIN_BACKOFF_NANOS);
    plane.configure(spec);
  }

  @Override
  public void firewall(FirewallNat translation) {
    plane.firewall(translation);
  }

  @Override
  public void setListener(Consumer<PlaneEvent> newListener) {
    listener = newListener;
    startWatching(plane);
  }

  private void startWatching(XdpPlane target) {
    target.setListener(listener);
    Runnable onNetworkChanged = () -> listener.accept(new PlaneEvent.NetworkChanged());
    try {
      watcher = PlaneFdWatcher.start(target, owner, onNetworkChanged);
      watcherFailed = false;
    } catch (SyscallException | OutOfMemoryError e) {
      if (!watcherFailed) {
        LOG.log(
            System.Logger.Level.WARNING,
            "cannot watch for failing handshakes and network changes: {0}; it is retried every"
                + " second",
            e.getMessage());
      }
      watcherFailed = true;
    }
  }

  @Override
  public ApplyResult apply(ServiceTable desired) {
    table = desired;
    ApplyResult result = plane.apply(desired);
    if (!plane.isOutgrown()) {
      wasLeftOut = false;
      return result;
    }
    boolean growing = growTo(sizeForTable());
    String reason = rejection;
    // While a failed attempt is repeated, commands need not wait, and the failure stays visible.
    if (reason != null && !sizeForTable().equals(plane.size())) {
      wasLeftOut = true;
      return withReason(result, reason, LeftOut.Growth.FAILED);
    }
    if (!growing) {
      return result;
    }
    outgrown = true;
    return withReason(result, "a larger plane is being prepared", LeftOut.Growth.PENDING);
  }

  private PlaneSize sizeForTable() {
    return GrowthPolicy.forTable(plane.size(), table, sizing.maxSize());
  }

  /** Returns the result with another reason for everything that it has left out. */
  private static ApplyResult withReason(ApplyResult result, String reason, LeftOut.Growth growth) {
    return new ApplyResult(
        result.servicesAdded(),
        result.servicesChanged(),
        result.servicesRemoved(),
        result.leftOut().stream()
            .map(leftOut -> new LeftOut(leftOut.service(), leftOut.reals(), reason, growth))
            .toList());
  }

  @Override
  public void inheritConnections(Supplier<ServiceTable> expected) {
    plane.inheritConnections(expected);
  }

  @Override
  public Map<VirtualServer.Key, Map<ServiceTable.RealKey, Boolean>> adoptedServers() {
    return plane.adoptedServers();
  }

  @Override
  public boolean reserveCapacity(PlaneSpec spec) {
    return !growTo(GrowthPolicy.forSpec(plane.size(), spec, PlaneSizing.of(spec).minSize()))
        && plane.reserveCapacity(spec);
  }

  @Override
  public boolean isGrowing() {
    return outgrown;
  }

  /**
   * Starts to replace the plane if it does not have this size, and returns whether a larger plane
   * is on its way. That plane may have been started earlier, for a smaller size.
   */
  private boolean growTo(PlaneSize nextSize) {
    if (nextSize.equals(plane.size())) {
      return false;
    }
    startReplacement(nextSize);
    return loading;
  }

  @Override
  public void tick() {
    if (watcherFailed) {
      startWatching(plane);
    }
    plane.tick();
    if (switchIncomplete) {
      var _ = plane.apply(table);
      switchIncomplete = false;
    }
    if (rejection != null && !loading && !isBackingOff() && plane.isOutgrown()) {
      boolean _ = growTo(sizeForTable());
    }
    PlaneSize currentSize = plane.size();
    // The table of local ports has one slot per connection and grows with the connection table, so
    // any lack of room counts as a full connection table.
    long entries = Math.max(plane.entries(), plane.pollNeedsRoom() ? currentSize.connections() : 0);
    PlaneSize nextSize =
        hasConfiguredSize && !GrowthPolicy.isOverHalfFull(currentSize.connections(), entries)
            ? currentSize
            : GrowthPolicy.forConnections(currentSize, entries, sizing.minSize(), sizing.maxSize());
    hasConfiguredSize = nextSize.equals(currentSize);
    if (!nextSize.equals(currentSize)
        || (++ticks % CPU_POLL_INTERVAL_TICKS == 0 && plane.hasUnprovisionedCpus())) {
      startReplacement(nextSize);
    }
  }

  private void startReplacement(PlaneSize nextSize) {
    if (loading || isBackingOff()) {
      return;
    }
    loading = true;
    rejection = wasLeftOut ? rejection : null;
    PlaneSizing wanted = sizing;
    try {
      inBackground(() -> {
        XdpPlane created = null;
        try {
          created = createSuccessor(wanted, nextSize);
        } finally {
          XdpPlane larger = created;
          owner.execute(() -> copyConnections(larger));
        }
      });
    } catch (OutOfMemoryError e) {
      // No thread has started, so nothing else would end the loading.
      loading = false;
      recordFailure(e);
      startBackoff();
    }
  }

  private static void inBackground(Runnable work) {
    Thread _ = Thread.ofPlatform().name("sluice-plane").daemon().start(work);
  }

  /**
   * Copies the connections to the larger plane on a background thread, after which that plane takes
   * over. The argument is null if the plane could not be created.
   */
  private void copyConnections(@Nullable XdpPlane larger) {
    if (larger == null) {
      startBackoff();
      endLoading();
    } else if (closed) {
      onConnectionsCopied(larger, null);
    } else {
      try {
        var _ =
            CompletableFuture.runAsync(
                    larger.prepareToReplace(plane, table), GrowingPlane::inBackground)
                .whenComplete(
                    (_, failure) -> owner.execute(() -> onConnectionsCopied(larger, failure)));
      } catch (RuntimeException | OutOfMemoryError e) {
        onConnectionsCopied(larger, e);
      }
    }
  }

  private void onConnectionsCopied(XdpPlane larger, @Nullable Throwable failure) {
    try {
      if (closed) {
        larger.close();
      } else if (failure != null) {
        abandon(larger, failure);
      } else {
        switchTo(larger);
      }
    } finally {
      endLoading();
    }
  }

  private void endLoading() {
    loading = false;
    if ((outgrown || wasLeftOut) && !closed) {
      outgrown = false;
      wasLeftOut = false;
      listener.accept(new PlaneEvent.GrowthEnded());
    }
  }

  private void abandon(XdpPlane larger, Throwable failure) {
    recordFailure(failure);
    startBackoff();
    larger.close();
    plane.resumeSweeps();
  }

  private boolean isBackingOff() {
    long wait = wasLeftOut ? Math.min(backoffNanos, MAX_OUTGROWN_BACKOFF_NANOS) : backoffNanos;
    return wait > 0 && System.nanoTime() - failedAtNanos < wait;
  }

  /**
   * Creates a larger plane and loads its programs, or returns null if that fails. May run on any
   * thread.
   */
  private @Nullable XdpPlane createSuccessor(PlaneSizing wantedSizing, PlaneSize size) {
    XdpPlane larger = null;
    try {
      larger = factory.create(wantedSizing, size);
      // Load the programs here, so that the owner thread does not have to wait for the verifier.
      larger.loadSameProgramsAs(plane);
      return larger;
    } catch (RuntimeException e) {
      recordFailure(e);
      if (larger != null) {
        larger.close();
      }
      return null;
    }
  }

  private void recordFailure(Throwable failure) {
    String reason =
        "the data plane could not be enlarged: %s; it is tried again"
            .formatted(
                BpfCompiler.OF_THIS_BUILD.leftOutReason(failure).orElseGet(failure::getMessage));
    if (!reason.equals(rejection)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the tables of the forwarding plane could not be enlarged: {0}",
          failure.getMessage());
    }
    rejection = reason;
  }

  private void startBackoff() {
    backoffNanos = Math.clamp(2 * backoffNanos, MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
    failedAtNanos = System.nanoTime();
  }

  /**
   * Makes the larger plane forward in place of the current one, with the same configuration,
   * services and counts, and closes the current one. If that fails before the takeover, the current
   * plane stays.
   */
  private void switchTo(XdpPlane larger) {
    XdpPlane previous = plane;
    if (!larger.size().covers(previous.size())) {
      abandon(larger, new PlaneException("the new one has less room"));
      return;
    }
    previous.pauseSweeps();
    larger.sweepInBackground();
    successor = larger;
    propagateAwaitFlag();
    try {
      larger.copyConfigurationFrom(previous);
      var _ = larger.apply(table);
    } catch (RuntimeException | OutOfMemoryError e) {
      if (!larger.hasTakenOver()) {
        successor = null;
        abandon(larger, e);
        return;
      }
      // The devices may already run the new programs, which no change of the old plane would reach.
      switchIncomplete = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "the switch to the larger plane is incomplete, and is retried every second: {0}",
          e.getMessage());
    }
    stopWatching();
    larger.takeUnreportedCountsFrom(previous);
    plane = larger;
    rejection = null;
    backoffNanos = 0;
    successor = null;
    withReadLock(previous::close);
    startWatching(larger);
  }

  private void withReadLock(Runnable closing) {
    readLock.lock();
    try {
      closing.run();
    } finally {
      readLock.unlock();
    }
  }

  private void stopWatching() {
    if (watcher != null) {
      watcher.close();
      watcher = null;
    }
  }

  @Override
  public List<Unsupported> unsupportedServices(ServiceTable desired) {
    return plane.unsupportedServices(desired);
  }

  @Override
  public Map<ServiceTable.RealKey, Diagnosis> unusableServers(
      VirtualServer.Key service, List<ServiceTable.Real> reals) {
    return plane.unusableServers(service, reals);
  }

  @Override
  public ServiceTable.Timeouts timeouts() {
    return plane.timeouts();
  }

  @Override
  public void timeouts(ServiceTable.Timeouts timeouts) {
    plane.timeouts(timeouts);
  }

  @Override
  public List<ServiceCounters> counters() {
    return plane.counters();
  }

  @Override
  public List<ServiceCounters> counters(Set<VirtualServer.Key> services) {
    return plane.counters(services);
  }

  @Override
  public Map<String, Long> drops(VirtualServer.Key service) {
    return plane.drops(service);
  }

  @Override
  public Set<VirtualServer.Key> changedServices() {
    return plane.changedServices();
  }

  @Override
  public Map<VirtualServer.Key, ConnectionAttempts> attempts() {
    return plane.attempts();
  }

  @Override
  public boolean areAttemptsLate() {
    return plane.areAttemptsLate();
  }

  @Override
  public ConnectionStore connectionStore() {
    return plane.connectionStore();
  }

  @Override
  public void configureSyncRecords(PlaneSyncSettings recording) {
    plane.configureSyncRecords(recording);
  }

  @Override
  public void awaitConnections(boolean awaited) {
    awaitsConnections = awaited;
    propagateAwaitFlag();
  }

  @Override
  public void leave() {
    plane.leave();
  }

  @Override
  public void virtualMacOverdueAt(long nanos, boolean holdResets) {
    plane.virtualMacOverdueAt(nanos, holdResets);
  }

  /**
   * Passes the flag of {@link #awaitConnections} to the current plane and to its successor. No lock
   * is taken: a thread that may have overwritten a newer value notices that, and writes again.
   */
  private void propagateAwaitFlag() {
    boolean written;
    do {
      written = awaitsConnections;
      // Read the successor before the plane: that field is cleared only after the successor has
      // become the plane.
      XdpPlane next = successor;
      if (next != null) {
        next.awaitConnections(written);
      }
      plane.awaitConnections(written);
    } while (written != awaitsConnections);
  }

  @Override
  public long connectionTableSize() {
    return plane.connectionTableSize();
  }

  @Override
  public List<LocalPorts> localPorts() {
    return plane.localPorts();
  }

  @Override
  public List<PlaneWarning> warnings() {
    return plane.warnings();
  }

  @Override
  public boolean isProxying(VirtualServer.Key service) {
    return plane.isProxying(service);
  }

  @Override
  public TableUse tableUse() {
    return plane.tableUse();
  }

  @Override
  public Map<VirtualServer.Key, List<Handshakes>> handshakes(Set<VirtualServer.Key> services) {
    return plane.handshakes(services);
  }

  @Override
  public @Nullable InetAddress waitingClient(VirtualServer.Key service) {
    return plane.waitingClient(service);
  }

  @Override
  public List<Handshake> incompleteHandshakes(Set<VirtualServer.Key> services) {
    return plane.incompleteHandshakes(services);
  }

  @Override
  public @Nullable ExpiredConnections expiredConnections(VirtualServer.Key service) {
    return plane.expiredConnections(service);
  }

  @Override
  public List<Connection> connections(int limit) {
    return plane.connections(limit);
  }

  @Override
  public Page connections(long from, boolean templates) {
    return readWhileOpen(() -> plane.connections(from, templates), new Page(List.of(), -1));
  }

  @Override
  public List<LoggedConnection> takeLoggedConnections(int maxCount) {
    return readWhileOpen(() -> plane.takeLoggedConnections(maxCount), List.of());
  }

  private <T> T readWhileOpen(Supplier<T> reading, T otherwise) {
    readLock.lock();
    try {
      return closed ? otherwise : reading.get();
    } finally {
      readLock.unlock();
    }
  }

  @Override
  public long takeLogOverflow() {
    return plane.takeLogOverflow();
  }

  @Override
  public PacketTraceBatch trace(PacketTraceBatch.Filter filter, int after) {
    return plane.trace(filter, after);
  }

  @Override
  public PredictedServerChoice predictServer(PredictedServerChoice.Packet packet) {
    return plane.predictServer(packet);
  }

  @Override
  public Status status() {
    return plane.status();
  }

  @Override
  public Status attachmentStatus() {
    return plane.attachmentStatus();
  }

  @Override
  public void remove() {
    closed = true;
    stopWatching();
    withReadLock(plane::remove);
  }

  @Override
  public void close() {
    closed = true;
    stopWatching();
    withReadLock(plane::close);
  }
}

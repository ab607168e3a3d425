package dev.sluice.plane.xdp.growth;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Attempts;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.ServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.Trace;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.Recording;
import dev.sluice.plane.xdp.XdpPlane;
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
 * A plane that starts with room for ordinary sites. When that becomes too little, a larger plane
 * takes its place and all its contents, as that of a new version would.
 *
 * <pre>
 *   idle    -> loading   a table is half as full as it may be, or too small for the configuration
 *                        or for the processors
 *   loading -> idle      the larger plane forwards, or there is no memory for it
 * </pre>
 *
 * Owned by one thread, but for {@link #awaitConnections}, pages of connections and the connection
 * log. Programs are loaded and connections are copied on other threads.
 */
final class GrowingPlane implements Plane {
  private static final System.Logger LOG = System.getLogger(GrowingPlane.class.getName());

  /** After a refusal. */
  private static final long PATIENCE_NANOS = 600_000_000_000L;

  /** Added CPUs forward at once and only share their counters, so there is no hurry. */
  private static final int CPU_POLL_TICKS = 30;

  private final Maker maker;
  private final Executor owner;
  private volatile XdpPlane plane;

  /** The larger plane while it takes over; packets may reach either. */
  private volatile @Nullable XdpPlane successor;

  private volatile boolean awaitsConnections;
  private Sizing sizing;

  /** Whether the plane is as large as the configuration demands; finding out reads files. */
  private boolean sized;

  private ServiceTable table = ServiceTable.empty();
  private Consumer<PlaneEvent> listener = _ -> {};
  private @Nullable NetworkWatch watch;
  private boolean loading;
  private int ticks;

  /** Whether a table waits for the plane that is being loaded. */
  private volatile boolean outgrown;

  private boolean refused;
  private long refusedAtNanos;
  private volatile boolean closed;

  /** Held while a page or the log is read, so that its plane stays open. */
  private final ReentrantLock reading = new ReentrantLock(true);

  /** Makes larger planes. */
  @FunctionalInterface
  interface Maker {
    /**
     * Opens one.
     *
     * @throws PlaneException when this machine cannot carry it
     */
    XdpPlane make(Sizing sizing, PlaneSize size);
  }

  GrowingPlane(XdpPlane first, Sizing sizing, Maker maker, Executor owner) {
    this.plane = first;
    this.sizing = sizing;
    this.maker = maker;
    this.owner = owner;
    first.sweepInBackground();
  }

  @Override
  public void configure(PlaneSpec spec) {
    Sizing next = Sizing.of(spec);
    if (!next.isReachableFrom(sizing)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "lvs_settings: ipvs_order and udp_is_inactive take effect when the daemon restarts");
    }
    sizing = next.within(sizing);
    sized = false;
    plane.configure(spec);
  }

  @Override
  public void firewall(Translation translation) {
    plane.firewall(translation);
  }

  @Override
  public void listen(Consumer<PlaneEvent> to) {
    listener = to;
    follow(plane);
  }

  private void follow(XdpPlane next) {
    next.listen(listener);
    watch = NetworkWatch.start(next, owner, () -> listener.accept(new PlaneEvent.NetworkChanged()));
  }

  @Override
  public ApplyResult apply(ServiceTable desired) {
    table = desired;
    ApplyResult result = plane.apply(desired);
    if (!plane.outgrown()) {
      return result;
    }
    PlaneSize now = plane.size();
    PlaneSize next = Growth.forTable(now, desired, sizing.most());
    if (!grow(next)) {
      return result;
    }
    outgrown = true;
    return new ApplyResult(
        result.servicesAdded(),
        result.servicesChanged(),
        result.servicesRemoved(),
        result.leftOut().stream()
            .map(left -> new LeftOut(left.service(), left.reals(), LeftOut.GROWING, true))
            .toList());
  }

  @Override
  public void inherit(Supplier<ServiceTable> expected) {
    plane.inherit(expected);
  }

  @Override
  public boolean reserve(PlaneSpec spec) {
    return !grow(Growth.forSpec(plane.size(), spec, Sizing.of(spec).least()))
        && plane.reserve(spec);
  }

  @Override
  public boolean isGrowing() {
    return outgrown;
  }

  /** Whether a larger plane is needed and on its way; perhaps one that was begun for less. */
  private boolean grow(PlaneSize next) {
    if (next.equals(plane.size())) {
      return false;
    }
    replace(next);
    return loading;
  }

  @Override
  public void tick() {
    plane.tick();
    PlaneSize now = plane.size();
    // The table of local ports has as many slots as the plane has connections, and grows with it.
    long entries = Math.max(plane.entries(), plane.pollPortsCrowded() ? now.connections() : 0);
    PlaneSize next =
        sized && !Growth.isCrowded(now.connections(), entries)
            ? now
            : Growth.forConnections(now, entries, sizing.least(), sizing.most());
    sized = next.equals(now);
    if (!next.equals(now) || (++ticks % CPU_POLL_TICKS == 0 && plane.lacksProcessors())) {
      replace(next);
    }
  }

  private void replace(PlaneSize next) {
    if (loading || isPatient()) {
      return;
    }
    loading = true;
    Sizing wanted = sizing;
    inBackground(() -> {
      XdpPlane made = null;
      try {
        made = make(wanted, next);
      } finally {
        XdpPlane larger = made;
        owner.execute(() -> fill(larger));
      }
    });
  }

  private static void inBackground(Runnable work) {
    Thread _ = Thread.ofPlatform().name("sluice-plane").daemon().start(work);
  }

  /** Has the connections copied to a larger plane, which then takes over. */
  private void fill(@Nullable XdpPlane larger) {
    if (larger == null) {
      refuse();
      endLoading();
    } else if (closed) {
      filled(larger, null);
    } else {
      try {
        var _ =
            CompletableFuture.runAsync(
                    larger.prepareToReplace(plane, table), GrowingPlane::inBackground)
                .whenComplete((_, failure) -> owner.execute(() -> filled(larger, failure)));
      } catch (RuntimeException e) {
        filled(larger, e);
      }
    }
  }

  private void filled(XdpPlane larger, @Nullable Throwable failure) {
    try {
      if (closed) {
        larger.close();
      } else if (failure != null) {
        abandon(larger, failure);
      } else {
        exchange(larger);
      }
    } finally {
      endLoading();
    }
  }

  private void endLoading() {
    loading = false;
    if (outgrown && !closed) {
      outgrown = false;
      listener.accept(new PlaneEvent.GrowthEnded());
    }
  }

  private void abandon(XdpPlane larger, Throwable failure) {
    tell(failure);
    refuse();
    larger.close();
    plane.resumeSweeps();
  }

  private boolean isPatient() {
    return refused && System.nanoTime() - refusedAtNanos < PATIENCE_NANOS;
  }

  /** A larger plane; null: there is none. Any thread may make it. */
  private @Nullable XdpPlane make(Sizing of, PlaneSize size) {
    XdpPlane larger = null;
    try {
      larger = maker.make(of, size);
      larger.loadProgramsLike(plane); // else the owner would wait for the verifier
      return larger;
    } catch (RuntimeException e) {
      tell(e);
      if (larger != null) {
        larger.close();
      }
      return null;
    }
  }

  private static void tell(Throwable refusal) {
    LOG.log(
        System.Logger.Level.WARNING,
        "the tables of the forwarding plane could not be enlarged: {0}",
        refusal.getMessage());
  }

  private void refuse() {
    refused = true;
    refusedAtNanos = System.nanoTime();
  }

  /** Lets a larger plane forward in place of the one that runs, with all that it holds. */
  private void exchange(XdpPlane larger) {
    XdpPlane before = plane;
    if (!larger.size().covers(before.size())) {
      abandon(larger, new PlaneException("the new one has less room"));
      return;
    }
    before.pauseSweeps();
    larger.sweepInBackground();
    successor = larger;
    publishAwaiting();
    try {
      larger.configureLike(before);
      var _ = larger.apply(table);
    } catch (RuntimeException e) {
      successor = null;
      abandon(larger, e);
      return;
    }
    unwatch();
    larger.takeCountsOf(before);
    plane = larger;
    successor = null;
    betweenPages(before::close);
    follow(larger);
  }

  private void betweenPages(Runnable closing) {
    reading.lock();
    try {
      closing.run();
    } finally {
      reading.unlock();
    }
  }

  private void unwatch() {
    NetworkWatch running = watch;
    if (running != null) {
      running.close();
      watch = null;
    }
  }

  @Override
  public List<Unsupported> unsupported(ServiceTable desired) {
    return plane.unsupported(desired);
  }

  @Override
  public Map<ServiceTable.RealKey, Diagnosis> unusable(
      VirtualServer.Key service, List<ServiceTable.Real> reals) {
    return plane.unusable(service, reals);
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
  public Map<VirtualServer.Key, Attempts> attempts() {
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
  public void record(Recording recording) {
    plane.record(recording);
  }

  @Override
  public void awaitConnections(boolean awaited) {
    awaitsConnections = awaited;
    publishAwaiting();
  }

  @Override
  public void virtualMacOverdueAt(long nanos, boolean holdResets) {
    plane.virtualMacOverdueAt(nanos, holdResets);
  }

  /** Without a lock: whoever may have overwritten a newer value writes again. */
  private void publishAwaiting() {
    boolean written;
    do {
      written = awaitsConnections;
      XdpPlane next = successor; // first, as it is cleared after it has become the plane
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
  public List<Connection> connections(int limit) {
    return plane.connections(limit);
  }

  @Override
  public Page connections(long from, boolean templates) {
    reading.lock();
    try {
      return closed ? new Page(List.of(), -1) : plane.connections(from, templates);
    } finally {
      reading.unlock();
    }
  }

  @Override
  public List<LoggedConnection> takeLoggedConnections(int most) {
    reading.lock();
    try {
      return closed ? List.of() : plane.takeLoggedConnections(most);
    } finally {
      reading.unlock();
    }
  }

  @Override
  public long takeLogOverflow() {
    return plane.takeLogOverflow();
  }

  @Override
  public Trace trace(Trace.Filter filter, int after) {
    return plane.trace(filter, after);
  }

  @Override
  public ServerChoice choice(ServerChoice.Packet packet) {
    return plane.choice(packet);
  }

  @Override
  public Status status() {
    return plane.status();
  }

  @Override
  public Status placement() {
    return plane.placement();
  }

  @Override
  public void remove() {
    closed = true;
    unwatch();
    betweenPages(plane::remove);
  }

  @Override
  public void close() {
    closed = true;
    unwatch();
    betweenPages(plane::close);
  }
}

package dev.sluice.vrrp.driver;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.KernelTableMirror;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.NetworkSnapshot;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.RtnetlinkEvent;
import dev.sluice.linux.netlink.RtnetlinkMonitor;
import dev.sluice.linux.netlink.RtnetlinkMonitor.Topic;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.driver.device.VmacSysctls;
import dev.sluice.vrrp.driver.kernel.UntrackedRouteCheck;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows the kernel's links, addresses, routes and rules through netlink notifications, and passes
 * the changes to the other parts of {@link VrrpEventLoop}. A change updates the interface table,
 * and may raise or clear instance faults, trigger gratuitous ARP, or cause the repair of an object
 * that another program has removed.
 *
 * <p>Notifications can be lost, so {@link KernelTableMirror} resynchronizes with a full dump
 * periodically and after each overrun. This class also polls {@code rp_filter} on the virtual MAC
 * devices, because a strict filter that is set later would make them drop all packets.
 *
 * <p>Notifications are handled on the VRRP thread. Dumps, their comparison with the interface
 * table, and sysctl polls run on a separate reader thread, because there may be thousands of
 * entries and adverts must not wait for them.
 */
final class NetworkMonitor implements AutoCloseable {
  /** The interval between two resyncs, which bounds how long a missed change goes unnoticed. */
  private static final long RESYNC_INTERVAL_NANOS = 10_000_000_000L;

  /** The interval between two attempts when notifications were lost and the dump has failed. */
  private static final long RETRY_INTERVAL_NANOS = 1_000_000_000L;

  /**
   * The maximum delay before faults are re-evaluated after a change. The evaluation normally waits
   * until all queued notifications are read, because a later notification may undo the change.
   */
  private static final long MAX_EVALUATION_DELAY_NANOS = 50_000_000L;

  /**
   * The delay before routes and rules with {@code no_track} are checked. sluice does not restore
   * them when they are removed, but still reports their loss. Changes come in bursts, and one dump
   * of the routes then covers a whole burst.
   */
  private static final long UNTRACKED_CHECK_DELAY_NANOS = 250_000_000L;

  /** The time that udev gets to apply the host's sysctls to a new interface. */
  private static final long UDEV_DELAY_NANOS = 1_000_000_000L;

  /**
   * The interval between two samples of {@code rp_filter}. It bounds how long the virtual MAC
   * devices drop packets after {@code sysctl --system} has enabled the strict filter.
   */
  private static final long RP_FILTER_SAMPLE_INTERVAL_NANOS = 500_000_000L;

  private static final Set<Topic> TOPICS = EnumSet.of(Topic.LINKS, Topic.ADDRESSES);

  private final VrrpEventLoop engine;
  private final RtnetlinkMonitor monitor = RtnetlinkMonitor.open(TOPICS);
  private final RtnetlinkClient netlink;
  private final ExecutorService reader;
  private final KernelTableMirror<RtnetlinkEvent, List<RtnetlinkEvent>> mirror;
  private final EventLoop.Timer resyncTimer;
  private final EventLoop.Timer untrackedTimer;
  private final EventLoop.Timer rpFilterTimer;
  private final EventLoop.Timer rpFilterSampleTimer;
  private boolean readingUntracked;

  /**
   * Whether the last sample found a strict filter. If the next sample finds one too, the filter
   * evidently cannot be turned off, and further attempts are left to the slower periodic resync.
   */
  private boolean lastSampleWasStrict;

  /**
   * Null unless routes or rules are configured. The subscription is avoided where possible, because
   * other programs may maintain a million routes.
   */
  private @Nullable RouteWatcher routeWatcher;

  /** Whether a change that may raise or clear a fault has not been evaluated yet. */
  private boolean faultRefreshNeeded;

  private long faultRefreshNeededSinceNanos;

  /** Subscribes to link and address notifications in the calling thread's network namespace. */
  NetworkMonitor(VrrpEventLoop engine) {
    this.engine = engine;
    try {
      netlink = RtnetlinkClient.open();
    } catch (RuntimeException e) {
      monitor.close();
      throw e;
    }
    reader =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("sluice-look").daemon(true).factory());
    // Start the reader thread right away. On a busy host, starting a thread can take arbitrarily
    // long, which must not delay the VRRP thread later.
    reader.execute(() -> {});
    mirror =
        new KernelTableMirror<>(
            monitor,
            new LinkAndAddressHandler(),
            reader,
            task ->
                engine.loop.execute(() -> {
                  task.run();
                  processNotifications();
                }));
    resyncTimer = engine.loop.timer(this::resync);
    rpFilterTimer = engine.loop.timer(this::checkRpFilters);
    rpFilterSampleTimer = engine.loop.timer(this::sampleRpFilter);
    untrackedTimer = engine.loop.timer(this::runUntrackedCheck);
  }

  /**
   * Returns an executor that submits tasks to the given executor from the reader thread. If the
   * given executor has to start a thread, the VRRP thread then does not wait for it.
   */
  Executor viaReaderThread(Executor executor) {
    return task -> reader.execute(() -> executor.execute(task));
  }

  /** Starts handling notifications and resyncing. */
  void start() {
    EventLoop.Watch _ =
        engine.loop.watch(monitor.fd(), EventLoop.READ, _ -> processNotifications());
    resyncTimer.after(RESYNC_INTERVAL_NANOS);
  }

  /**
   * Applies the buffer size of the {@code vrrp_netlink_monitor_…} keywords, if one is configured.
   */
  void setReceiveBuffer(GlobalDefs.@Nullable Buffer buffer) {
    if (buffer != null) {
      monitor.receiveBuffer(buffer.bytes(), buffer.forced());
    }
  }

  /** Reads whether a link has a carrier now, which the kernel reports up to a second late. */
  void readCarrier(int ifindex, Consumer<Boolean> onResult) {
    readAsync(() -> netlink.link(ifindex).filter(Link::hasCarrier).isPresent(), onResult, () -> {});
  }

  /** Subscribes to or unsubscribes from route and rule notifications. */
  void setWatchRoutes(boolean enabled) {
    if (enabled && routeWatcher == null) {
      routeWatcher = new RouteWatcher();
    } else if (!enabled && routeWatcher != null) {
      routeWatcher.close();
      routeWatcher = null;
    }
  }

  private void resync() {
    mirror.resync();
    engine.kernelObjects.markDifferences();
    if (routeWatcher != null) {
      routeWatcher.applyDump();
    }
    checkRpFilters();
    resyncTimer.after(RESYNC_INTERVAL_NANOS);
  }

  /** Reads {@code rp_filter} of every virtual MAC device, and turns strict filters off. */
  private void checkRpFilters() {
    Set<String> vmacs = engine.vmacs.names();
    if (!vmacs.isEmpty()) {
      readAsync(
          () -> VmacSysctls.findStrictRpFilter(vmacs), engine.vmacs::disableRpFilter, () -> {});
      if (!rpFilterSampleTimer.armed()) {
        rpFilterSampleTimer.after(RP_FILTER_SAMPLE_INTERVAL_NANOS);
      }
    }
  }

  /**
   * Checks {@code rp_filter} cheaply by reading one virtual MAC device. A filter that was set for
   * {@code all} or {@code *} shows on every device, so one device is enough to detect it.
   */
  private void sampleRpFilter() {
    Set<String> vmacs = engine.vmacs.names();
    if (!vmacs.isEmpty()) {
      readAsync(
          () -> VmacSysctls.findStrictRpFilterIfFirstHasIt(vmacs),
          this::onRpFilterSample,
          () -> {});
      rpFilterSampleTimer.after(RP_FILTER_SAMPLE_INTERVAL_NANOS);
    }
  }

  private void onRpFilterSample(List<String> strictDevices) {
    if (!lastSampleWasStrict) {
      engine.vmacs.disableRpFilter(strictDevices);
    }
    lastSampleWasStrict = !strictDevices.isEmpty();
  }

  /**
   * Schedules a check of the {@code no_track} routes and rules that may have been removed, if any.
   */
  void scheduleUntrackedCheck() {
    if (engine.kernelObjects.repairer().hasUntrackedSuspects()
        && !readingUntracked
        && !untrackedTimer.armed()) {
      untrackedTimer.after(UNTRACKED_CHECK_DELAY_NANOS);
    }
  }

  private void runUntrackedCheck() {
    UntrackedRouteCheck check = engine.kernelObjects.repairer().createUntrackedCheck();
    readingUntracked = true;
    readAsync(
        () -> check.findMissing(netlink),
        missing -> engine.kernelObjects.repairer().onUntrackedResult(check, missing),
        () -> readingUntracked = false);
  }

  /**
   * Runs a task on the reader thread, and the callbacks on the VRRP thread. A failure is only
   * reported, because the next resync repeats the read.
   */
  private <T> void readAsync(Supplier<T> readTask, Consumer<T> onResult, Runnable onCompletion) {
    var _ =
        CompletableFuture.supplyAsync(readTask, reader)
            .whenCompleteAsync(
                (result, failure) -> {
                  onCompletion.run();
                  if (failure == null) {
                    onResult.accept(result);
                  } else {
                    String text = "cannot read the kernel's state: " + failure.getMessage();
                    engine.listener.on(new VrrpEvent.Warning("", text));
                  }
                  engine.flushAndRearm();
                },
                engine.loop::execute);
  }

  /** Applies the queued link and address notifications, and then re-evaluates faults if needed. */
  private void processNotifications() {
    boolean caughtUp = mirror.drain();
    long now = engine.loop.nowNanos();
    if (faultRefreshNeeded
        && (caughtUp || now - faultRefreshNeededSinceNanos > MAX_EVALUATION_DELAY_NANOS)) {
      faultRefreshNeeded = false;
      boolean _ = engine.linkStates.evaluate(now);
      engine.interfaceFaults.refreshAll();
    }
    if (!faultRefreshNeeded) {
      engine.afterFlush(engine.linkChangeGarps::flush);
    }
    if (mirror.isStale() && resyncTimer.deadlineNanos() > now + RETRY_INTERVAL_NANOS) {
      resyncTimer.at(now + RETRY_INTERVAL_NANOS);
    }
    engine.flushAndRearm();
  }

  /** Requests a re-evaluation of the instances' faults, if {@code needed} is true. */
  private void faultRefreshNeeded(boolean needed) {
    if (needed && !faultRefreshNeeded) {
      faultRefreshNeeded = true;
      faultRefreshNeededSinceNanos = engine.loop.nowNanos();
    }
  }

  /** Applies link and address notifications, and the results of resyncs, to the interface table. */
  private final class LinkAndAddressHandler
      implements KernelTableMirror.Copy<RtnetlinkEvent, List<RtnetlinkEvent>> {
    @Override
    public boolean isOverrun(RtnetlinkEvent notification) {
      return notification instanceof RtnetlinkEvent.Overrun;
    }

    @Override
    public Object subject(RtnetlinkEvent notification) {
      return notification.subject();
    }

    @Override
    public void onNotification(RtnetlinkEvent notification) {
      faultRefreshNeeded(applyEvent(notification));
    }

    /**
     * Returns the task that dumps the links and addresses on the reader thread. The task also
     * computes the difference to the interface table, because that takes longer than the dump.
     */
    @Override
    public Supplier<List<RtnetlinkEvent>> createDumpTask() {
      List<Link> links = List.copyOf(engine.interfaces.links());
      List<InterfaceAddress> addresses = engine.interfaces.addresses();
      return () -> {
        List<RtnetlinkEvent> known = new ArrayList<>(links.size() + addresses.size());
        links.forEach(link -> known.add(new RtnetlinkEvent.LinkChanged(link)));
        addresses.forEach(address -> known.add(new RtnetlinkEvent.AddressAdded(address)));
        return NetworkSnapshot.of(netlink, TOPICS).missed(known);
      };
    }

    @Override
    public void applyDump(
        List<RtnetlinkEvent> found, Predicate<Object> hasNewerUpdate, boolean lost) {
      List<RtnetlinkEvent> missed =
          found.stream().filter(event -> !hasNewerUpdate.test(event.subject())).toList();
      if (!missed.isEmpty()) {
        String text = NetworkSnapshot.describe(missed, engine.interfaces::name);
        engine.listener.on(new VrrpEvent.Warning("", text));
      }
      missed.forEach(this::onNotification);
      if (lost) {
        // A link or address may have been gone for a moment without our noticing, and the kernel
        // would have removed routes with it.
        engine.kernelObjects.repairer().suspectAll();
        engine.kernelObjects.onLinkChanged();
        faultRefreshNeeded(true);
      }
    }
  }

  /** Applies one change, and returns whether the change may raise or clear a fault. */
  private boolean applyEvent(RtnetlinkEvent event) {
    if (event instanceof RtnetlinkEvent.AddressAdded(InterfaceAddress address)) {
      engine.linkChangeGarps.onAddress(address);
    }
    boolean changed = engine.interfaces.update(event);
    return switch (event) {
      case RtnetlinkEvent.LinkChanged(Link link) -> {
        engine.linkChangeGarps.onLink(link);
        if (!rpFilterTimer.armed()) {
          rpFilterTimer.after(UDEV_DELAY_NANOS);
        }
        if (changed) {
          engine.kernelObjects.onLinkChanged();
          engine.promoteSecondaries.onLinkChanged(link.name());
        }
        yield changed;
      }
      case RtnetlinkEvent.LinkRemoved(Link link) -> {
        engine.linkChangeGarps.onLinkRemoved(link);
        if (changed) {
          engine.kernelObjects.onLinkChanged();
        }
        yield changed;
      }
      case RtnetlinkEvent.AddressRemoved(InterfaceAddress address) -> {
        engine.kernelObjects.repairer().onAddressRemoved(address);
        yield changed && engine.interfaceFaults.mayAffectFaults(address.address());
      }
      case RtnetlinkEvent.AddressAdded(InterfaceAddress address) -> {
        if (changed) {
          engine.promoteSecondaries.onAddressAdded(address, engine.kernelObjects::isManaged);
        }
        yield changed && engine.interfaceFaults.mayAffectFaults(address.address());
      }
      case RtnetlinkEvent.NeighbourChanged _,
          RtnetlinkEvent.NeighbourRemoved _,
          RtnetlinkEvent.RouteChanged _,
          RtnetlinkEvent.RouteRemoved _,
          RtnetlinkEvent.RuleChanged _,
          RtnetlinkEvent.RuleRemoved _,
          RtnetlinkEvent.Overrun _ ->
          false;
    };
  }

  /**
   * Watches for the removal of the daemon's routes and rules. No copy of the kernel's routing
   * tables is kept, so a resync dumps nothing, and the Boolean result of its dump task is a dummy.
   * A resync instead marks the daemon's routes and rules as suspect. They are then verified by
   * adding them again, which the kernel refuses if they still exist.
   */
  private final class RouteWatcher
      implements KernelTableMirror.Copy<RtnetlinkEvent, Boolean>, AutoCloseable {
    private final RtnetlinkMonitor routeMonitor =
        RtnetlinkMonitor.open(
            EnumSet.of(RtnetlinkMonitor.Topic.ROUTES, RtnetlinkMonitor.Topic.RULES));
    private final KernelTableMirror<RtnetlinkEvent, Boolean> mirror =
        new KernelTableMirror<>(routeMonitor, this);
    private final EventLoop.Watch watch;

    RouteWatcher() {
      try {
        watch =
            engine.loop.watch(routeMonitor.fd(), EventLoop.READ, _ -> processRouteNotifications());
      } catch (RuntimeException e) {
        routeMonitor.close();
        throw e;
      }
    }

    private void processRouteNotifications() {
      boolean _ = mirror.drain();
      engine.flushAndRearm();
    }

    void applyDump() {
      mirror.resync();
      processRouteNotifications();
    }

    @Override
    public boolean isOverrun(RtnetlinkEvent notification) {
      return notification instanceof RtnetlinkEvent.Overrun;
    }

    @Override
    public Object subject(RtnetlinkEvent notification) {
      return notification.subject();
    }

    @Override
    public void onNotification(RtnetlinkEvent notification) {
      if (notification instanceof RtnetlinkEvent.RouteRemoved(Route route)) {
        engine.kernelObjects.repairer().onRouteRemoved(route);
      } else if (notification instanceof RtnetlinkEvent.RuleRemoved) {
        engine.kernelObjects.repairer().suspectRoutesAndRules();
      }
    }

    @Override
    public Supplier<Boolean> createDumpTask() {
      return () -> true;
    }

    @Override
    public void applyDump(Boolean reading, Predicate<Object> hasNewerUpdate, boolean lost) {
      if (lost) {
        engine.kernelObjects.repairer().suspectRoutesAndRules();
      } else {
        engine.kernelObjects.repairer().suspectNextRoutesAndRules();
      }
    }

    @Override
    public void close() {
      watch.close();
      routeMonitor.close();
    }
  }

  @Override
  public void close() {
    resyncTimer.cancel();
    untrackedTimer.cancel();
    rpFilterTimer.cancel();
    rpFilterSampleTimer.cancel();
    setWatchRoutes(false);
    monitor.close();
    // Close the socket on the reader thread, because a running dump may still be using it.
    reader.execute(Objects.requireNonNull(netlink)::close);
    reader.shutdown();
  }
}

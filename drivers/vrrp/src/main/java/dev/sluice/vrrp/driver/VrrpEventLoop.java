package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.StopRetry;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.process.ThreadDelays;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.state.StateFile;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.driver.device.Ipv6ForwardingCache;
import dev.sluice.vrrp.driver.device.LinkStateTracker;
import dev.sluice.vrrp.driver.device.LocalIgmpReportSysctl;
import dev.sluice.vrrp.driver.device.PromoteSecondariesSysctl;
import dev.sluice.vrrp.driver.kernel.DelayedRemovalQueue;
import dev.sluice.vrrp.driver.kernel.KernelObjectManager;
import dev.sluice.vrrp.driver.kernel.KernelRequestBatch;
import dev.sluice.vrrp.driver.kernel.RouteRecordFile;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The core of the VRRP thread. It creates and connects the parts of the driver, and fixes the order
 * of their work within one iteration of the event loop.
 *
 * <p>Inputs are adverts, kernel notifications, timers, and the calls that {@link VrrpDriver}
 * queues. They go to {@link VrrpLifecycle}, which runs the state machines and acts on the system
 * through {@link LinuxInstanceHost}. Adverts are sent immediately. All other output waits for
 * {@link #flushAndRearm}, which ends the handling of an input: it first updates the kernel's
 * addresses, routes and rules, then publishes events, and then sends gratuitous ARP (GARP).
 *
 * <p>A part that could not get something from the kernel, such as a socket or a device, calls
 * {@link #requestRepair}. An unexpected exception requests a repair too. {@link #repair} then
 * compares all parts with the configuration again. It does not run while nothing is missing.
 *
 * <p>The parts reach each other through the package-private fields of this class. {@link #open}
 * runs on the thread that starts the driver; everything else is confined to the VRRP thread.
 */
final class VrrpEventLoop implements AutoCloseable {
  /** The size of the receive buffer for adverts. Longer packets are truncated. */
  static final int MAX_RECEIVE_BYTES = 9216;

  /** GARP is throttled when an instance's timer expires within this time. */
  private static final long BUSY_THRESHOLD_NANOS = 1_000_000L;

  private static final long REPAIR_DELAY_NANOS = 1_000_000_000L;

  /** The minimum delay of the timer after an exception, which keeps a lasting one from spinning. */
  private static final long MIN_DELAY_AFTER_FAILURE_NANOS = 10_000_000L;

  /** The maximum delay of the output that an exception has held back. */
  private static final long MAX_DELAY_AFTER_FAILURE_NANOS = 100_000_000L;

  /** The size of a buffer that fits a gratuitous ARP packet or a neighbor advertisement. */
  private static final int GARP_FRAME_BYTES = 128;

  final EventLoop loop;
  final VrrpListener listener;
  final VrrpLifecycle<RunningInstance> lifecycle;
  final VrrpRouter router;
  final Map<String, RunningInstance> instances;
  final InterfaceTable interfaces = new InterfaceTable();
  final ActionExecutor actionExecutor = new ActionExecutor(this);
  final InstanceOwnerCallbacks ownerCallbacks;
  final KernelObjectManager kernelObjects;
  final GarpSender garpSender;
  final AdvertTransport advertTransport;
  final AdvertCopyTransport copyTransport;
  final BfdDownListener bfdDownListener;
  final InterfaceFaultMonitor interfaceFaults;
  final TrackerStateTable trackerStates;
  final PromoteSecondariesSysctl promoteSecondaries;
  final VmacManager vmacs;
  final VmacHeartbeat vmacHeartbeat;
  final VrrpNftablesFirewall firewall;
  final LinkStateTracker linkStates;
  final ExtraGarpScheduler extraGarps;
  final LinkChangeGarpScheduler linkChangeGarps;
  final long startedNanos;

  private final Arena arena = Arena.ofShared();
  private final RtnetlinkClient netlink;
  final NetworkMonitor networkMonitor;
  private final PacketSocket garpSocket;
  private final EventLoop.Timer timer;
  private final EventLoop.Timer repairTimer;
  private final ThreadPriority threadPriority = new ThreadPriority();
  private final LinuxInstanceHost host = new LinuxInstanceHost(this);

  /** Tasks that publish events or queue GARP, and must wait until the kernel has been updated. */
  private final ArrayDeque<Runnable> afterFlush = new ArrayDeque<>();

  final TimerLatencyHistogram timerLatency = new TimerLatencyHistogram();
  private final ThreadDelays threadDelays = new ThreadDelays();
  final RecentDelays recentDelays;
  private boolean realTime;

  /** The file that lets the next daemon resume as MASTER after a kill, or null if there is none. */
  final @Nullable LastAdvertFile lastAdverts;

  /** The file that lets the next daemon find our routes and rules after a kill, or null. */
  final @Nullable RouteRecordFile routeRecords;

  /** Applies the last configuration again. Null unless an exception has left it applied in part. */
  private @Nullable Runnable unfinishedApply;

  private final StopRetry stopRetry = new StopRetry();
  private boolean stopping;

  private VrrpEventLoop(
      EventLoop loop,
      VrrpListener listener,
      @Nullable LastAdvertFile lastAdverts,
      String tableName) {
    this.loop = loop;
    this.listener = listener;
    this.lastAdverts = lastAdverts;
    this.lifecycle =
        new VrrpLifecycle<>(
            host,
            new LinuxKernelObjectInstaller(this),
            new LastAdvertFileAdapter(lastAdverts),
            listener);
    this.router = lifecycle.router();
    this.instances = lifecycle.instances();
    this.startedNanos = loop.nowNanos();
    this.recentDelays = new RecentDelays(threadDelays::read, startedNanos);
    List<AutoCloseable> opened = new ArrayList<>();
    try {
      networkMonitor = new NetworkMonitor(this);
      opened.add(networkMonitor);
      netlink = RtnetlinkClient.open();
      opened.add(netlink);
      garpSocket = PacketSocket.open();
      opened.add(garpSocket);
      interfaces.load(netlink);
      routeRecords =
          lastAdverts == null
              ? null
              : new RouteRecordFile(
                  lastAdverts.sibling("virtual-routes"),
                  networkMonitor.viaReaderThread(StateFile.thread("storing the state of VRRP")),
                  loop,
                  netlink,
                  interfaces,
                  listener);
      networkMonitor.start();
    } catch (RuntimeException e) {
      closeAll(opened);
      arena.close();
      throw e;
    }
    MemorySegment frame = arena.allocate(GARP_FRAME_BYTES);
    garpSender = new GarpSender(garpSocket, frame, interfaces, new Ipv6ForwardingCache(loop));
    ownerCallbacks = new InstanceOwnerCallbacks(lifecycle, garpSender, loop);
    kernelObjects =
        new KernelObjectManager(
            new KernelRequestBatch(netlink, interfaces), interfaces, listener, ownerCallbacks);
    promoteSecondaries = new PromoteSecondariesSysctl(listener, interfaces, this::requestRepair);
    vmacs =
        new VmacManager(loop, listener, interfaces, kernelObjects, this::requestRepair, tableName);
    vmacHeartbeat = new VmacHeartbeat(loop, listener, lifecycle);
    firewall = new VrrpNftablesFirewall(loop, listener, instances.values(), tableName);
    linkStates = new LinkStateTracker(interfaces, loop, listener, this::onCarrierPolled);
    extraGarps = new ExtraGarpScheduler(garpSender, kernelObjects, vmacs);
    linkChangeGarps = new LinkChangeGarpScheduler(this);
    advertTransport =
        new AdvertTransport(
            this,
            new PacketBuffer(arena, MAX_RECEIVE_BYTES),
            arena.allocate(AdvertEncoder.MAX_PACKET));
    copyTransport = new AdvertCopyTransport(this, arena);
    bfdDownListener =
        new BfdDownListener(
            loop,
            listener,
            arena,
            lifecycle::checkForStall,
            this::onNeighborReportsDown,
            this::requestRepair);
    interfaceFaults = new InterfaceFaultMonitor(this);
    trackerStates = new TrackerStateTable(lifecycle, interfaces, listener);
    timer = loop.timer(this::onTimer);
    repairTimer = loop.timer(this::repair);
    loop.onFailure(this::onFailure);
  }

  private static void closeAll(List<AutoCloseable> opened) {
    for (AutoCloseable resource : opened.reversed()) {
      try {
        resource.close();
      } catch (Exception e) {
        System.getLogger(VrrpEventLoop.class.getName())
            .log(System.Logger.Level.WARNING, "closing after a failed start", e);
      }
    }
  }

  /**
   * Creates the driver's parts, and opens their netlink and packet sockets in the calling thread's
   * network namespace.
   */
  static VrrpEventLoop open(
      EventLoop loop,
      VrrpListener listener,
      @Nullable LastAdvertFile lastAdverts,
      String tableName) {
    return new VrrpEventLoop(loop, listener, lastAdverts, tableName);
  }

  /** Raises the thread's priority. The VRRP thread calls this first. */
  void onThreadStart() {
    realTime = ThreadPriority.tryEnableRealTime(listener);
    threadDelays.attach();
  }

  // --- inputs -----------------------------------------------------------------------------------

  void apply(DesiredVrrpConfig desired, HmacKeyStore hmacKeys) {
    unfinishedApply = () -> apply(desired, hmacKeys);
    advertTransport.hmacKeys(hmacKeys);
    applyGlobalSettings(desired);
    host.apply(desired);
    unfinishedApply = null;
    flushAndRearm();
  }

  void setHolds(VrrpTakeoverHolds holds) {
    lifecycle.setHolds(holds);
    flushAndRearm();
  }

  void setRevision(long revision) {
    lifecycle.setRevision(revision);
    flushAndRearm();
  }

  void onScriptResult(String script, boolean success, String evidence) {
    trackerStates.onScriptResult(script, success, evidence);
    flushAndRearm();
  }

  void onTrackerReading(
      EffectivePriority.Source source,
      String name,
      TrackerReading reading,
      int processes,
      String evidence) {
    trackerStates.onReading(source, name, reading, processes, evidence);
    flushAndRearm();
  }

  void onNeighborLost(String session, InetAddress neighbor, long silenceNanos, long atNanos) {
    lifecycle.onNeighborLost(session, neighbor, silenceNanos, atNanos);
    flushAndRearm();
  }

  void sendGarp(InetAddress vip) {
    for (RunningInstance instance : instances.values()) {
      int repeat = instance.config().held().garp().repeat();
      garpSender.enqueue(instance, repeat, kernelObjects, loop.nowNanos(), vip::equals);
    }
    flushAndRearm();
  }

  /** Sends one GARP packet for each installed address of an instance. */
  void sendGarpOnce(String name) {
    RunningInstance instance = instances.get(name);
    if (instance != null) {
      garpSender.enqueue(instance, 1, kernelObjects, loop.nowNanos());
      flushAndRearm();
    }
  }

  void enterStandby(String instance) {
    lifecycle.enterStandby(instance, Instant.now());
    flushAndRearm();
  }

  void exitStandby(String instance) {
    lifecycle.exitStandby(instance);
    flushAndRearm();
  }

  boolean announceRestart() {
    boolean announced = lifecycle.announceRestart();
    flushAndRearm();
    return announced;
  }

  void stepDown(String instance) {
    lifecycle.stepDown(instance);
    flushAndRearm();
  }

  private void onNeighborReportsDown(InetAddress neighbor) {
    lifecycle.onNeighborReportsDown(neighbor);
    flushAndRearm();
  }

  /** Applies the settings that belong to no instance. Must run before the instances are changed. */
  private void applyGlobalSettings(DesiredVrrpConfig desired) {
    networkMonitor.setWatchRoutes(hasRoutesOrRules(desired));
    VrrpDefs vrrp = desired.global().vrrp();
    garpSender.configure(desired.garpGroups(), vrrp.announcing().gnaInterval());
    extraGarps.includeAdvertDevice(vrrp.announcing().garpExtraAll());
    bfdDownListener.setEnabled(
        desired.hasBfdSessions()
            || desired.instances().stream()
                .anyMatch(i -> i.timing().fastFailover() || !i.tracking().bfds().isEmpty())
            || desired.syncGroups().stream().anyMatch(g -> !g.tracking().bfds().isEmpty()));
    copyTransport.configure(desired.copies());
    advertTransport.logUnknownVrids(vrrp.adverts().logUnknownVrids());
    LocalIgmpReportSysctl.setDisabled(vrrp.interfaces().disableLocalIgmp(), listener);
    linkStates.configure(desired);
    networkMonitor.setReceiveBuffer(desired.global().buffers().vrrpMonitor());
    threadPriority.apply(desired.global().processes().vrrp(), listener);
    promoteSecondaries.configure(
        desired.instances().stream()
            .filter(instance -> instance.link().promoteSecondaries())
            .map(VrrpInstance::interfaceName)
            .filter(Objects::nonNull)
            .map(Objects::requireNonNull)
            .collect(Collectors.toSet()));
  }

  private static boolean hasRoutesOrRules(DesiredVrrpConfig desired) {
    StaticObjects statics = desired.statics();
    return !statics.routes().isEmpty()
        || !statics.rules().isEmpty()
        || desired.instances().stream()
            .map(VrrpInstance::held)
            .anyMatch(held -> !held.routes().isEmpty() || !held.rules().isEmpty());
  }

  /** Makes {@link #repair} run within a second. */
  void requestRepair() {
    if (!repairTimer.armed()) {
      repairTimer.after(REPAIR_DELAY_NANOS);
    }
  }

  /** Gets the devices, sockets, addresses, routes and rules that are wanted and missing. */
  private void repair() {
    if (unfinishedApply != null && !lifecycle.isStopping()) {
      unfinishedApply.run();
    }
    promoteSecondaries.enableMissing();
    interfaceFaults.refreshAll();
    bfdDownListener.openMissing();
    kernelObjects.markDifferences();
    flushAndRearm();
  }

  /**
   * Handles an exception on the VRRP thread. The exception may have skipped {@link #flushAndRearm},
   * without which no further advert would be sent.
   */
  private void onFailure() {
    long now = loop.nowNanos();
    long deadline =
        Math.clamp(
            lifecycle.deadlineNanos(),
            now + MIN_DELAY_AFTER_FAILURE_NANOS,
            now + MAX_DELAY_AFTER_FAILURE_NANOS);
    if (!timer.armed() || deadline < timer.deadlineNanos()) {
      timer.at(deadline);
    }
    requestRepair();
  }

  /**
   * Handles a carrier change that was detected by polling the device driver ({@code
   * linkbeat_use_polling}).
   */
  private void onCarrierPolled() {
    if (linkStates.evaluate(loop.nowNanos())) {
      interfaceFaults.refreshAll();
    }
    flushAndRearm();
  }

  /**
   * Handles an expired deadline. The adverts of all instances that are due go first, then the
   * changes to the kernel, and then GARP.
   */
  private void onTimer() {
    long now = loop.nowNanos();
    lifecycle.tick(now);
    kernelObjects.tick(now);
    extraGarps.tick(now);
    if (linkStates.deadlineNanos() <= now && linkStates.evaluate(now)) {
      interfaceFaults.refreshAll();
    }
    flushAndRearm();
  }

  /**
   * Finishes the handling of an input. It sends one batch of changes to the kernel. If no changes
   * remain, it runs the deferred tasks and publishes the status. It then sends a limited number of
   * GARP packets, and sets the timer to the earliest deadline of all parts.
   */
  void flushAndRearm() {
    long now = loop.nowNanos();
    kernelObjects.flush(now);
    recentDelays.sample(now);
    networkMonitor.scheduleUntrackedCheck();
    long cleanUpDeadline = VrrpTimers.NONE;
    if (!kernelObjects.hasPendingChanges()) {
      if (!kernelObjects.delayedRemovals().hasPending()) {
        cleanUpAfterRemovals(now);
        cleanUpDeadline = vmacs.removalDeadlineNanos();
      }
      Runnable task;
      while ((task = afterFlush.poll()) != null) {
        task.run();
      }
      lifecycle.setUnrepaired(kernelObjects.unrepaired(now));
      lifecycle.publishStatus();
    }
    long lifecycleDeadline = lifecycle.deadlineNanos();
    garpSender.tick(now, lifecycleDeadline - now < BUSY_THRESHOLD_NANOS);
    long deadline =
        Math.min(
            Math.min(lifecycleDeadline, garpSender.deadlineNanos()), kernelObjects.deadlineNanos());
    deadline = Math.min(deadline, Math.min(extraGarps.deadlineNanos(), linkStates.deadlineNanos()));
    deadline = Math.min(deadline, cleanUpDeadline);
    if (deadline == VrrpTimers.NONE) {
      timer.cancel();
    } else if (!timer.armed() || timer.deadlineNanos() != deadline) {
      timer.at(deadline);
    }
  }

  /** Removes a killed daemon's routes and rules that are no longer needed, and unused devices. */
  private void cleanUpAfterRemovals(long now) {
    if (routeRecords != null && host.isConfigured()) {
      routeRecords.retainLeftoversOf(
          owner -> ownerCallbacks.isOrMayResumeAsMaster(owner, kernelObjects));
    }
    if (vmacs.removalDeadlineNanos() <= now) {
      // Deleting a device is slow, so first send GARP for the addresses that have moved off it.
      garpSender.tick(now, false);
      vmacs.removeNextUnused();
    }
  }

  // --- outputs ----------------------------------------------------------------------------------

  /** Publishes an event to the listener once the pending changes have reached the kernel. */
  void publishEvent(VrrpEvent event) {
    afterFlush(() -> listener.on(event));
  }

  /** Runs a task once the pending changes have reached the kernel. */
  void afterFlush(Runnable task) {
    afterFlush.add(task);
  }

  VrrpSnapshot snapshot() {
    return VrrpSnapshotBuilder.build(this, realTime);
  }

  /**
   * Makes every MASTER resign; see {@link VrrpLifecycle#beginGracefulStop}. The caller must call
   * {@link #stopAll} afterwards.
   *
   * @param onAddressesRemoved runs when all addresses have been removed from the kernel
   */
  void beginGracefulStop(long successorWaitNanos, Runnable onAddressesRemoved) {
    lifecycle.beginGracefulStop(successorWaitNanos, () -> afterFlush(onAddressesRemoved));
    flushAndRearm();
  }

  /**
   * Returns whether the whole driver is stopping, as opposed to a reload that removes instances.
   */
  boolean stopping() {
    return stopping;
  }

  /**
   * Stops every instance. Masters send priority 0, and all addresses, routes and rules are removed
   * before this method returns.
   */
  void stopAll() {
    stopping = true;
    unfinishedApply = null;
    lifecycle.stopAll();
    kernelObjects.release(KernelObjectManager.DAEMON_OWNER, "stopped");
    // No more adverts are due, so this thread may block. The removal of an address may wait until
    // its TCP connections have been reset. The loop's clock stands still during that wait.
    kernelObjects.flush(System.nanoTime());
    while (kernelObjects.hasPendingChanges() || kernelObjects.delayedRemovals().hasPending()) {
      if (!kernelObjects.hasPendingChanges()) {
        LockSupport.parkNanos(DelayedRemovalQueue.POLL_INTERVAL_NANOS);
      }
      kernelObjects.delayedRemovals().tick(System.nanoTime());
      kernelObjects.flush(System.nanoTime());
    }
    while (kernelObjects.hasFailedRemovals() && stopRetry.pause()) {
      kernelObjects.tick(System.nanoTime());
      kernelObjects.flush(System.nanoTime());
    }
    vmacs.removeAllUnused(stopRetry);
    flushAndRearm();
    if (routeRecords != null) {
      stopRetry.run(routeRecords::finish);
    }
    stopRetry.run(promoteSecondaries::close);
    stopRetry.run(() -> LocalIgmpReportSysctl.setDisabled(false, listener));
  }

  @Override
  public void close() {
    advertTransport.close();
    copyTransport.close();
    bfdDownListener.close();
    linkStates.close();
    firewall.close(stopRetry);
    vmacs.close();
    closeAll(List.of(networkMonitor, netlink, garpSocket, threadDelays));
    arena.close();
    if (lastAdverts != null) {
      lastAdverts.close();
    }
  }
}

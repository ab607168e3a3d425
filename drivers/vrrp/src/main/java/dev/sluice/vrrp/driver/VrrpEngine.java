package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.state.StateFile;
import dev.sluice.vrrp.VrrpDesired;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.driver.device.Ipv6Forwarding;
import dev.sluice.vrrp.driver.device.LinkStates;
import dev.sluice.vrrp.driver.device.LocalIgmp;
import dev.sluice.vrrp.driver.device.PromoteSecondaries;
import dev.sluice.vrrp.driver.kernel.DelayedRemovals;
import dev.sluice.vrrp.driver.kernel.KernelRequests;
import dev.sluice.vrrp.driver.kernel.MachineSubnets;
import dev.sluice.vrrp.driver.kernel.ObjectKeeper;
import dev.sluice.vrrp.driver.kernel.RecordedPaths;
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
 * The turns of the VRRP thread: kernel and packets in, {@link VrrpLifecycle}, {@link LinuxHost}
 * out. One thread's, but for {@link #open}.
 */
final class VrrpEngine implements AutoCloseable {
  /** Largest packet a raw socket can deliver of what interests us; longer ones are cut. */
  static final int RECEIVE_BYTES = 9216;

  /** Announcements stop when an instance is due this soon. */
  private static final long BUSY_NANOS = 1_000_000L;

  /** Room for a gratuitous ARP or a neighbour advertisement. */
  private static final int ANNOUNCEMENT_BYTES = 128;

  final EventLoop loop;
  final VrrpListener listener;
  final VrrpLifecycle<RunningInstance> lifecycle;
  final VrrpRouter router;
  final Map<String, RunningInstance> instances;
  final Interfaces interfaces = new Interfaces();
  final ActionExecutor executor = new ActionExecutor(this);
  final InstanceOwners owners;
  final ObjectKeeper keeper;
  final MachineSubnets subnets;
  final Announcer announcer;
  final AdvertTransport port;
  final CopyTransport copies;
  final BfdDownListener bfdDowns;
  final InterfaceFaults faults;
  final TrackerStates readings;
  final PromoteSecondaries promoteSecondaries;
  final Vmacs vmacs;
  final VmacHeartbeat heartbeat;
  final Firewall firewall;
  final LinkStates carriers;
  final ExtraAnnouncements extra;
  final LinkAnnouncements linkAnnouncements;
  final long startedNanos;

  private final Arena arena = Arena.ofShared();
  private final RouteNetlink netlink;
  private final NetworkMonitor networkMonitor;
  private final PacketSocket packets;
  private final EventLoop.Timer timer;
  private final LinuxHost host = new LinuxHost(this);

  /** Events and announcements that wait until the kernel has its changes. */
  private final ArrayDeque<Runnable> afterwards = new ArrayDeque<>();

  final TimerLatency lateness = new TimerLatency();
  private boolean realTime;

  /** The record for the successor of a killed daemon; null: none. */
  final @Nullable LastAdverts lastAdverts;

  /** The same for routes and rules; null: none. */
  final @Nullable RecordedPaths recordedPaths;

  private boolean stopping;

  private VrrpEngine(
      EventLoop loop, VrrpListener listener, @Nullable LastAdverts lastAdverts, String table) {
    this.loop = loop;
    this.listener = listener;
    this.lastAdverts = lastAdverts;
    this.lifecycle =
        new VrrpLifecycle<>(host, new LinuxObjects(this), new StoredAdverts(lastAdverts), listener);
    this.router = lifecycle.router();
    this.instances = lifecycle.instances();
    this.startedNanos = loop.nowNanos();
    List<AutoCloseable> opened = new ArrayList<>();
    try {
      networkMonitor = new NetworkMonitor(this);
      opened.add(networkMonitor);
      netlink = RouteNetlink.open();
      opened.add(netlink);
      packets = PacketSocket.open();
      opened.add(packets);
      interfaces.load(netlink);
    } catch (RuntimeException e) {
      closeAll(opened);
      arena.close();
      throw e;
    }
    MemorySegment frame = arena.allocate(ANNOUNCEMENT_BYTES);
    announcer = new Announcer(packets, frame, interfaces, new Ipv6Forwarding(loop));
    owners = new InstanceOwners(lifecycle, announcer, loop);
    keeper =
        new ObjectKeeper(new KernelRequests(netlink, interfaces), interfaces, listener, owners);
    subnets = new MachineSubnets(netlink, interfaces, listener);
    promoteSecondaries = new PromoteSecondaries(listener, interfaces);
    vmacs = new Vmacs(loop, listener, interfaces, keeper, this::refreshInterfaces, table);
    heartbeat = new VmacHeartbeat(loop, listener, lifecycle);
    firewall = new Firewall(loop, listener, instances.values(), table);
    carriers = new LinkStates(interfaces, loop, listener, this::onCarrier);
    extra = new ExtraAnnouncements(announcer, keeper, vmacs);
    linkAnnouncements = new LinkAnnouncements(this);
    port =
        new AdvertTransport(
            this, new PacketBuffer(arena, RECEIVE_BYTES), arena.allocate(AdvertEncoder.MAX_PACKET));
    copies = new CopyTransport(this, arena);
    bfdDowns = new BfdDownListener(loop, listener, arena, lifecycle::woke, this::neighbourAsks);
    faults = new InterfaceFaults(this);
    readings = new TrackerStates(lifecycle, interfaces, listener);
    recordedPaths =
        lastAdverts == null
            ? null
            : new RecordedPaths(
                lastAdverts.sibling("virtual-routes"),
                networkMonitor.indirect(StateFile.thread()),
                loop,
                netlink,
                interfaces,
                listener);
    timer = loop.timer(this::onTimer);
  }

  private static void closeAll(List<AutoCloseable> opened) {
    for (AutoCloseable one : opened.reversed()) {
      try {
        one.close();
      } catch (Exception e) {
        System.getLogger(VrrpEngine.class.getName())
            .log(System.Logger.Level.WARNING, "closing after a failed start", e);
      }
    }
  }

  /** Opens what the thread needs, in the calling thread's namespace. */
  static VrrpEngine open(
      EventLoop loop, VrrpListener listener, @Nullable LastAdverts lastAdverts, String table) {
    return new VrrpEngine(loop, listener, lastAdverts, table);
  }

  /** To be called first in the thread. */
  void enterThread() {
    networkMonitor.listen();
    realTime = ThreadPriority.realTime(listener);
  }

  // --- what comes in ----------------------------------------------------------------------------

  void apply(VrrpDesired desired, HmacKeyFiles secrets) {
    port.secrets(secrets);
    configure(desired);
    host.apply(desired);
    rearm();
  }

  void holds(VrrpHolds holds) {
    lifecycle.hold(holds);
    rearm();
  }

  void revision(long revision) {
    lifecycle.revision(revision);
    rearm();
  }

  void scriptResult(String script, boolean success, String evidence) {
    readings.scriptResult(script, success, evidence);
    rearm();
  }

  void reading(
      EffectivePriority.Source source,
      String name,
      TrackerReading reading,
      int processes,
      String evidence) {
    readings.set(source, name, reading, processes, evidence);
    rearm();
  }

  void neighbourLost(String session, InetAddress neighbour, long silenceNanos, long atNanos) {
    lifecycle.onNeighbourLost(session, neighbour, silenceNanos, atNanos);
    rearm();
  }

  void announce(InetAddress vip) {
    for (RunningInstance instance : instances.values()) {
      int repeat = instance.config().held().garp().repeat();
      announcer.announce(instance, repeat, keeper, loop.nowNanos(), vip::equals);
    }
    rearm();
  }

  /** Announces all addresses that an instance has in place, once. */
  void announceOnce(String name) {
    RunningInstance instance = instances.get(name);
    if (instance != null) {
      announcer.announce(instance, 1, keeper, loop.nowNanos());
      rearm();
    }
  }

  void leave(String instance) {
    lifecycle.leave(instance, Instant.now());
    rearm();
  }

  void comeBack(String instance) {
    lifecycle.comeBack(instance);
    rearm();
  }

  void giveWay(String instance) {
    lifecycle.giveWay(instance);
    rearm();
  }

  private void neighbourAsks(InetAddress neighbour) {
    lifecycle.onNeighbourAsks(neighbour);
    rearm();
  }

  /**
   * Applies the settings that belong to no instance; to be called before the instances are changed.
   */
  private void configure(VrrpDesired desired) {
    networkMonitor.watchPaths(withRoutes(desired));
    VrrpDefs vrrp = desired.global().vrrp();
    announcer.configure(desired.garpGroups(), vrrp.announcing().gnaInterval());
    extra.everyDevice(vrrp.announcing().garpExtraAll());
    bfdDowns.listen(
        desired.bfdNeighbours()
            || desired.instances().stream()
                .anyMatch(i -> i.timing().fastFailover() || !i.tracking().bfds().isEmpty())
            || desired.syncGroups().stream().anyMatch(g -> !g.tracking().bfds().isEmpty()));
    copies.configure(desired.copies());
    port.logUnknown(vrrp.adverts().logUnknownVrids());
    LocalIgmp.disable(vrrp.interfaces().disableLocalIgmp(), listener);
    carriers.configure(desired);
    networkMonitor.receiveBuffer(desired.global().buffers().vrrpMonitor());
    ThreadPriority.apply(desired.global().processes().vrrp(), listener);
    promoteSecondaries.configure(
        desired.instances().stream()
            .filter(instance -> instance.link().promoteSecondaries())
            .map(VrrpInstance::interfaceName)
            .filter(Objects::nonNull)
            .map(Objects::requireNonNull)
            .collect(Collectors.toSet()));
  }

  private static boolean withRoutes(VrrpDesired desired) {
    StaticObjects statics = desired.statics();
    return !statics.routes().isEmpty()
        || !statics.rules().isEmpty()
        || desired.instances().stream()
            .map(VrrpInstance::held)
            .anyMatch(held -> !held.routes().isEmpty() || !held.rules().isEmpty());
  }

  private void refreshInterfaces() {
    faults.refreshAll();
    rearm();
  }

  /** A poll has found another carrier. */
  private void onCarrier() {
    if (carriers.look(loop.nowNanos())) {
      faults.refreshAll();
    }
    rearm();
  }

  /**
   * Runs when a deadline has come: first the adverts of all instances that are due, then the
   * changes for the kernel, then announcements.
   */
  private void onTimer() {
    long now = loop.nowNanos();
    lifecycle.tick(now);
    keeper.tick(now);
    extra.tick(now);
    if (carriers.deadlineNanos() <= now && carriers.look(now)) {
      faults.refreshAll();
    }
    rearm();
  }

  /**
   * Ends the handling of any input: sends the kernel what is due, then reports events, sends a
   * turn's worth of announcements, and sets the timer to the next deadline.
   */
  void rearm() {
    long now = loop.nowNanos();
    keeper.flush(now);
    networkMonitor.scheduleUntrackedCheck();
    if (!keeper.more()) {
      if (!keeper.delayed().any()) {
        cleanUpAfterRemovals(now);
      }
      Runnable next;
      while ((next = afterwards.poll()) != null) {
        next.run();
      }
      lifecycle.publishStatus();
    }
    long machines = lifecycle.deadlineNanos();
    announcer.tick(now, machines - now < BUSY_NANOS);
    long deadline = Math.min(Math.min(machines, announcer.deadlineNanos()), keeper.deadlineNanos());
    deadline = Math.min(deadline, Math.min(extra.deadlineNanos(), carriers.deadlineNanos()));
    if (deadline == VrrpTimers.NONE) {
      timer.cancel();
    } else if (!timer.armed() || timer.deadlineNanos() != deadline) {
      timer.at(deadline);
    }
  }

  private void cleanUpAfterRemovals(long now) {
    if (recordedPaths != null && host.isConfigured()) {
      recordedPaths.keepOnly(owner -> owners.mayServe(owner, keeper));
    }
    if (vmacs.anyToRemove()) {
      // Removing a device takes long, and clients of an address that left it have to learn that.
      announcer.tick(now, false);
    }
    vmacs.sweep();
  }

  // --- what goes out ----------------------------------------------------------------------------

  /** Reports an event when the kernel has the changes that belong to it. */
  void tell(VrrpEvent event) {
    afterwards(() -> listener.on(event));
  }

  /** Runs a task when the kernel has its changes. */
  void afterwards(Runnable task) {
    afterwards.add(task);
  }

  VrrpSnapshot snapshot() {
    return SnapshotBuilder.build(this, realTime);
  }

  /**
   * Every MASTER leaves as {@link VrrpLifecycle#handOver} has it; {@link #stopAll} is to follow.
   *
   * @param over is run when all addresses have gone
   */
  void handOver(long successorNanos, Runnable over) {
    lifecycle.handOver(successorNanos, () -> afterwards(over));
    rearm();
  }

  /** Whether all ends, not only what is no longer configured. */
  boolean stopping() {
    return stopping;
  }

  /** Ends every instance: priority 0, no addresses. */
  void stopAll() {
    stopping = true;
    lifecycle.stopAll();
    keeper.release(ObjectKeeper.DAEMON, "stopped");
    // No advert is due any more, so this thread may wait for the resets of connections.
    keeper.flush(loop.nowNanos());
    while (keeper.more() || keeper.delayed().any()) {
      if (!keeper.more()) {
        LockSupport.parkNanos(DelayedRemovals.POLL_NANOS);
      }
      keeper.delayed().tick(loop.nowNanos());
      keeper.flush(loop.nowNanos());
    }
    rearm();
    if (recordedPaths != null) {
      recordedPaths.finish();
    }
    promoteSecondaries.close();
    LocalIgmp.disable(false, listener);
  }

  @Override
  public void close() {
    port.close();
    copies.close();
    bfdDowns.close();
    carriers.close();
    firewall.close();
    vmacs.close();
    closeAll(List.of(networkMonitor, netlink, packets));
    arena.close();
    if (lastAdverts != null) {
      lastAdverts.close();
    }
  }
}

package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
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
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.driver.device.Ipv6Forwarding;
import dev.sluice.vrrp.driver.device.LinkStates;
import dev.sluice.vrrp.driver.device.PromoteSecondaries;
import dev.sluice.vrrp.driver.kernel.KernelRequests;
import dev.sluice.vrrp.driver.kernel.MachineSubnets;
import dev.sluice.vrrp.driver.kernel.ObjectKeeper;
import dev.sluice.vrrp.driver.kernel.RecordedPaths;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.Phase;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.VrrpMachine;
import dev.sluice.vrrp.machine.VrrpRouter;
import dev.sluice.vrrp.machine.VrrpRouter.Effect;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The turns of the VRRP thread: kernel and packets in, machines, {@link ActionExecutor} out. One
 * thread's, but for {@link #open}.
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
  final VrrpRouter router = new VrrpRouter();
  final LinkedHashMap<String, RunningInstance> instances = new LinkedHashMap<>();
  final Interfaces interfaces = new Interfaces();
  final ActionExecutor executor = new ActionExecutor(this);
  final StatusPublisher status;
  final InstanceOwners owners;
  final ObjectKeeper keeper;
  final MachineSubnets subnets;
  final Announcer announcer;
  final AdvertTransport port;
  final BfdDownListener bfdDowns;
  final InterfaceFaults faults;
  final TrackerStates readings;
  final PromoteSecondaries promoteSecondaries;
  final Vmacs vmacs;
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
  final Reconciler reconciler;
  private final List<String> due = new ArrayList<>();

  /** Events and announcements that wait until the kernel has its changes. */
  private final ArrayDeque<Runnable> afterwards = new ArrayDeque<>();

  final TimerLatency lateness = new TimerLatency();
  private boolean realTime;

  /** The record for the successor of a killed daemon; null: none. */
  final @Nullable LastAdverts lastAdverts;

  /** The same for routes and rules; null: none. */
  final @Nullable RecordedPaths recordedPaths;

  /** Null until the daemon stops. */
  private @Nullable GracefulStop gracefulStop;

  private VrrpEngine(
      EventLoop loop, VrrpListener listener, @Nullable LastAdverts lastAdverts, String table) {
    this.loop = loop;
    this.listener = listener;
    this.lastAdverts = lastAdverts;
    this.status = new StatusPublisher(instances, router, listener);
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
    owners = new InstanceOwners(instances, router, announcer, loop);
    keeper =
        new ObjectKeeper(new KernelRequests(netlink, interfaces), interfaces, listener, owners);
    subnets = new MachineSubnets(netlink, interfaces, listener);
    promoteSecondaries = new PromoteSecondaries(listener, interfaces);
    vmacs = new Vmacs(loop, listener, interfaces, keeper, this::refreshInterfaces, table);
    firewall = new Firewall(loop, listener, instances.values(), table);
    carriers = new LinkStates(interfaces, loop, listener, this::onCarrier);
    extra = new ExtraAnnouncements(announcer, keeper, vmacs);
    linkAnnouncements = new LinkAnnouncements(this);
    port =
        new AdvertTransport(
            this, new PacketBuffer(arena, RECEIVE_BYTES), arena.allocate(AdvertEncoder.MAX_PACKET));
    bfdDowns = new BfdDownListener(loop, listener, arena, this::woke, this::neighbourAsks);
    faults = new InterfaceFaults(this);
    readings = new TrackerStates(instances.values(), interfaces, router, listener, this::dispatch);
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
    reconciler = new Reconciler(this);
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
    status.reconfigure(() -> reconciler.apply(desired));
    rearm();
  }

  void holds(VrrpHolds holds) {
    readings.holds(holds);
    rearm();
  }

  void revision(long revision) {
    status.revision(revision);
    rearm();
  }

  void scriptResult(String script, boolean success, String evidence) {
    readings.scriptResult(script, success, evidence);
    rearm();
  }

  void reading(
      EffectivePriority.Source source, String name, TrackerReading reading, String evidence) {
    readings.set(source, name, reading, evidence);
    rearm();
  }

  void neighbourLost(String session, InetAddress neighbour, long silenceNanos, long atNanos) {
    for (RunningInstance instance : List.copyOf(instances.values())) {
      if (instance.goesBy(session) && router.has(instance.name())) {
        AdvertSocket socket = instance.socket;
        if (socket != null) {
          // The master may have changed just now, or have answered already.
          port.drain(socket);
        }
        dispatch(instance.name(), new MachineEvent.NeighbourLost(neighbour, silenceNanos), atNanos);
      }
    }
    rearm();
  }

  void announce(InetAddress vip) {
    for (RunningInstance instance : instances.values()) {
      int repeat = instance.config.held().garp().repeat();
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

  /** Leaves an instance's mastership, and its group's, to another router. */
  void leave(String instance) {
    if (gracefulStop == null && router.has(instance)) {
      executor.perform(router.leave(instance, loop.nowNanos()));
      for (RunningInstance running : instances.values()) {
        if (running.name().equals(instance) || isInGroupOf(running, instance)) {
          running.toldToLeave = Instant.now();
          status.refresh(running.name());
        }
      }
      rearm();
    }
  }

  private boolean isInGroupOf(RunningInstance running, String instance) {
    RunningInstance other = instances.get(instance);
    return running.group != null && other != null && running.group.equals(other.group);
  }

  /** Ends that. */
  void comeBack(String instance) {
    if (gracefulStop == null && router.has(instance)) {
      executor.perform(router.comeBack(instance, loop.nowNanos()));
      rearm();
    }
  }

  void giveWay(String instance) {
    if (gracefulStop == null) {
      executor.perform(router.giveWay(instance, loop.nowNanos()));
      rearm();
    }
  }

  /** A neighbour no longer hears us by BFD: all answer that it may be a backup of. */
  void neighbourAsks(InetAddress neighbour) {
    for (RunningInstance instance : List.copyOf(instances.values())) {
      if (instance.speaksTo(neighbour) && router.has(instance.name())) {
        dispatch(instance.name(), new MachineEvent.NeighbourAsks());
      }
    }
    rearm();
  }

  /**
   * Applies the settings that belong to no instance; to be called before the instances are changed.
   */
  void configure(VrrpDesired desired) {
    networkMonitor.watchPaths(withRoutes(desired));
    VrrpDefs vrrp = desired.global().vrrp();
    announcer.configure(desired.garpGroups(), vrrp.announcing().gnaInterval());
    extra.everyDevice(vrrp.announcing().garpExtraAll());
    bfdDowns.listen(
        desired.bfdNeighbours()
            || desired.instances().stream()
                .anyMatch(i -> i.timing().fastFailover() || !i.tracking().bfds().isEmpty())
            || desired.syncGroups().stream().anyMatch(g -> !g.tracking().bfds().isEmpty()));
    port.logUnknown(vrrp.adverts().logUnknownVrids());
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

  /** Before anything that waits is read: were we held up? */
  void woke() {
    if (gracefulStop != null) {
      return;
    }
    long now = loop.nowNanos();
    long first = router.deadlineNanos();
    List<Effect> late = router.woke(now);
    if (!late.isEmpty()) {
      lateness.add(now - first);
      executor.perform(late);
    }
  }

  /**
   * Runs when a deadline has come: first the adverts of all instances that are due, then the
   * changes for the kernel, then announcements.
   */
  private void onTimer() {
    long now = loop.nowNanos();
    if (gracefulStop == null) {
      machines(now);
    } else {
      gracefulStop.tick(now);
    }
    keeper.tick(now);
    extra.tick(now);
    if (carriers.deadlineNanos() <= now && carriers.look(now)) {
      faults.refreshAll();
    }
    rearm();
  }

  private void machines(long now) {
    woke();
    due.clear();
    router.due(now, due);
    for (int i = 0; i < due.size(); i++) {
      String name = due.get(i);
      RunningInstance instance = instances.get(name);
      if (instance == null || router.state(name).phase().deadlineNanos() > now) {
        continue;
      }
      Phase phase = router.state(name).phase();
      long late = now - phase.deadlineNanos();
      lateness.add(late);
      AdvertSocket socket = instance.socket;
      boolean master = phase instanceof Phase.Master;
      if (socket != null
          && (!master || late > instance.config.timing().advertInterval().toNanos())) {
        // After a stall the others' adverts wait in the socket: they count, not our lateness.
        port.drain(socket);
      }
      if (port.lostAdverts(instance, router.state(name), now)) {
        instance.doubted();
        dispatch(name, VrrpMachine.lost());
      } else {
        dispatch(name, VrrpMachine.tick());
      }
    }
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
      if (recordedPaths != null && !reconciler.first()) {
        recordedPaths.keepOnly(owner -> owners.mayServe(owner, keeper));
      }
      if (vmacs.anyToRemove()) {
        // Removing a device takes long, and clients of an address that left it have to learn that.
        announcer.tick(now, false);
      }
      vmacs.sweep();
      Runnable next;
      while ((next = afterwards.poll()) != null) {
        next.run();
      }
      status.publish();
    }
    long machines = gracefulStop == null ? router.deadlineNanos() : gracefulStop.deadlineNanos();
    announcer.tick(now, machines - now < BUSY_NANOS);
    long deadline = Math.min(Math.min(machines, announcer.deadlineNanos()), keeper.deadlineNanos());
    deadline = Math.min(deadline, Math.min(extra.deadlineNanos(), carriers.deadlineNanos()));
    if (deadline == VrrpTimers.NONE) {
      timer.cancel();
    } else if (!timer.armed() || timer.deadlineNanos() != deadline) {
      timer.at(deadline);
    }
  }

  // --- what goes out ----------------------------------------------------------------------------

  /**
   * Gives an instance an event and does what follows: adverts at once; what belongs into the kernel
   * and the events about it with {@link #rearm}.
   */
  void dispatch(String instance, MachineEvent event) {
    dispatch(instance, event, loop.nowNanos());
  }

  /** Gives an instance an event of an earlier time: an advert counts from its receipt. */
  void dispatch(String instance, MachineEvent event, long atNanos) {
    if (event instanceof MachineEvent.AdvertSeen advert) {
      hintAtFirewall(instances.get(instance), advert);
    }
    executor.perform(router.on(instance, event, atNanos));
    if (event instanceof MachineEvent.AdvertSeen advert) {
      heard(instances.get(instance), advert);
    }
  }

  /** Conntrack lets a unicast peer's adverts in as established once we have sent ours. */
  private void hintAtFirewall(@Nullable RunningInstance instance, MachineEvent.AdvertSeen advert) {
    if (instance != null
        && !instance.heard
        && instance.config.unicast()
        && !advert.source().equals(instance.local)
        && executor.tookOver(instance)
        && instance.history().stream().anyMatch(change -> change.from() == VrrpState.BACKUP)) {
      String text =
          Addresses.text(advert.source())
              + " was first seen right after this router's own first advert; if it was MASTER"
              + " before, a firewall here may accept only established traffic: run 'sluice"
              + " doctor'";
      tell(new VrrpEvent.Warning(instance.name(), text));
    }
  }

  private void heard(@Nullable RunningInstance instance, MachineEvent.AdvertSeen advert) {
    if (instance == null || advert.source().equals(instance.local)) {
      return;
    }
    if (router.state(instance.name()).kind() != VrrpState.MASTER) {
      keeper.otherHeard(instance.name());
    }
    if (!instance.heard) {
      instance.heard = true;
      keeper.leaseChanged(instance.name());
    }
  }

  /** Reports an event when the kernel has the changes that belong to it. */
  void tell(VrrpEvent event) {
    afterwards(() -> listener.on(event));
  }

  /** Runs a task when the kernel has its changes. */
  void afterwards(Runnable task) {
    afterwards.add(task);
  }

  /** Gives instances new names, here and in all parts that know them by name. */
  void rename(Map<String, String> names) {
    List<RunningInstance> all = List.copyOf(instances.values());
    instances.clear();
    for (RunningInstance instance : all) {
      instance.rename(names.getOrDefault(instance.name(), instance.name()));
      instances.put(instance.name(), instance);
    }
    router.rename(names);
    keeper.rename(names);
    vmacs.rename(names);
    tell(new VrrpEvent.InstancesRenamed(names));
  }

  VrrpSnapshot snapshot() {
    return SnapshotBuilder.build(this, realTime);
  }

  /**
   * Every MASTER leaves as {@link GracefulStop} has it; {@link #stopAll} is to follow.
   *
   * @param over is run when all addresses have gone
   */
  void handOver(Runnable over) {
    if (gracefulStop == null) {
      gracefulStop = new GracefulStop(this, over);
      gracefulStop.begin();
      rearm();
    }
  }

  /** Waits for successors while the daemon stops; null: nobody leaves. */
  @Nullable GracefulStop gracefulStop() {
    return gracefulStop;
  }

  /** Ends every instance: priority 0, no addresses. */
  void stopAll() {
    status.reconfigure(reconciler::stopAll);
    do {
      rearm();
    } while (keeper.more());
    if (recordedPaths != null) {
      recordedPaths.finish();
    }
    promoteSecondaries.close();
  }

  @Override
  public void close() {
    port.close();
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

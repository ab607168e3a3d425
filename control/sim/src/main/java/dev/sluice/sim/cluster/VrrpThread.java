package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.vrrp.VrrpDesired;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpHolds;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.copy.CopySettings;
import dev.sluice.vrrp.lifecycle.InstanceHost;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import dev.sluice.vrrp.lifecycle.RouterPlan;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import dev.sluice.vrrp.machine.Action;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.Tracked;
import dev.sluice.vrrp.machine.TrackerReading;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The clock, interfaces and socket of a simulated machine for the real {@link VrrpLifecycle}. */
final class VrrpThread implements InstanceHost<SimulatedInstance>, VrrpListener {
  /** Adverts that a socket holds while the thread stands still. */
  private static final int SOCKET_BUFFER = 64;

  final SimulatedThread thread;
  private final Daemon daemon;
  private final Machine machine;
  private final VirtualAddresses addresses;
  private final AdvertFile adverts;
  private final VrrpLifecycle<SimulatedInstance> lifecycle;
  private final Map<String, SimulatedInstance> instances;
  private final Scheduler.Timer timer;
  private final Runnable turn = this::turn;
  private final Queue<Advert> socket = new ArrayDeque<>();
  private final long startedNanos;
  private boolean configured;
  private CopySettings copies = CopySettings.NONE;

  /** {@code arrivedNanos}: the kernel's time stamp, on the receiver's clock. */
  private record Advert(
      Machine from, SimulatedInstance.Endpoint sender, int priority, long arrivedNanos) {}

  VrrpThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), this::afterTurn);
    this.addresses = new VirtualAddresses(machine);
    this.adverts = new AdvertFile(machine);
    this.lifecycle = new VrrpLifecycle<>(this, addresses, adverts, this);
    this.instances = lifecycle.instances();
    this.timer = thread.timer(turn);
    this.startedNanos = machine.clock.nanos();
  }

  @Nullable InstanceState state(String instance) {
    return instances.containsKey(instance) ? lifecycle.router().state(instance) : null;
  }

  @Nullable InstanceState state(InetAddress address) {
    for (SimulatedInstance instance : instances.values()) {
      if (instance.addresses().contains(address)) {
        return state(instance.name());
      }
    }
    return null;
  }

  List<InetAddress> addresses(String name) {
    SimulatedInstance instance = instances.get(name);
    return instance == null ? List.of() : instance.addresses();
  }

  void standingBack(Map<String, Instant> since) {
    lifecycle.standingBack(since);
  }

  void hold(VrrpHolds holds) {
    thread.post(() -> lifecycle.hold(holds));
  }

  void configure(Effect.ConfigureVrrp wanted) {
    if (!configured && !wanted.mayResume()) {
      adverts.delete();
    }
    configured = true;
    VrrpDesired desired = VrrpDesired.of(wanted.configuration(), wanted.planeNeeds());
    long earliest = startedNanos + desired.startupDelay().toNanos();
    thread.post(() -> {
      copies = desired.copies();
      addresses.reload(() -> lifecycle.apply(RouterPlan.of(desired), earliest));
      lifecycle.revision(wanted.revision());
    });
  }

  void move(Effect.MoveInstances order) {
    thread.post(() -> {
      for (String name : order.instances()) {
        switch (order.move()) {
          case LEAVE -> lifecycle.leave(name, machine.clock.moment().instant());
          case COME_BACK -> lifecycle.comeBack(name);
          case GIVE_WAY -> lifecycle.giveWay(name);
        }
      }
      lifecycle.revision(order.revision());
    });
  }

  void announce(List<String> names) {
    thread.post(() -> names.stream().flatMap(this::named).forEach(addresses::announce));
  }

  void term(String instance, MachineEvent.TermSet term) {
    thread.post(() -> named(instance).forEach(one -> lifecycle.dispatch(one, term)));
  }

  private Stream<SimulatedInstance> named(String name) {
    return Stream.ofNullable(instances.get(name));
  }

  void devicesChanged() {
    thread.run(() -> instances.values().forEach(this::refresh));
  }

  void neighbourLost(String session, InetAddress neighbour, long silenceNanos) {
    long at = nowNanos();
    thread.post(() -> lifecycle.onNeighbourLost(session, neighbour, silenceNanos, at));
  }

  /** A neighbour says by BFD that it no longer hears this machine. */
  void neighbourAsks(InetAddress neighbour) {
    thread.run(() -> {
      turn();
      lifecycle.onNeighbourAsks(neighbour);
    });
  }

  void letLeasesRunOut() {
    addresses.letLeasesRunOut();
  }

  /** After a standstill: adverts that wait count first, then lost addresses are restored. */
  void repair() {
    thread.post(() -> {
      turn();
      addresses.restore(lifecycle::isWaking);
    });
  }

  /** Each MASTER says that it leaves; {@code done} runs when its addresses have gone. */
  void stop(long successorNanos, Runnable done) {
    thread.post(() ->
        lifecycle.handOver(
            successorNanos,
            () -> {
              lifecycle.stopAll();
              done.run();
            }));
  }

  private void turn() {
    lifecycle.woke();
    read();
    lifecycle.tick(nowNanos());
  }

  private void afterTurn() {
    lifecycle.publishStatus();
    timer.set(machine.clock.when(lifecycle.deadlineNanos()));
  }

  @Override
  public void on(VrrpEvent event) {}

  @Override
  public void changed(VrrpStatus status) {
    daemon.director.send(new Input.Vrrp(status));
  }

  @Override
  public void contested(long contests) {
    daemon.director.plane().contested(contests);
  }

  @Override
  public long nowNanos() {
    return machine.clock.nanos();
  }

  @Override
  public SimulatedInstance create(RouterPlan.Instance plan) {
    return new SimulatedInstance(plan, machine.spec());
  }

  @Override
  public void reconfigure(SimulatedInstance instance, VrrpInstance before) {
    instance.endpoint = instance.locate(machine.spec());
    adverts.move(InstanceIdentity.onWire(before), instance.endpoint.identity());
  }

  @Override
  public void refresh(SimulatedInstance instance) {
    lifecycle.setSource(instance, instance.endpoint.port().source());
    String device = instance.config().interfaceName();
    if (device != null) {
      var down = new FaultReason(FaultReason.Kind.INTERFACE_DOWN, device);
      boolean faulty = instance.config().link().trackPrimary() && !isAttached(instance);
      if (faulty != lifecycle.router().state(instance.name()).faults().contains(down)) {
        lifecycle.dispatch(
            instance,
            faulty ? new MachineEvent.FaultRaised(down) : new MachineEvent.FaultCleared(down));
      }
    }
    lifecycle.updateTrackedInterfaces(instance);
    for (MachineEvent term : machine.terms.getOrDefault(instance.name(), Map.of()).values()) {
      lifecycle.dispatch(instance, term);
    }
  }

  /** Only interfaces fail. */
  @Override
  public TrackerReading reading(Tracked tracked) {
    return switch (tracked.source()) {
      case INTERFACE -> TrackerReading.of(machine.kernel.isUp(tracked.name()));
      case SCRIPT, PROCESS, PROGRAM, BFD, PLANE -> new TrackerReading.Up();
      case FILE, PREDECESSOR -> new TrackerReading.Unknown();
    };
  }

  @Override
  public void onAction(SimulatedInstance instance, Action action) {
    machine.cluster.observer.vrrp(machine, instance.name(), action);
    if (action instanceof Action.AnnounceAddresses(int repeat) && repeat > 0) {
      addresses.announce(instance);
    }
  }

  private boolean isAttached(SimulatedInstance instance) {
    return machine.kernel.isUp(instance.config().interfaceName());
  }

  @Override
  public boolean send(SimulatedInstance instance, int priority) {
    Cluster cluster = machine.cluster;
    SimulatedInstance.Endpoint sender = instance.endpoint;
    for (Machine to : cluster.machines()) {
      if (to != machine
          && isAttached(instance)
          && cluster.carries(machine, to, sender.port().link())
          && (!cluster.filtersProtocol(machine, to) || carriesCopy(sender, to))
          && !cluster.losesAdvert()) {
        cluster.transmit(
            machine,
            to,
            () -> {
              Daemon theirs = to.daemon();
              if (theirs != null) {
                theirs.vrrp.arrive(machine, sender, priority);
              }
            });
      }
    }
    return true;
  }

  /** Copies use the port of the records. The simulator leaves out their keys and sessions. */
  private boolean carriesCopy(SimulatedInstance.Endpoint sender, Machine to) {
    Daemon theirs = to.daemon();
    return theirs != null
        && machine.cluster.carriesRecords(machine, to)
        && theirs.vrrp.instances.values().stream()
            .map(instance -> instance.endpoint)
            .anyMatch(receiver ->
                sender.reaches(receiver)
                    && exchangesCopies(sender, receiver)
                    && theirs.vrrp.exchangesCopies(receiver, sender));
  }

  private boolean exchangesCopies(SimulatedInstance.Endpoint own, SimulatedInstance.Endpoint peer) {
    InetAddress address = peer.port().source();
    return copies.peersOf(own.config(), address::equals).contains(address);
  }

  private void arrive(Machine from, SimulatedInstance.Endpoint sender, int priority) {
    if (!instances.isEmpty() && socket.size() < SOCKET_BUFFER) {
      socket.add(new Advert(from, sender, priority, nowNanos()));
      thread.run(turn);
    }
  }

  @Override
  public void readAdverts(SimulatedInstance instance) {
    read();
  }

  private void read() {
    for (Advert advert = socket.poll(); advert != null; advert = socket.poll()) {
      for (SimulatedInstance instance : instances.values()) {
        if (advert.sender.reaches(instance.endpoint) && isAttached(instance)) {
          deliver(instance, advert);
        }
      }
    }
  }

  private void deliver(SimulatedInstance instance, Advert advert) {
    Observer observer = machine.cluster.observer;
    String refusal = instance.endpoint.refusal(advert.sender);
    if (refusal != null) {
      observer.refused(machine, instance.name(), advert.from, refusal);
      return;
    }
    if (!lifecycle.isStopping()) {
      observer.heard(machine, instance.name(), advert.from, advert.priority);
    }
    var seen =
        new MachineEvent.AdvertSeen(
            advert.priority,
            advert.sender.settings().advertIntervalNanos(),
            advert.sender.port().source());
    lifecycle.onAdvert(instance, seen, advert.arrivedNanos);
  }
}

package dev.sluice.sim.cluster;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.copy.AdvertCopySettings;
import dev.sluice.vrrp.lifecycle.InstanceHost;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import dev.sluice.vrrp.lifecycle.VrrpInstancesPlan;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.TrackerSpec;
import dev.sluice.vrrp.machine.VrrpAction;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a daemon's VRRP thread. It runs the real {@link VrrpLifecycle} with its state machines,
 * and supplies the clock, the interface states and the socket of a simulated host.
 *
 * <p>Adverts travel as objects to the other hosts of the {@link SimulatedCluster}. The director's
 * effects arrive as tasks on the simulated thread, and each change of the instances' status goes
 * back to the director as an input.
 */
final class SimulatedVrrpThread implements InstanceHost<SimulatedVrrpInstance>, VrrpListener {
  /**
   * The number of adverts that the socket buffers while the thread is stalled. Further adverts are
   * dropped.
   */
  private static final int MAX_QUEUED_ADVERTS = 64;

  final SimulatedThread thread;
  private final SimulatedDaemon daemon;
  private final SimulatedHost host;
  private final SimulatedVipManager addresses;
  private final SimulatedAdvertFile adverts;
  private final VrrpLifecycle<SimulatedVrrpInstance> lifecycle;
  private final Map<String, SimulatedVrrpInstance> instances;
  private VrrpStatus.@Nullable Unrepaired refusedRoute;
  private final DiscreteEventScheduler.Timer timer;
  private final Runnable runIteration = this::runIteration;
  private final Queue<Advert> socket = new ArrayDeque<>();
  private final long startedNanos;
  private boolean configured;
  private AdvertCopySettings copies = AdvertCopySettings.NONE;

  /**
   * An advert in the socket's queue. {@code arrivedNanos} is the kernel's timestamp, on the
   * receiver's clock.
   */
  private record Advert(
      SimulatedHost from,
      SimulatedVrrpInstance.Endpoint sender,
      int priority,
      long intervalNanos,
      long arrivedNanos) {}

  SimulatedVrrpThread(SimulatedDaemon daemon, SimulatedHost host) {
    this.daemon = daemon;
    this.host = host;
    this.thread = new SimulatedThread(host.cluster, host.random.split(), this::afterIteration);
    this.addresses = new SimulatedVipManager(host);
    this.adverts = new SimulatedAdvertFile(host);
    this.lifecycle = new VrrpLifecycle<>(this, addresses, adverts, this);
    this.instances = lifecycle.instances();
    this.timer = thread.timer(runIteration);
    this.startedNanos = host.clock.nanos();
  }

  @Nullable InstanceState state(String instance) {
    return instances.containsKey(instance) ? lifecycle.router().state(instance) : null;
  }

  @Nullable InstanceState state(InetAddress address) {
    for (SimulatedVrrpInstance instance : instances.values()) {
      if (instance.addresses().contains(address)) {
        return state(instance.name());
      }
    }
    return null;
  }

  List<InetAddress> addresses(String name) {
    SimulatedVrrpInstance instance = instances.get(name);
    return instance == null ? List.of() : instance.addresses();
  }

  void hold(VrrpTakeoverHolds holds) {
    thread.post(() -> lifecycle.setHolds(holds));
  }

  void configure(DirectorEffect.ConfigureVrrp wanted) {
    if (!configured && !wanted.mayResume()) {
      adverts.delete();
    }
    configured = true;
    DesiredVrrpConfig desired = DesiredVrrpConfig.of(wanted.configuration(), wanted.planeNeeds());
    long earliest = startedNanos + desired.startupDelay().toNanos();
    thread.post(() -> {
      copies = desired.copies();
      lifecycle.startOnStandby(wanted.standby());
      addresses.reload(() -> lifecycle.apply(VrrpInstancesPlan.of(desired), earliest));
      lifecycle.setRevision(wanted.revision());
    });
  }

  void move(DirectorEffect.MoveInstances order) {
    thread.post(() -> {
      for (String name : order.instances()) {
        switch (order.move()) {
          case LEAVE -> lifecycle.enterStandby(name, host.clock.moment().instant());
          case COME_BACK -> lifecycle.exitStandby(name);
          case STEP_DOWN -> lifecycle.stepDown(name);
        }
      }
      lifecycle.setRevision(order.revision());
    });
  }

  void sendGarp(List<String> names) {
    thread.post(() -> names.stream().flatMap(this::named).forEach(addresses::sendGarp));
  }

  void setPriorityTerm(String instance, VrrpMachineEvent.PriorityTermSet term) {
    thread.post(() -> named(instance).forEach(one -> lifecycle.dispatch(one, term)));
  }

  private Stream<SimulatedVrrpInstance> named(String name) {
    return Stream.ofNullable(instances.get(name));
  }

  void devicesChanged() {
    thread.run(() -> instances.values().forEach(this::refresh));
  }

  void neighbourLost(String session, InetAddress neighbour, long silenceNanos) {
    long at = nowNanos();
    thread.post(() -> lifecycle.onNeighborLost(session, neighbour, silenceNanos, at));
  }

  /** Called when a neighbor reports by BFD that it no longer receives this host's packets. */
  void onNeighborReportsDown(InetAddress neighbour) {
    thread.run(() -> {
      runIteration();
      lifecycle.onNeighborReportsDown(neighbour);
    });
  }

  void stopRenewingLeases() {
    addresses.stopRenewingLeases();
  }

  /**
   * Recovers from a freeze. Queued adverts are processed first, and then expired addresses are
   * restored.
   */
  void repair() {
    thread.post(() -> {
      runIteration();
      addresses.restore(lifecycle::isRecoveringFromStall);
    });
  }

  /**
   * Stops VRRP gracefully. Each MASTER resigns, and {@code done} runs when the addresses have been
   * removed.
   */
  void stop(long successorNanos, Runnable done) {
    thread.post(() ->
        lifecycle.beginGracefulStop(
            successorNanos,
            () -> {
              lifecycle.stopAll();
              done.run();
            }));
  }

  /** Announces a planned restart, and runs {@code ifMaster} if any instance is MASTER. */
  void announceRestart(Runnable ifMaster) {
    thread.post(() -> {
      if (lifecycle.announceRestart()) {
        ifMaster.run();
      }
    });
  }

  @Override
  public void onRestartPlanned(SimulatedVrrpInstance instance) {
    addresses.renewLeases();
  }

  private void runIteration() {
    lifecycle.checkForStall();
    read();
    lifecycle.tick(nowNanos());
  }

  void refuseRoute(boolean refuses) {
    thread.post(() -> refusedRoute = refuses ? new VrrpStatus.Unrepaired("a route", null) : null);
  }

  private void afterIteration() {
    Map<String, VrrpStatus.Unrepaired> unrepaired = new HashMap<>();
    for (String name : instances.keySet()) {
      if (refusedRoute != null && lifecycle.router().state(name).kind() == VrrpState.MASTER) {
        unrepaired.put(name, refusedRoute);
      }
    }
    lifecycle.setUnrepaired(unrepaired);
    lifecycle.publishStatus();
    timer.set(host.clock.toSimulationTime(lifecycle.deadlineNanos()));
  }

  @Override
  public void on(VrrpEvent event) {}

  @Override
  public void onStatusChanged(VrrpStatus status) {
    daemon.director.send(new DirectorInput.Vrrp(status));
  }

  @Override
  public void onDualMaster(long contests) {
    daemon.director.plane().onDualMaster(contests);
  }

  @Override
  public long nowNanos() {
    return host.clock.nanos();
  }

  @Override
  public SimulatedVrrpInstance create(VrrpInstancesPlan.Instance plan) {
    return new SimulatedVrrpInstance(plan, host.spec());
  }

  @Override
  public void reconfigure(SimulatedVrrpInstance instance, VrrpInstance before) {
    instance.endpoint = instance.createEndpoint(host.spec());
    adverts.move(InstanceIdentity.wireIdentity(before), instance.endpoint.identity());
  }

  @Override
  public void refresh(SimulatedVrrpInstance instance) {
    lifecycle.setSource(instance, instance.endpoint.port().source());
    String device = instance.config().interfaceName();
    if (device != null) {
      var down = new FaultReason(FaultReason.Kind.INTERFACE_DOWN, device);
      boolean faulty = instance.config().link().trackPrimary() && !isAttached(instance);
      if (faulty != lifecycle.router().state(instance.name()).faults().contains(down)) {
        lifecycle.dispatch(
            instance,
            faulty
                ? new VrrpMachineEvent.FaultRaised(down)
                : new VrrpMachineEvent.FaultCleared(down));
      }
    }
    lifecycle.updateTrackedInterfaces(instance);
    for (VrrpMachineEvent term :
        host.priorityTerms.getOrDefault(instance.name(), Map.of()).values()) {
      lifecycle.dispatch(instance, term);
    }
  }

  /** Returns the state of a tracked object. Only tracked interfaces can fail here. */
  @Override
  public TrackerReading reading(TrackerSpec tracked) {
    return switch (tracked.source()) {
      case INTERFACE -> TrackerReading.of(host.kernel.isUp(tracked.name()));
      case SCRIPT, PROCESS, PROGRAM, BFD, PLANE -> new TrackerReading.Up();
      case FILE, PREDECESSOR -> new TrackerReading.Unknown();
    };
  }

  @Override
  public void onAction(SimulatedVrrpInstance instance, VrrpAction action) {
    host.cluster.observer.onVrrpAction(host, instance.name(), action);
    if (action instanceof VrrpAction.SendGarp(int repeat) && repeat > 0) {
      addresses.sendGarp(instance);
    }
  }

  private boolean isAttached(SimulatedVrrpInstance instance) {
    return host.kernel.isUp(instance.config().interfaceName());
  }

  @Override
  public boolean send(SimulatedVrrpInstance instance, int priority) {
    SimulatedCluster cluster = host.cluster;
    SimulatedVrrpInstance.Endpoint sender = instance.endpoint;
    long intervalNanos = instance.advertisedIntervalNanos();
    for (SimulatedHost to : cluster.hosts()) {
      if (to != host
          && isAttached(instance)
          && cluster.canDeliver(host, to, sender.port().link())
          && (!cluster.filtersProtocol(host, to) || canDeliverCopy(sender, to))
          && !cluster.losesAdvert()) {
        cluster.transmit(
            host,
            to,
            () -> {
              SimulatedDaemon remote = to.daemon();
              if (remote != null) {
                remote.vrrp.arrive(host, sender, priority, intervalNanos);
              }
            });
      }
    }
    return true;
  }

  /**
   * Returns whether a copy of the advert reaches a host. Directors send such copies over the UDP
   * port of the sync records, in case a firewall drops VRRP. Their keys and sessions are not
   * simulated.
   */
  private boolean canDeliverCopy(SimulatedVrrpInstance.Endpoint sender, SimulatedHost to) {
    SimulatedDaemon remote = to.daemon();
    return remote != null
        && host.cluster.canDeliverSyncRecords(host, to)
        && remote.vrrp.instances.values().stream()
            .map(instance -> instance.endpoint)
            .anyMatch(receiver ->
                sender.reaches(receiver)
                    && exchangesCopies(sender, receiver)
                    && remote.vrrp.exchangesCopies(receiver, sender));
  }

  private boolean exchangesCopies(
      SimulatedVrrpInstance.Endpoint own, SimulatedVrrpInstance.Endpoint peer) {
    InetAddress address = peer.port().source();
    return copies.peersOf(own.config(), address::equals).contains(address);
  }

  private void arrive(
      SimulatedHost from, SimulatedVrrpInstance.Endpoint sender, int priority, long intervalNanos) {
    if (!instances.isEmpty() && socket.size() < MAX_QUEUED_ADVERTS) {
      socket.add(new Advert(from, sender, priority, intervalNanos, nowNanos()));
      thread.run(runIteration);
    }
  }

  @Override
  public void readAdverts(SimulatedVrrpInstance instance) {
    read();
  }

  private void read() {
    for (Advert advert = socket.poll(); advert != null; advert = socket.poll()) {
      for (SimulatedVrrpInstance instance : instances.values()) {
        if (advert.sender.reaches(instance.endpoint) && isAttached(instance)) {
          deliver(instance, advert);
        }
      }
    }
  }

  private void deliver(SimulatedVrrpInstance instance, Advert advert) {
    ClusterObserver observer = host.cluster.observer;
    String refusal = instance.endpoint.dropReason(advert.sender);
    if (refusal != null) {
      observer.advertDropped(host, instance.name(), advert.from, refusal);
      return;
    }
    if (!lifecycle.isStopping()) {
      observer.advertReceived(host, instance.name(), advert.from, advert.priority);
    }
    var seen =
        new VrrpMachineEvent.AdvertReceived(
            advert.priority, advert.intervalNanos, advert.sender.port().source());
    lifecycle.onAdvert(instance, seen, advert.arrivedNanos);
  }
}

package dev.sluice.vrrp.simulation;

import dev.sluice.vrrp.lifecycle.InstanceHost;
import dev.sluice.vrrp.lifecycle.VrrpInstancesPlan;
import dev.sluice.vrrp.lifecycle.VrrpLifecycle;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.TrackerReading;
import dev.sluice.vrrp.machine.TrackerSpec;
import dev.sluice.vrrp.machine.VrrpAction;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One router: the clock, interfaces and socket of a machine for the real {@link VrrpLifecycle}. */
final class SimulatedRouter implements InstanceHost<SimulatedInstance> {
  /** Packets that wait while it stands still; what comes after them is lost. */
  private static final int MAX_KEPT = 64;

  /** BFD's detection time: 50 ms × 3. */
  private static final long DETECTION_NANOS = 150_000_000L;

  /** The name that a configuration must give its session with a neighbour. */
  private static final String BFD_SESSION = "other";

  /** Carries out the actions of the state machines. */
  interface Outlet {
    void perform(SimulatedRouter router, int instance, VrrpAction action);
  }

  final int index;
  final ClusterSpec.Router spec;

  /** The time of the pending timer in the heap; {@link VrrpTimers#NONE}: none. */
  long armedAt = VrrpTimers.NONE;

  private final Outlet outlet;
  private final Map<String, Integer> places = new HashMap<>();
  private final Map<Integer, InstanceSettings> settings = new HashMap<>();

  /** Trackers' terms outlive a restart of the daemon, as the things do that they watch. */
  private final Map<Integer, Map<String, VrrpMachineEvent.PriorityTermSet>> terms = new HashMap<>();

  private final SimulatedKernel kernel = new SimulatedKernel(this::nowNanos);

  private final Set<String> devicesDown = new HashSet<>();
  private final LongSupplier trueTime;
  private final Queue<Kept> inbox = new ArrayDeque<>();
  private @Nullable VrrpLifecycle<SimulatedInstance> daemon;
  private boolean frozen;

  private record Kept(int instance, Packet packet, long arrivedNanos) {}

  SimulatedRouter(int index, ClusterSpec.Router spec, LongSupplier trueTime, Outlet outlet) {
    this.trueTime = trueTime;
    this.index = index;
    this.spec = spec;
    this.outlet = outlet;
    for (int i = 0; i < spec.instances().size(); i++) {
      InstanceSettings own = spec.instances().get(i).settings();
      places.put(own.name(), i);
      settings.put(i, own);
    }
  }

  boolean running() {
    return daemon != null;
  }

  boolean frozen() {
    return frozen;
  }

  /** The state of an instance; null: the daemon does not run. */
  @Nullable InstanceState state(int instance) {
    return daemon == null ? null : daemon.router().state(name(instance));
  }

  /** The settings an instance has now. */
  InstanceSettings settings(int instance) {
    return Objects.requireNonNull(settings.get(instance));
  }

  /** Whether packets get from the instance's interface to the wire and back. */
  boolean attached(int instance) {
    String device = spec.instances().get(instance).device();
    return device == null || !devicesDown.contains(device);
  }

  private String name(int instance) {
    return spec.instances().get(instance).settings().name();
  }

  // --- life -------------------------------------------------------------------------------------

  void start() {
    if (daemon == null) {
      daemon = new VrrpLifecycle<>(this, kernel, kernel, _ -> {});
      configure();
      due();
    }
  }

  private void configure() {
    List<VrrpInstancesPlan.Instance> plans = new ArrayList<>();
    for (int i = 0; i < spec.instances().size(); i++) {
      plans.add(
          SimulatedInstance.planOf(spec.instances().get(i), settings(i), spec.groupOf(name(i))));
    }
    daemon.apply(
        new VrrpInstancesPlan(plans, spec.groups(), Set.of()),
        nowNanos() + spec.startupDelayNanos());
  }

  /** Stops without waiting for a successor. */
  void stop() {
    if (daemon != null) {
      daemon.beginGracefulStop(0, () -> {});
      daemon.stopAll();
      kill();
    }
  }

  void kill() {
    daemon = null;
    frozen = false;
    inbox.clear();
  }

  void freeze() {
    frozen = running();
  }

  void thaw(Cluster cluster) {
    if (!frozen) {
      return;
    }
    frozen = false;
    daemon.checkForStall();
    Kept kept;
    while ((kept = inbox.poll()) != null) {
      cluster.deliver(this, kept.instance(), kept.packet(), kept.arrivedNanos());
    }
    daemon.instances().values().forEach(this::refresh);
    cluster.tick(this);
  }

  /**
   * Keeps a packet until the router goes on, or loses it where the buffer is full; false: it does
   * not stand still.
   */
  boolean keep(int instance, Packet packet, long now) {
    if (frozen && inbox.size() < MAX_KEPT) {
      inbox.add(new Kept(instance, packet, now));
    }
    return frozen;
  }

  void hear(int instance, Packet packet, long arrivedNanos) {
    daemon.onAdvert(
        daemon.instances().get(name(instance)),
        new VrrpMachineEvent.AdvertReceived(
            packet.priority(), packet.intervalNanos(), packet.source()),
        spec.clock(arrivedNanos));
  }

  void device(String device, boolean up) {
    boolean changed = up ? devicesDown.remove(device) : devicesDown.add(device);
    if (changed && running() && !frozen) {
      daemon.instances().values().forEach(this::refresh);
    }
  }

  void term(int instance, VrrpMachineEvent.PriorityTermSet term) {
    terms.computeIfAbsent(instance, _ -> new HashMap<>()).put(term.name(), term);
    if (running()) {
      daemon.dispatch(daemon.instances().get(name(instance)), term);
    }
  }

  /** BFD no longer hears a neighbour, by whichever of its addresses. */
  void lost(ClusterSpec.Router neighbour) {
    if (running()) {
      for (ClusterSpec.Instance of : neighbour.instances()) {
        daemon.onNeighborLost(BFD_SESSION, of.address(), DETECTION_NANOS, nowNanos());
      }
    }
  }

  /** A neighbour's BFD no longer hears this router. */
  void asked(InetAddress neighbour) {
    if (running()) {
      daemon.onNeighborReportsDown(neighbour);
    }
  }

  /** A daemon that does not run starts with the new settings. */
  void reload(List<InstanceSettings> next) {
    for (InstanceSettings one : next) {
      Integer place = places.get(one.name());
      if (place != null) {
        settings.put(place, one);
      }
    }
    if (running()) {
      configure();
    }
  }

  void due() {
    if (running() && !frozen) {
      daemon.tick(nowNanos());
    }
  }

  /** The true time of the next tick; {@link VrrpTimers#NONE}: none. */
  long deadline() {
    long deadline = running() && !frozen ? daemon.deadlineNanos() : VrrpTimers.NONE;
    return deadline == VrrpTimers.NONE ? VrrpTimers.NONE : spec.trueTime(deadline);
  }

  @Override
  public long nowNanos() {
    return spec.clock(trueTime.getAsLong());
  }

  @Override
  public SimulatedInstance create(VrrpInstancesPlan.Instance plan) {
    return new SimulatedInstance(plan, places.get(plan.config().name()));
  }

  @Override
  public void refresh(SimulatedInstance instance) {
    ClusterSpec.Instance own = spec.instances().get(instance.index);
    daemon.setSource(instance, own.address());
    if (own.device() != null && own.trackPrimary()) {
      FaultReason down = new FaultReason(FaultReason.Kind.INTERFACE_DOWN, own.device());
      daemon.dispatch(
          instance,
          attached(instance.index)
              ? new VrrpMachineEvent.FaultCleared(down)
              : new VrrpMachineEvent.FaultRaised(down));
    }
    daemon.updateTrackedInterfaces(instance);
    for (VrrpMachineEvent term : terms.getOrDefault(instance.index, Map.of()).values()) {
      daemon.dispatch(instance, term);
    }
  }

  @Override
  public TrackerReading reading(TrackerSpec tracked) {
    return switch (tracked.source()) {
      case INTERFACE -> TrackerReading.of(!devicesDown.contains(tracked.name()));
      case SCRIPT, PROCESS, PROGRAM, BFD, PLANE -> new TrackerReading.Up();
      case FILE, PREDECESSOR -> new TrackerReading.Unknown();
    };
  }

  @Override
  public void onAction(SimulatedInstance instance, VrrpAction action) {
    outlet.perform(this, instance.index, action);
  }

  @Override
  public boolean send(SimulatedInstance instance, int priority) {
    return true; // the outlet has sent it
  }
}

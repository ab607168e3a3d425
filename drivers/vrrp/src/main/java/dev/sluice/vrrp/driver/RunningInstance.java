package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.lifecycle.ManagedInstance;
import dev.sluice.vrrp.lifecycle.RouterPlan;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.objects.DesiredObjects;
import dev.sluice.vrrp.objects.KernelObject;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The driver's data of a running instance besides the machine's state; one thread's. */
final class RunningInstance extends ManagedInstance {
  private static final int MOST_HISTORY = 12;

  final InstancePackets wire;
  final CopyTransport.InstanceCopies copies = new CopyTransport.InstanceCopies();

  int ifindex;

  /** The interface's MTU; decides how many addresses an advert holds. */
  int mtu = 1500;

  /** The device that adverts use in place of the interface: a virtual MAC's; null: none. */
  @Nullable String advertDevice;

  /** The device that adverts use; the interface's own number where there is no other. */
  int advertIfindex;

  @Nullable AdvertSocket socket;

  /**
   * The packets that {@link #socket} had dropped when the timer began to run for a master, 32 bits.
   */
  private int droppedBefore;

  /** Whether this silence was doubted already because packets were lost in it. */
  private boolean doubted;

  /** Devices with virtual MACs, by the device under them. */
  private Map<String, String> devices = Map.of();

  private final Map<VrrpCounter, Long> counters = new EnumMap<>(VrrpCounter.class);
  private List<KernelObject> objects;

  /** Its objects before the last reload. */
  private Set<KernelObject> former = Set.of();

  /** The instance's place in {@link LastAdverts}; -1: none. */
  int place = -1;

  /** Why the kernel refused the last advert for some destination, an errno; 0: it took all. */
  int refused;

  /** Adverts of its id that reached its socket. */
  long arrived;

  /** Counts up when announcements that wait are to be forgotten. */
  int announcing;

  /** The faults of packets that were reported since the last change of state. */
  final Set<VrrpCounter> reported = EnumSet.noneOf(VrrpCounter.class);

  Instant since = Instant.now();

  /** The last changes of state, the newest first. */
  private final ArrayDeque<VrrpSnapshot.Transition> history = new ArrayDeque<>();

  RunningInstance(RouterPlan.Instance plan) {
    super(plan);
    this.wire = new InstancePackets(config());
    this.objects = DesiredObjects.of(config(), this::device);
  }

  /** The timer has restarted; packets lost before that are of no interest. */
  void waitsFrom(int dropped) {
    droppedBefore = dropped;
    doubted = false;
  }

  /** Whether packets were lost since the timer runs, and this silence was not yet doubted. */
  boolean lostPackets(int dropped, boolean lostCopies) {
    return !doubted && (dropped != droppedBefore || lostCopies);
  }

  /** This silence was doubted; it is not doubted again. */
  void doubted() {
    doubted = true;
  }

  void count(VrrpCounter counter, long by) {
    counters.merge(counter, by, Long::sum);
  }

  /** Remembers a change of state. */
  void changed(VrrpState from, VrrpState to, String cause, EffectivePriority priority) {
    since = Instant.now();
    if (history.size() == MOST_HISTORY) {
      history.removeLast();
    }
    history.addFirst(
        new VrrpSnapshot.Transition(since, from, to, cause, priority.value(), priority.describe()));
  }

  List<VrrpSnapshot.Transition> history() {
    return List.copyOf(history);
  }

  void count(VrrpCounter counter) {
    count(counter, 1);
  }

  Map<VrrpCounter, Long> countersCopy() {
    Map<VrrpCounter, Long> copy = new EnumMap<>(VrrpCounter.class);
    for (VrrpCounter counter : VrrpCounter.values()) {
      copy.put(counter, counters.getOrDefault(counter, 0L));
    }
    return copy;
  }

  /** The objects that the kernel has to hold while it is MASTER. */
  List<KernelObject> objects() {
    return objects;
  }

  /** The objects that the last reload added. */
  List<KernelObject> addedObjects() {
    return objects.stream().filter(object -> !former.contains(object)).toList();
  }

  /** Follows a new plan; what is in the kernel is the caller's business. */
  void reconfigure() {
    former = Set.copyOf(objects);
    wire.reconfigure(config());
    objects = DesiredObjects.of(config(), this::device);
    derive();
  }

  boolean hasVirtualMac() {
    return !devices.isEmpty();
  }

  /** Takes the names of its devices with virtual MACs, by the device under them. */
  void devices(Map<String, String> names) {
    devices = Map.copyOf(names);
    objects = DesiredObjects.of(config(), this::device);
  }

  /**
   * The device for an address line: where it names the interface itself, or another one without
   * {@code use_vmac}, that is meant.
   */
  @Nullable String device(VirtualAddress address) {
    String written = address.device();
    String own = config().interfaceName();
    if (written == null) {
      return own == null ? null : devices.getOrDefault(own, own);
    }
    return written.equals(own) && !address.flags().useVmac()
        ? written
        : devices.getOrDefault(written, written);
  }

  /** Rebuilds what depends on the configuration, the checksum style and our address. */
  void derive() {
    wire.derive(local(), advertIfindex, mtu);
  }
}

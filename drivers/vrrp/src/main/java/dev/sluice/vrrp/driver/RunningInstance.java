package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.codec.HmacKey;
import dev.sluice.vrrp.lifecycle.ManagedInstance;
import dev.sluice.vrrp.lifecycle.VrrpInstancesPlan;
import dev.sluice.vrrp.machine.EffectivePriority;
import dev.sluice.vrrp.objects.DesiredKernelObjects;
import dev.sluice.vrrp.objects.KernelObject;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The Linux driver's mutable data for one VRRP instance: its interface, socket, prebuilt packets,
 * kernel objects, counters and recent transitions. The protocol state (INIT, BACKUP, MASTER or
 * FAULT) is not here; the instance's state machine keeps it.
 *
 * <p>{@link LinuxInstanceHost} creates one object for each configured instance. The parts of {@link
 * VrrpEventLoop} access the fields directly, and only on the VRRP thread.
 */
final class RunningInstance extends ManagedInstance {
  private static final int MAX_HISTORY_ENTRIES = 12;

  final InstanceWireState packets;
  final AdvertCopyTransport.InstanceCopies copies = new AdvertCopyTransport.InstanceCopies();
  final SecondPathTransport.InstancePath secondPath = new SecondPathTransport.InstancePath();

  /** The index of the instance's interface, or 0 if there is none. */
  int ifindex;

  /** The interface's MTU, which limits the number of addresses in an advert. */
  int mtu = 1500;

  /** The virtual MAC device that carries the adverts, or null if the interface itself does. */
  @Nullable String advertDevice;

  /** The index of {@link #advertDevice}, or {@link #ifindex} if there is no such device. */
  int advertIfindex;

  @Nullable AdvertSocket socket;

  /** The 32-bit drop counter of {@link #socket} when the master-down timer was last started. */
  private int dropBaseline;

  /**
   * Whether the current wait for the master has already been extended once because of lost packets.
   */
  private boolean lossGraceUsed;

  /** The names of the instance's virtual MAC devices, keyed by the name of the parent interface. */
  private Map<String, String> vmacNamesByParent = Map.of();

  private final Map<VrrpCounter, Long> counters = new EnumMap<>(VrrpCounter.class);
  private List<KernelObject> objects;

  /** The instance's kernel objects before the last reload. */
  private Set<KernelObject> objectsBeforeReload = Set.of();

  /** The instance's slot in {@link LastAdvertFile}, or -1 if it has none. */
  int lastAdvertSlot = -1;

  /** The errno with which sending the last advert failed for some destination, or 0 on success. */
  int lastSendErrno;

  /** The number of adverts that have arrived for this instance, whether valid or not. */
  long arrivedAdverts;

  /** Incremented to cancel the instance's queued gratuitous ARP; see {@link GarpSender#cancel}. */
  int garpGeneration;

  /** The kinds of packet error that have been reported since the last state change. */
  final Set<VrrpCounter> reportedAnomalies = EnumSet.noneOf(VrrpCounter.class);

  /** For each reason, the sender whose advert was last dropped for that reason. */
  final Map<VrrpCounter, VrrpEvent.PacketRejected> lastDropped = new EnumMap<>(VrrpCounter.class);

  Instant stateSince = Instant.now();

  /** The most recent state changes, newest first. */
  private final ArrayDeque<VrrpSnapshot.Transition> history = new ArrayDeque<>();

  RunningInstance(VrrpInstancesPlan.Instance plan) {
    super(plan);
    this.packets = new InstanceWireState(config());
    this.objects = DesiredKernelObjects.of(config(), this::deviceFor);
  }

  /** Notes that the master-down timer has restarted, so that earlier packet drops are ignored. */
  void resetDropBaseline(int socketDrops) {
    dropBaseline = socketDrops;
    lossGraceUsed = false;
  }

  /**
   * Returns whether the wait for the master should be extended, because packets were dropped since
   * the timer started and the wait has not been extended before.
   */
  boolean deservesLossGrace(int socketDrops, boolean lostCopies) {
    return !lossGraceUsed && (socketDrops != dropBaseline || lostCopies);
  }

  /** Marks the current wait for the master as extended, so that it is not extended again. */
  void lossGraceUsed() {
    lossGraceUsed = true;
  }

  void count(VrrpCounter counter, long amount) {
    counters.merge(counter, amount, Long::sum);
  }

  /** Adds a state change to the history. */
  void recordTransition(VrrpState from, VrrpState to, String cause, EffectivePriority priority) {
    stateSince = Instant.now();
    if (history.size() == MAX_HISTORY_ENTRIES) {
      history.removeLast();
    }
    history.addFirst(
        new VrrpSnapshot.Transition(
            stateSince,
            from,
            to,
            cause,
            priority.value(),
            priority.describe(),
            !priority.terms().isEmpty()));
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

  /**
   * Returns the addresses, routes and rules that must be installed while the instance is MASTER.
   */
  List<KernelObject> objects() {
    return objects;
  }

  /** Returns the objects that the last reload added. */
  List<KernelObject> addedObjects() {
    return objects.stream().filter(object -> !objectsBeforeReload.contains(object)).toList();
  }

  /** Recomputes the packets and the kernel objects after a reload. Does not change the kernel. */
  void reconfigure(List<HmacKey> hmacKeys) {
    objectsBeforeReload = Set.copyOf(objects);
    packets.reconfigure(config(), hmacKeys);
    objects = DesiredKernelObjects.of(config(), this::deviceFor);
    rebuildPackets();
  }

  boolean hasVirtualMac() {
    return !vmacNamesByParent.isEmpty();
  }

  /**
   * Sets the names of the instance's virtual MAC devices, keyed by parent interface, and recomputes
   * the kernel objects so that addresses are placed on those devices.
   */
  void vmacNamesByParent(Map<String, String> names) {
    vmacNamesByParent = Map.copyOf(names);
    objects = DesiredKernelObjects.of(config(), this::deviceFor);
  }

  /**
   * Returns the device on which a virtual address is installed, or null if neither the address nor
   * the instance names an interface.
   *
   * <p>If the address's interface has a virtual MAC device for this instance, the address goes on
   * that device. The exception is an address that explicitly names the instance's own interface
   * without {@code use_vmac}, which stays on the interface.
   */
  @Nullable String deviceFor(VirtualAddress address) {
    String configuredDevice = address.device();
    String interfaceName = config().interfaceName();
    if (configuredDevice == null) {
      return interfaceName == null
          ? null
          : vmacNamesByParent.getOrDefault(interfaceName, interfaceName);
    }
    return configuredDevice.equals(interfaceName) && !address.flags().useVmac()
        ? configuredDevice
        : vmacNamesByParent.getOrDefault(configuredDevice, configuredDevice);
  }

  /**
   * Rebuilds the packets after a change of configuration, checksum style, source address or link.
   */
  void rebuildPackets() {
    packets.rebuild(sourceAddress(), advertIfindex, mtu);
  }
}

package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.StopRetry;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkEvent;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.ParentMemberships.Membership;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.driver.device.VmacSysctls;
import dev.sluice.vrrp.driver.kernel.KernelObjectManager;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Creates, repairs and removes the virtual MAC devices of the VRRP instances. These are the macvlan
 * devices of {@code use_vmac}, and the ipvlan devices that are configured in their place.
 *
 * <p>{@link #assign} decides which devices an instance needs. {@link #ensureDevices} creates a
 * device as soon as its parent interface exists, or adopts the device that a killed daemon has
 * left. It also restores a device that another program has deleted or set down. {@link #release}
 * and {@link #removeNextUnused} remove the devices with their instance. In BACKUP, a device has no
 * virtual addresses, and {@link VrrpNftablesFirewall} keeps it from sending anything.
 *
 * <p>{@link VmacLinks} sends the requests to the kernel, and {@link ParentMemberships} joins the
 * multicast groups.
 *
 * <p>{@link VrrpEventLoop} owns this object, and uses it only on the VRRP thread.
 */
final class VmacManager implements AutoCloseable {
  private static final int MAX_REPAIR_BURST = 10;
  private static final long REPAIR_INTERVAL_NANOS = 1_000_000_000L;

  private final EventLoop loop;
  private final VrrpListener listener;
  private final InterfaceTable interfaces;
  private final KernelObjectManager kernelObjects;
  private final Runnable requestRepair;

  private final VmacSysctls sysctls;
  private final VmacLinks links;
  private final ParentMemberships memberships = new ParentMemberships();
  private final Map<String, ManagedDevice> devices = new LinkedHashMap<>();

  /** Devices that no instance needs any longer, and that {@link #removeNextUnused} removes. */
  private final SequencedSet<ManagedDevice> pendingRemoval = new LinkedHashSet<>();

  /** The indexes of the unused devices of a killed daemon. */
  private final ArrayDeque<Integer> leftovers = new ArrayDeque<>();

  /** The earliest time at which the next device may be removed. */
  private long nextRemovalNanos;

  private boolean removalFailing;

  /** Whether sysctls or memberships may be left that no device needs. */
  private boolean cleanUpNeeded;

  /** A device that is assigned to an instance, and its state in the kernel. */
  private static final class ManagedDevice {
    final VmacDevice device;

    /** The name of the instance to which the device belongs. */
    String owner;

    final boolean ipv6;
    int ifindex;

    /**
     * Whether the device has been set up for this configuration. An adopted device starts
     * unprepared.
     */
    boolean prepared;

    /**
     * Whether the kernel may have the device even if {@link #ifindex} is 0, after a failed set-up.
     */
    boolean attempted;

    /** The group that the parent interface has joined for this device, or null if there is none. */
    @Nullable Membership membership;

    boolean rpFilterReported;
    long restoreCount;

    /** A token bucket that limits how often the device is restored. */
    double repairTokens = MAX_REPAIR_BURST;

    long lastRefillNanos;

    ManagedDevice(VmacDevice device, String owner, boolean ipv6) {
      this.device = device;
      this.owner = owner;
      this.ipv6 = ipv6;
    }
  }

  /**
   * Creates the manager without touching the kernel.
   *
   * @param requestRepair calls {@link #ensureDevices} for every instance within a second
   * @param alias the alias of the devices (see ip-link(8)), which must be unique among the daemons
   *     of the network namespace
   */
  VmacManager(
      EventLoop loop,
      VrrpListener listener,
      InterfaceTable interfaces,
      KernelObjectManager kernelObjects,
      Runnable requestRepair,
      String alias) {
    this.loop = loop;
    this.listener = listener;
    this.interfaces = interfaces;
    this.kernelObjects = kernelObjects;
    this.requestRepair = requestRepair;

    this.sysctls = new VmacSysctls(listener);
    this.links = new VmacLinks(interfaces, sysctls, alias);
  }

  // --- desired devices --------------------------------------------------------------------------

  /**
   * Decides which devices an instance needs, and which of them carries its adverts. Does not create
   * the devices.
   *
   * @param prefix the name prefix for the device on the instance's interface
   * @param addressPrefix the name prefix for devices that only carry addresses
   */
  void assign(RunningInstance instance, String prefix, String addressPrefix) {
    VirtualMac config = instance.config().link().vmac();
    String interfaceName = instance.config().interfaceName();
    Map<String, String> names = new LinkedHashMap<>();
    instance.advertDevice = null;
    if (config != null && interfaceName != null) {
      VmacDevice main = assignDevice(instance, config, interfaceName, config.name(), prefix);
      names.put(interfaceName, main.name());
      instance.advertDevice = config.transmitOnBase() ? null : main.name();
    }
    for (String parent : extraParents(instance.config())) {
      VirtualMac spec =
          config != null
              ? config
              : new VirtualMac(
                  /* name= */ null,
                  /* mac= */ null,
                  /* group= */ null,
                  /* forAddresses= */ true,
                  /* transmitOnBase= */ true,
                  /* ipvlan= */ false,
                  /* ipvlanAddress= */ null,
                  /* ipvlanMode= */ null);
      names.put(parent, assignDevice(instance, spec, parent, null, addressPrefix).name());
    }
    instance.vmacNamesByParent(names);
  }

  /**
   * Returns the interfaces that need a virtual MAC device only for addresses, in addition to the
   * instance's main device.
   */
  static Set<String> extraParents(VrrpInstance instance) {
    VirtualMac config = instance.link().vmac();
    String interfaceName = instance.interfaceName();
    Set<String> parents = new LinkedHashSet<>();
    List<VirtualAddress> addresses = new ArrayList<>(instance.held().addresses());
    addresses.addAll(instance.held().excludedAddresses());
    for (VirtualAddress address : addresses) {
      String device = address.device();
      boolean needsVmac = address.flags().useVmac() || (config != null && config.forAddresses());
      if (needsVmac && device != null && !device.equals(interfaceName)) {
        parents.add(device);
      } else if (needsVmac && config == null && interfaceName != null) {
        parents.add(interfaceName);
      }
    }
    return parents;
  }

  private VmacDevice assignDevice(
      RunningInstance instance,
      VirtualMac config,
      String parent,
      @Nullable String name,
      String prefix) {
    VmacDevice device =
        VmacDevice.choose(
            instance.config(),
            config,
            parent,
            name,
            prefix,
            linkName ->
                interfaces.byName(linkName).filter(link -> !isPendingRemoval(link)).orElse(null),
            interfaces.links().stream().filter(link -> !isPendingRemoval(link)).toList(),
            devices::containsKey);
    // If a reload has released an identical device that is not removed yet, reuse that device.
    ManagedDevice reused = null;
    for (ManagedDevice candidate : pendingRemoval) {
      if (candidate.device.isSameLink(device)
          && candidate.ipv6 == InstanceIdentity.isIpv6(instance.config())) {
        reused = candidate;
      }
    }
    pendingRemoval.remove(reused);
    ManagedDevice managed =
        new ManagedDevice(device, instance.name(), InstanceIdentity.isIpv6(instance.config()));
    managed.ifindex = reused == null ? 0 : reused.ifindex;
    managed.attempted = reused != null && reused.attempted;
    devices.put(device.name(), managed);
    return device;
  }

  private boolean isPendingRemoval(Link link) {
    return !pendingRemoval.isEmpty()
        && pendingRemoval.stream().anyMatch(managed -> managed.ifindex == link.index());
  }

  /** Returns whether two configurations of an instance need the same devices. */
  static boolean needSameDevices(VrrpInstance first, VrrpInstance second) {
    return Objects.equals(first.link().vmac(), second.link().vmac())
        && extraParents(first).equals(extraParents(second));
  }

  /**
   * Updates the owners of the devices after a reload has renamed instances (old name to new name).
   */
  void rename(Map<String, String> names) {
    for (ManagedDevice managed : devices.values()) {
      managed.owner = names.getOrDefault(managed.owner, managed.owner);
    }
  }

  /** Returns the names of all assigned devices, for example for the firewall rules. */
  Set<String> names() {
    return new HashSet<>(devices.keySet());
  }

  /**
   * Turns the strict reverse path filter off again on the given devices, and warns once for each
   * device. The filter may have been set by {@code sysctl --system}, or by udev for each new
   * interface.
   */
  void disableRpFilter(List<String> names) {
    for (String name : names) {
      ManagedDevice managed = devices.get(name);
      if (managed != null && managed.ifindex != 0) {
        sysctls.disableRpFilter(name);
        if (!managed.rpFilterReported) {
          managed.rpFilterReported = true;
          String text =
              "rp_filter=1 was set for "
                  + name
                  + ", which then drops all packets; it is turned off for this interface only";
          listener.on(new VrrpEvent.Warning(managed.owner, text));
        }
      }
    }
  }

  // --- creation and repair ----------------------------------------------------------------------

  /**
   * Makes sure that an instance's devices exist and are up. Call it whenever links have changed.
   *
   * @return an error message, or null if every device is ready or is waiting for its parent
   *     interface to appear
   */
  @Nullable String ensureDevices(RunningInstance instance) {
    String failure = null;
    for (ManagedDevice managed : List.copyOf(devices.values())) {
      if (managed.owner.equals(instance.name())) {
        String error = ensureDevices(instance, managed);
        failure = failure == null ? error : failure;
      }
    }
    Link advertLink =
        instance.advertDevice == null
            ? null
            : interfaces.byName(instance.advertDevice).orElse(null);
    int index = advertLink == null ? instance.ifindex : advertLink.index();
    if (index != instance.advertIfindex) {
      instance.advertIfindex = index;
      instance.rebuildPackets();
    }
    return failure;
  }

  private @Nullable String ensureDevices(RunningInstance instance, ManagedDevice managed) {
    Link parent = interfaces.byName(managed.device.parent()).orElse(null);
    if (parent == null) {
      managed.ifindex = 0;
      setMembership(managed, null);
      return null;
    }
    try {
      return ensureDevice(instance, managed, parent);
    } catch (SyscallException | UnsupportedKernelException e) {
      if (e instanceof SyscallException) {
        requestRepair.run();
      }
      return Objects.requireNonNullElse(e.getMessage(), managed.device.describe());
    }
  }

  private @Nullable String ensureDevice(
      RunningInstance instance, ManagedDevice managed, Link parent) {
    if (!managed.prepared) {
      removeConflicting(managed.device);
    }
    Link cached = interfaces.byName(managed.device.name()).orElse(null);
    if (cached != null && !managed.device.matches(cached, parent)) {
      return "interface "
          + cached.name()
          + " exists and is not the "
          + managed.device.describe()
          + (managed.device.mac() == null ? "" : " with the address " + managed.device.mac())
          + ": remove it, or give use_vmac another name";
    }
    var transport = instance.config().transport();
    setMembership(
        managed,
        instance.config().unicast() || instance.advertDevice == null
            ? null
            : new Membership(transport.multicastGroup(), parent.index()));
    boolean ready =
        managed.prepared && cached != null && cached.up() && cached.index() == managed.ifindex;
    return ready ? null : createOrRepair(managed, cached, parent);
  }

  /** Brings up a device that is new, missing or down. Returns an error message, or null. */
  private @Nullable String createOrRepair(
      ManagedDevice managed, @Nullable Link cached, Link parent) {
    Link actual = links.query(managed.device, cached);
    boolean isRepair = managed.prepared && managed.ifindex != 0;
    if (isRepair && actual != null && actual.up() && actual.index() == managed.ifindex) {
      // The device is fine. The notification concerned an earlier device of the same name.
      boolean _ = interfaces.update(new RtnetlinkEvent.LinkChanged(actual));
      kernelObjects.onLinkChanged();
      return null;
    }
    if (isRepair && !tryTakeRepairToken(managed)) {
      requestRepair.run();
      return managed.device.describe() + " is removed again and again by someone else";
    }
    managed.attempted = true;
    managed.prepared = false; // A failure may leave the device half set up.
    managed.ifindex = links.createOrAdopt(managed.device, managed.ipv6, actual, parent).index();
    managed.prepared = true;
    kernelObjects.onLinkChanged();
    if (isRepair) {
      managed.restoreCount++;
      listener.on(
          new VrrpEvent.Restored(managed.owner, managed.device.describe(), managed.restoreCount));
    }
    return null;
  }

  private void setMembership(ManagedDevice managed, @Nullable Membership wanted) {
    if (!Objects.equals(wanted, managed.membership)) {
      if (wanted != null) {
        memberships.join(wanted);
      }
      managed.membership = wanted;
      cleanUpNeeded = true;
    }
  }

  /** Immediately removes the devices that await removal and would collide with a new device. */
  private void removeConflicting(VmacDevice device) {
    for (ManagedDevice old : List.copyOf(pendingRemoval)) {
      if (old.device.collidesWith(device)) {
        remove(old);
      }
    }
  }

  private boolean tryTakeRepairToken(ManagedDevice managed) {
    long now = loop.nowNanos();
    double newTokens = (now - managed.lastRefillNanos) / (double) REPAIR_INTERVAL_NANOS;
    managed.repairTokens = Math.min(MAX_REPAIR_BURST, managed.repairTokens + newTokens);
    managed.lastRefillNanos = now;
    if (managed.repairTokens < 1) {
      return false;
    }
    managed.repairTokens--;
    return true;
  }

  // --- removal ----------------------------------------------------------------------------------

  /**
   * Marks an instance's devices for removal by {@link #removeNextUnused}. A device that is assigned
   * again before then is kept.
   */
  void release(RunningInstance instance) {
    devices
        .values()
        .removeIf(managed -> {
          boolean owned = managed.owner.equals(instance.name());
          if (owned) {
            pendingRemoval.add(managed);
            cleanUpNeeded = true;
          }
          return owned;
        });
  }

  /** Returns when {@link #removeNextUnused} should run next, or {@code VrrpTimers.NONE}. */
  long removalDeadlineNanos() {
    return pendingRemoval.isEmpty() && leftovers.isEmpty() && !cleanUpNeeded
        ? VrrpTimers.NONE
        : nextRemovalNanos;
  }

  /**
   * Marks the devices that a killed daemon created, and that no instance needs, for {@link
   * #removeNextUnused}.
   */
  void findLeftovers() {
    for (Link link : links.marked()) {
      if (!devices.containsKey(link.name())) {
        leftovers.add(link.index());
      }
    }
  }

  /**
   * Deletes one device that is marked for removal. After the last one, it restores the sysctls and
   * leaves the multicast groups that no device needs. Call it after the devices' addresses have
   * been removed. A deletion blocks for tens of milliseconds, so the next one is not due before the
   * loop's next iteration, which sends the adverts.
   */
  void removeNextUnused() {
    nextRemovalNanos = loop.nowNanos() + 1;
    try {
      removeNext();
      removalFailing = false;
    } catch (SyscallException e) {
      nextRemovalNanos = loop.nowNanos() + REPAIR_INTERVAL_NANOS;
      onRemovalFailed(e);
    }
  }

  private void removeNext() {
    if (!pendingRemoval.isEmpty()) {
      remove(pendingRemoval.getFirst());
    } else if (!leftovers.isEmpty()) {
      // The device goes to the end of the queue, in case its removal fails.
      int ifindex = leftovers.removeFirst();
      leftovers.addLast(ifindex);
      // A reload may have adopted the device in the meantime.
      if (devices.values().stream().noneMatch(managed -> managed.ifindex == ifindex)) {
        links.delete(ifindex);
      }
      leftovers.removeLast();
    }
    if (pendingRemoval.isEmpty() && cleanUpNeeded) {
      cleanUp();
    }
  }

  private void cleanUp() {
    Set<Membership> joined = new HashSet<>();
    Set<String> parents = new HashSet<>();
    for (ManagedDevice managed : devices.values()) {
      if (managed.membership != null) {
        joined.add(managed.membership);
      }
      parents.add(managed.device.parent());
      interfaces
          .byName(managed.device.parent())
          .map(parent -> interfaces.name(managed.device.effectiveParentIndex(parent)))
          .ifPresent(parents::add);
    }
    memberships.retain(joined);
    sysctls.restoreUnused(parents);
    cleanUpNeeded = false;
  }

  /** Deletes all devices that are marked for removal. Only a stop may block so long. */
  void removeAllUnused(StopRetry retry) {
    for (int left = pendingRemoval.size() + leftovers.size(); left >= 0; left--) {
      try {
        retry.run(this::removeNext);
      } catch (SyscallException e) {
        onRemovalFailed(e);
      }
    }
  }

  /** Deletes a device. If that fails, the device goes to the end of the queue. */
  private void remove(ManagedDevice managed) {
    pendingRemoval.addLast(managed);
    int ifindex = managed.ifindex;
    Link parent = interfaces.byName(managed.device.parent()).orElse(null);
    if (ifindex == 0 && managed.attempted && parent != null) {
      Link link = links.query(managed.device, null);
      ifindex =
          link != null && managed.device.matches(link, parent) && !devices.containsKey(link.name())
              ? link.index()
              : 0;
    }
    if (ifindex != 0) {
      links.delete(ifindex);
      interfaces.byIndex(ifindex).ifPresent(interfaces::remove);
    }
    pendingRemoval.remove(managed);
    sysctls.forget(managed.device.name());
  }

  private void onRemovalFailed(SyscallException e) {
    if (!removalFailing) {
      removalFailing = true;
      listener.on(new VrrpEvent.Warning("", String.valueOf(e.getMessage())));
    }
  }

  @Override
  public void close() {
    memberships.close();
    links.close();
  }
}

package dev.sluice.vrrp.driver;

import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.FaultReason.Kind;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import dev.sluice.vrrp.objects.KernelObject;
import java.net.InetAddress;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Keeps each VRRP instance consistent with the state of the host's interfaces and addresses.
 *
 * <p>After a relevant change in the kernel or in the configuration, {@link #refresh} computes the
 * instance's {@link InterfaceStatus}. It then raises or clears the faults that concern the
 * interface and the source address, attaches or detaches the instance's sockets, and updates its
 * tracked interfaces. An instance with a fault is in the state FAULT and cannot be master.
 *
 * <p>This class also knows which addresses are virtual (VIPs), because a VIP must not be chosen as
 * the source of adverts. {@link VrrpEventLoop} owns this object, and uses it only on the VRRP
 * thread.
 */
final class InterfaceFaultMonitor {
  /** The kinds of fault that this class raises and clears. It leaves all other faults alone. */
  private static final Set<Kind> MANAGED_KINDS =
      EnumSet.of(
          Kind.INTERFACE_MISSING,
          Kind.INTERFACE_DOWN,
          Kind.INTERFACE_DELAYED,
          Kind.NO_ADDRESS,
          Kind.NO_ADDRESS_IPV6,
          Kind.SOURCE_ADDRESS_MISSING,
          Kind.SOURCE_ADDRESS_TENTATIVE,
          Kind.SOURCE_ADDRESS_DUPLICATE,
          Kind.SOCKET_FAILED,
          Kind.NOT_SUPPORTED);

  private static final FaultReason NO_NET_ADMIN_FAULT =
      new FaultReason(
          Kind.NOT_SUPPORTED,
          "this process may not set addresses: run it as root, or with CAP_NET_ADMIN");

  private final VrrpEventLoop engine;

  /**
   * Whether the process is not allowed to add addresses. Its instances then stay in FAULT, because
   * a MASTER that cannot add its addresses would displace a router that can.
   */
  private final boolean lacksNetAdmin = Capabilities.lacks(Capability.NET_ADMIN);

  /** For each virtual address, the number of instances that are configured with it. */
  private final Map<InetAddress, Integer> vipRefCounts = new HashMap<>();

  /** Every address that has been used or configured as the source of an instance's adverts. */
  private final Set<InetAddress> advertSources = new HashSet<>();

  InterfaceFaultMonitor(VrrpEventLoop engine) {
    this.engine = engine;
  }

  void refreshAll() {
    for (RunningInstance instance : List.copyOf(engine.instances.values())) {
      refresh(instance);
    }
  }

  /**
   * Recomputes an instance's faults, virtual MAC devices, source address and sockets, and passes
   * the changes to its state machine.
   */
  void refresh(RunningInstance instance) {
    String name = instance.name();
    InterfaceStatus status =
        engine.copyTransport.secondPath.relieve(
            instance,
            InterfaceStatus.of(instance.config(), engine.interfaces, vipRefCounts.keySet()));
    SortedSet<FaultReason> currentFaults = new TreeSet<>(status.faults());
    InetAddress local = status.local();
    Stream.of(
            local,
            instance.config().transport().unicastSource(),
            instance.config().transport().multicastSource())
        .filter(Objects::nonNull)
        .forEach(source -> advertSources.add(Objects.requireNonNull(source)));
    instance.ifindex = status.ifindex();
    int mtu = engine.interfaces.byIndex(status.ifindex()).map(Link::mtu).orElse(instance.mtu);
    if (mtu != instance.mtu) {
      instance.mtu = mtu;
      instance.rebuildPackets();
    }
    String deviceFault = engine.vmacs.ensureDevices(instance);
    if (deviceFault != null) {
      currentFaults.add(new FaultReason(Kind.NOT_SUPPORTED, deviceFault));
    }
    if (lacksNetAdmin && !instance.objects().isEmpty()) {
      currentFaults.add(NO_NET_ADMIN_FAULT);
    }

    // Raise faults first. A master that enters FAULT still needs its current socket to send an
    // advert with priority 0.
    for (FaultReason reason : currentFaults) {
      engine.lifecycle.dispatch(instance, new VrrpMachineEvent.FaultRaised(reason));
    }
    if (local == null || deviceFault != null) {
      engine.advertTransport.detach(instance);
    } else {
      if (!local.equals(instance.sourceAddress())) {
        instance.packets.rebuild(local, instance.advertIfindex, instance.mtu);
        engine.lifecycle.setSource(instance, local);
      }
      String failure = engine.advertTransport.attach(instance, local);
      if (failure != null) {
        FaultReason reason = new FaultReason(Kind.SOCKET_FAILED, failure);
        currentFaults.add(reason);
        engine.lifecycle.dispatch(instance, new VrrpMachineEvent.FaultRaised(reason));
      }
    }
    engine.copyTransport.attach(instance);
    for (FaultReason reason : List.copyOf(engine.router.state(name).faults())) {
      if (MANAGED_KINDS.contains(reason.kind()) && !currentFaults.contains(reason)) {
        engine.lifecycle.dispatch(instance, new VrrpMachineEvent.FaultCleared(reason));
      }
    }
    engine.lifecycle.updateTrackedInterfaces(instance);
  }

  // --- virtual addresses --------------------------------------------------------------

  /** Returns whether any instance has this address as a virtual address. */
  boolean isVirtual(InetAddress address) {
    return vipRefCounts.containsKey(address);
  }

  /** Records an instance's addresses as virtual addresses. */
  void registerVips(RunningInstance instance) {
    adjustRefCounts(instance, +1);
  }

  /** Reverses {@link #registerVips}, before the instance is reconfigured or removed. */
  void unregisterVips(RunningInstance instance) {
    adjustRefCounts(instance, -1);
  }

  private void adjustRefCounts(RunningInstance instance, int delta) {
    for (KernelObject object : instance.objects()) {
      if (object instanceof KernelObject.Address address) {
        vipRefCounts.merge(
            address.config().address(),
            delta,
            (a, b) -> a + b == 0 ? null : Integer.valueOf(a + b));
      }
    }
  }

  /**
   * Returns whether adding or removing this address may raise or clear a fault. A virtual address
   * cannot, unless it is also a source of adverts. The test avoids a refresh of all instances for
   * each of possibly thousands of virtual addresses.
   */
  boolean mayAffectFaults(InetAddress address) {
    return !vipRefCounts.containsKey(address) || advertSources.contains(address);
  }
}

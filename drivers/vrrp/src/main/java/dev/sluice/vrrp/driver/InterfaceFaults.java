package dev.sluice.vrrp.driver;

import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.FaultReason.Kind;
import dev.sluice.vrrp.machine.MachineEvent;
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
 * Raises and clears the instances' faults that concern interfaces, source addresses and tracked
 * interfaces, and gives them sockets as far as they can have one.
 */
final class InterfaceFaults {
  /** The kinds this class raises and clears. */
  private static final Set<Kind> MINE =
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

  private static final FaultReason MAY_NOT =
      new FaultReason(
          Kind.NOT_SUPPORTED,
          "this process may not set addresses: run it as root, or with CAP_NET_ADMIN");

  private final VrrpEngine engine;

  /** A MASTER that cannot hold its addresses would take them from a router that can. */
  private final boolean mayNot = Capabilities.lacks(Capability.NET_ADMIN);

  /** The number of instances that name an address. */
  private final Map<InetAddress, Integer> claimed = new HashMap<>();

  /** Addresses that have been, or were to be, the source of an instance's adverts. */
  private final Set<InetAddress> sources = new HashSet<>();

  InterfaceFaults(VrrpEngine engine) {
    this.engine = engine;
  }

  void refreshAll() {
    for (RunningInstance instance : List.copyOf(engine.instances.values())) {
      refresh(instance);
    }
  }

  /**
   * Compares the present faults with those that the instance knows, and gives it the difference.
   */
  void refresh(RunningInstance instance) {
    String name = instance.name();
    InterfaceStatus standing =
        InterfaceStatus.of(instance.config(), engine.interfaces, claimed.keySet());
    SortedSet<FaultReason> now = new TreeSet<>(standing.faults());
    InetAddress local = standing.local();
    Stream.of(
            local,
            instance.config().transport().unicastSource(),
            instance.config().transport().multicastSource())
        .filter(Objects::nonNull)
        .forEach(source -> sources.add(Objects.requireNonNull(source)));
    instance.ifindex = standing.ifindex();
    int mtu = engine.interfaces.byIndex(standing.ifindex()).map(Link::mtu).orElse(instance.mtu);
    if (mtu != instance.mtu) {
      instance.mtu = mtu;
      instance.derive();
    }
    String deviceFault = engine.vmacs.ensure(instance);
    if (deviceFault != null) {
      now.add(new FaultReason(Kind.NOT_SUPPORTED, deviceFault));
    }
    if (mayNot && !instance.objects().isEmpty()) {
      now.add(MAY_NOT);
    }

    // New faults first: what they lead to may still need the present socket (priority 0).
    for (FaultReason reason : now) {
      engine.lifecycle.dispatch(instance, new MachineEvent.FaultRaised(reason));
    }
    if (local == null || deviceFault != null) {
      engine.port.detach(instance);
    } else {
      if (!local.equals(instance.local())) {
        instance.wire.derive(local, instance.advertIfindex, instance.mtu);
        engine.lifecycle.setSource(instance, local);
      }
      String failure = engine.port.attach(instance, local);
      if (failure != null) {
        FaultReason reason = new FaultReason(Kind.SOCKET_FAILED, failure);
        now.add(reason);
        engine.lifecycle.dispatch(instance, new MachineEvent.FaultRaised(reason));
      }
    }
    engine.copies.attach(instance);
    for (FaultReason reason : List.copyOf(engine.router.state(name).faults())) {
      if (MINE.contains(reason.kind()) && !now.contains(reason)) {
        engine.lifecycle.dispatch(instance, new MachineEvent.FaultCleared(reason));
      }
    }
    engine.lifecycle.updateTrackedInterfaces(instance);
  }

  // --- virtual addresses --------------------------------------------------------------

  /** Whether an instance names this address. */
  boolean isVirtual(InetAddress address) {
    return claimed.containsKey(address);
  }

  /** An instance names its addresses. */
  void claim(RunningInstance instance) {
    addresses(instance, +1);
  }

  /** It no longer does. */
  void unclaim(RunningInstance instance) {
    addresses(instance, -1);
  }

  private void addresses(RunningInstance instance, int by) {
    for (KernelObject object : instance.objects()) {
      if (object instanceof KernelObject.Address address) {
        claimed.merge(
            address.config().address(), by, (a, b) -> a + b == 0 ? null : Integer.valueOf(a + b));
      }
    }
  }

  /**
   * Whether the coming or going of an address may be of consequence for a fault: that of a virtual
   * address is not, and there may be thousands of them.
   */
  boolean concerned(InetAddress address) {
    return !claimed.containsKey(address) || sources.contains(address);
  }
}

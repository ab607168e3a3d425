package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.driver.kernel.KernelRequestBuilder;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.FaultReason.Kind;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The interface and source address from which a VRRP instance can send adverts, and the faults that
 * keep it from doing so. {@link InterfaceFaultMonitor} passes the result to the instance's state
 * machine.
 *
 * <p>The status is a pure function of the configuration and the kernel's current links and
 * addresses. It does not depend on history, so a fault cannot outlive its cause.
 *
 * @param ifindex the index of the interface, or 0 if there is none
 * @param local the source address for adverts, or null if no address is usable
 * @param faults the reasons why the instance cannot be MASTER
 */
record InterfaceStatus(int ifindex, @Nullable InetAddress local, SortedSet<FaultReason> faults) {
  /** What the loss of the carrier causes, also through a network manager that removes addresses. */
  private static final Set<Kind> LINK_FAULTS =
      Set.of(
          Kind.INTERFACE_DOWN,
          Kind.INTERFACE_DELAYED,
          Kind.NO_ADDRESS,
          Kind.NO_ADDRESS_IPV6,
          Kind.SOURCE_ADDRESS_MISSING,
          Kind.SOURCE_ADDRESS_TENTATIVE);

  /** Returns whether the instance has faults, and a dead cable can explain all of them. */
  boolean isLinkLost() {
    return !faults.isEmpty() && faults.stream().allMatch(f -> LINK_FAULTS.contains(f.kind()));
  }

  /**
   * Computes the current status of an instance.
   *
   * @param vips the virtual addresses of all instances, which are avoided as source addresses
   */
  static InterfaceStatus of(VrrpInstance config, InterfaceTable interfaces, Set<InetAddress> vips) {
    SortedSet<FaultReason> faults = new TreeSet<>();
    String unsupported = UnsupportedOptions.reason(config).orElse(null);
    if (unsupported != null) {
      faults.add(new FaultReason(Kind.NOT_SUPPORTED, unsupported));
      return new InterfaceStatus(0, null, Collections.unmodifiableSortedSet(faults));
    }
    if (config.transport().unicastFaultNoPeer() && config.transport().unicastPeers().isEmpty()) {
      faults.add(
          new FaultReason(
              Kind.NOT_SUPPORTED, "unicast_peer names no peer, and unicast_fault_no_peer is set"));
      return new InterfaceStatus(0, null, Collections.unmodifiableSortedSet(faults));
    }
    InetAddress configuredSource =
        config.unicast()
            ? config.transport().unicastSource()
            : config.transport().multicastSource();
    String device = config.interfaceName();
    String vrf = config.link().vrf();
    if (vrf != null && interfaces.byName(vrf).isEmpty()) {
      faults.add(new FaultReason(Kind.INTERFACE_MISSING, vrf));
      return new InterfaceStatus(0, null, Collections.unmodifiableSortedSet(faults));
    }
    List<InterfaceAddress> assignments =
        configuredSource == null
            ? List.of()
            : interfaces.assignmentsOf(configuredSource).stream()
                .filter(
                    assignment -> vrf == null || interfaces.belongsToVrf(assignment.ifindex(), vrf))
                .toList();
    Link link =
        device != null
            ? interfaces.byName(device).orElse(null)
            : assignments.isEmpty()
                ? null
                : interfaces.byIndex(assignments.getFirst().ifindex()).orElse(null);
    if (link == null) {
      faults.add(
          device != null
              ? new FaultReason(Kind.INTERFACE_MISSING, device)
              : new FaultReason(
                  Kind.SOURCE_ADDRESS_MISSING,
                  configuredSource == null ? "" : Addresses.text(configuredSource)));
      return new InterfaceStatus(0, null, Collections.unmodifiableSortedSet(faults));
    }
    for (String name : vrf == null ? List.of(link.name()) : List.of(link.name(), vrf)) {
      if (config.link().trackPrimary() && !interfaces.isRunning(name)) {
        Kind kind = interfaces.isInUpDelay(name) ? Kind.INTERFACE_DELAYED : Kind.INTERFACE_DOWN;
        faults.add(new FaultReason(kind, name));
      }
    }
    InetAddress local;
    if (configuredSource != null) {
      local = assignments.stream().anyMatch(InterfaceAddress::usable) ? configuredSource : null;
      if (local == null) {
        faults.add(new FaultReason(sourceFaultKind(assignments), Addresses.text(configuredSource)));
      }
    } else {
      local = defaultSourceAddress(config, interfaces, link.index(), vips);
      if (local == null) {
        faults.add(
            new FaultReason(
                InstanceIdentity.isIpv6(config) ? Kind.NO_ADDRESS_IPV6 : Kind.NO_ADDRESS,
                link.name()));
      }
    }
    return new InterfaceStatus(link.index(), local, Collections.unmodifiableSortedSet(faults));
  }

  /**
   * Returns the fault for a configured source address that is not usable: it is missing, has failed
   * duplicate address detection, or is still tentative.
   */
  private static Kind sourceFaultKind(List<InterfaceAddress> assignments) {
    if (assignments.isEmpty()) {
      return Kind.SOURCE_ADDRESS_MISSING;
    }
    return assignments.stream().allMatch(a -> (a.flags() & InterfaceAddress.DAD_FAILED) != 0)
        ? Kind.SOURCE_ADDRESS_DUPLICATE
        : Kind.SOURCE_ADDRESS_TENTATIVE;
  }

  /**
   * Returns the interface's first usable address that is not a virtual address. If all are virtual,
   * returns the first one that sluice did not add, or null if there is none.
   */
  private static @Nullable InetAddress defaultSourceAddress(
      VrrpInstance config, InterfaceTable interfaces, int ifindex, Set<InetAddress> vips) {
    Predicate<InterfaceAddress> usable = usableAsSource(config);
    return interfaces
        .firstAddress(ifindex, a -> usable.test(a) && !vips.contains(a.address()))
        .or(() ->
            interfaces.firstAddress(
                ifindex, a -> usable.test(a) && a.protocol() != KernelRequestBuilder.ADDRESS_MARK))
        .orElse(null);
  }

  /**
   * Returns a test for addresses that can be the source of adverts. Any IPv4 address qualifies. An
   * IPv6 address must have passed duplicate address detection. It must be link-local (RFC 9568
   * 5.1.2.1), unless the unicast peers have global addresses, in which case it must be global too.
   */
  private static Predicate<InterfaceAddress> usableAsSource(VrrpInstance config) {
    if (!InstanceIdentity.isIpv6(config)) {
      return a -> a.address() instanceof Inet4Address;
    }
    boolean global =
        config.unicast()
            && !config.transport().unicastPeers().getFirst().address().isLinkLocalAddress();
    return a ->
        !(a.address() instanceof Inet4Address)
            && a.usable()
            && a.address().isLinkLocalAddress() != global;
  }
}

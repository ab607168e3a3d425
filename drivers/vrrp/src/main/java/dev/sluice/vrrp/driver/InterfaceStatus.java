package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.driver.device.Interfaces;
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
 * The state of an instance's interface and source address: a function of the configuration and the
 * kernel's present links and addresses, and of nothing that was before. So no fault can stick.
 *
 * @param ifindex of the interface; 0: there is none
 * @param local our source address; null: none usable
 * @param faults why the instance cannot be MASTER
 */
record InterfaceStatus(int ifindex, @Nullable InetAddress local, SortedSet<FaultReason> faults) {

  /**
   * Looks.
   *
   * @param virtual the addresses that instances lay claim to: they are nobody's source
   */
  static InterfaceStatus of(VrrpInstance config, Interfaces interfaces, Set<InetAddress> virtual) {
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
    InetAddress wanted =
        config.unicast()
            ? config.transport().unicastSource()
            : config.transport().multicastSource();
    String device = config.interfaceName();
    String vrf = config.link().vrf();
    if (vrf != null && interfaces.byName(vrf).isEmpty()) {
      faults.add(new FaultReason(Kind.INTERFACE_MISSING, vrf));
      return new InterfaceStatus(0, null, Collections.unmodifiableSortedSet(faults));
    }
    List<InterfaceAddress> holders =
        wanted == null
            ? List.of()
            : interfaces.holders(wanted).stream()
                .filter(one -> vrf == null || interfaces.belongsTo(one.ifindex(), vrf))
                .toList();
    Link link =
        device != null
            ? interfaces.byName(device).orElse(null)
            : holders.isEmpty()
                ? null
                : interfaces.byIndex(holders.getFirst().ifindex()).orElse(null);
    if (link == null) {
      faults.add(
          device != null
              ? new FaultReason(Kind.INTERFACE_MISSING, device)
              : new FaultReason(
                  Kind.SOURCE_ADDRESS_MISSING, wanted == null ? "" : Addresses.text(wanted)));
      return new InterfaceStatus(0, null, Collections.unmodifiableSortedSet(faults));
    }
    for (String name : vrf == null ? List.of(link.name()) : List.of(link.name(), vrf)) {
      if (config.link().trackPrimary() && !interfaces.running(name)) {
        Kind kind = interfaces.isDelayed(name) ? Kind.INTERFACE_DELAYED : Kind.INTERFACE_DOWN;
        faults.add(new FaultReason(kind, name));
      }
    }
    InetAddress local;
    if (wanted != null) {
      local = holders.stream().anyMatch(InterfaceAddress::usable) ? wanted : null;
      if (local == null) {
        faults.add(new FaultReason(missing(holders), Addresses.text(wanted)));
      }
    } else {
      local = ownAddress(config, interfaces, link.index(), virtual);
      if (local == null) {
        faults.add(
            new FaultReason(
                InstanceIdentity.ipv6(config) ? Kind.NO_ADDRESS_IPV6 : Kind.NO_ADDRESS,
                link.name()));
      }
    }
    return new InterfaceStatus(link.index(), local, Collections.unmodifiableSortedSet(faults));
  }

  /** Why none of these can be spoken from. */
  private static Kind missing(List<InterfaceAddress> holders) {
    if (holders.isEmpty()) {
      return Kind.SOURCE_ADDRESS_MISSING;
    }
    return holders.stream().allMatch(a -> (a.flags() & InterfaceAddress.DAD_FAILED) != 0)
        ? Kind.SOURCE_ADDRESS_DUPLICATE
        : Kind.SOURCE_ADDRESS_TENTATIVE;
  }

  /** The interface's first address that no instance lays claim to; else the first not ours. */
  private static @Nullable InetAddress ownAddress(
      VrrpInstance config, Interfaces interfaces, int ifindex, Set<InetAddress> virtual) {
    Predicate<InterfaceAddress> usable = usable(config);
    return interfaces
        .first(ifindex, a -> usable.test(a) && !virtual.contains(a.address()))
        .or(() ->
            interfaces.first(
                ifindex, a -> usable.test(a) && a.protocol() != KernelRequestBuilder.MARK))
        .orElse(null);
  }

  /**
   * IPv4: any. IPv6: what has passed duplicate address detection; link-local, except among unicast
   * peers with global addresses (RFC 9568 5.1.2.1).
   */
  private static Predicate<InterfaceAddress> usable(VrrpInstance config) {
    if (!InstanceIdentity.ipv6(config)) {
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

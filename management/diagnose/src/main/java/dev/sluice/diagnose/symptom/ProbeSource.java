package dev.sluice.diagnose.symptom;

import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the source address of a probe. It is never that of a service: a server of direct routing
 * has it too, and would answer to itself. The kernel may prefer one that was added by hand.
 *
 * @param addresses all addresses of this machine
 * @param vips the addresses of services
 */
record ProbeSource(List<InterfaceAddress> addresses, Set<InetAddress> vips) {
  /**
   * The kernel's choice, or else another address of the device; null: it has none.
   *
   * @param next the server, or the router that leads there
   */
  @Nullable InetAddress choose(@Nullable InetAddress preferred, int device, InetAddress next) {
    if (preferred == null || !vips.contains(preferred)) {
      return preferred;
    }
    return addresses.stream()
        .filter(a -> a.ifindex() == device && a.usable())
        .filter(a -> a.scope() < InterfaceAddress.SCOPE_LINK && !vips.contains(a.address()))
        .filter(a -> a.address().getClass() == preferred.getClass())
        .max(Comparator.comparing(a -> inSubnet(a, next)))
        .map(InterfaceAddress::address)
        .orElse(null);
  }

  /** The device and the source of neighbour solicitations. */
  record Solicitor(Link link, InetAddress address) {}

  /**
   * An address that stays on this machine, as whoever answers stores it with our hardware address.
   * The device of {@code use_vmac} or {@code use_ipvlan} has none, so its parent asks.
   *
   * @return null: there is none
   */
  @Nullable Solicitor solicitor(Link link, List<Link> links) {
    boolean stacked = "macvlan".equals(link.kind()) || "ipvlan".equals(link.kind());
    Stream<Link> parent = links.stream().filter(l -> stacked && l.index() == link.lowerIndex());
    return Stream.concat(parent, Stream.of(link))
        .flatMap(device -> ownIpv6(device).map(own -> new Solicitor(device, own)).stream())
        .findFirst()
        .orElse(null);
  }

  private Optional<InetAddress> ownIpv6(Link device) {
    return addresses.stream()
        .filter(a -> a.ifindex() == device.index() && !a.ipv4() && a.usable() && !a.movable())
        // Before Linux 5.18 only this flag tells a VIP without a service from an own address.
        .filter(a -> (a.flags() & InterfaceAddress.DEPRECATED) == 0)
        .map(InterfaceAddress::address)
        .filter(address -> !vips.contains(address))
        .max(Comparator.comparing(InetAddress::isLinkLocalAddress));
  }

  private static boolean inSubnet(InterfaceAddress a, InetAddress other) {
    return a.address().getClass() == other.getClass()
        && a.sameSubnet(InterfaceAddress.virtual(a.ifindex(), other, a.prefixLength()));
  }
}

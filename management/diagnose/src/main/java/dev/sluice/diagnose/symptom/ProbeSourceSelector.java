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
 * Chooses the source address of a probe that this director sends. The source must never be the VIP
 * of a service: a server with direct routing has that address too, and would reply to itself. The
 * kernel's own choice is not safe, because it may prefer a VIP that was added by hand.
 *
 * @param addresses all addresses of this host
 * @param vips the addresses of the services
 */
record ProbeSourceSelector(List<InterfaceAddress> addresses, Set<InetAddress> vips) {
  /**
   * Returns the kernel's preferred source unless that is a VIP, and otherwise another address of
   * the device. Returns null if there is no suitable address.
   *
   * @param next the server, or the router that leads to it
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

  /** The device and the source address from which neighbor solicitations are sent. */
  record Solicitor(Link link, InetAddress address) {}

  /**
   * Chooses the device and the source address of neighbor solicitations. The address must stay on
   * this host, because whoever replies caches it with our MAC address. The device of {@code
   * use_vmac} or {@code use_ipvlan} has no such address, so its parent device is used.
   *
   * @return null if there is no such address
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
        // Before Linux 5.18, only this flag distinguishes another program's VIP from the host's own
        // address.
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

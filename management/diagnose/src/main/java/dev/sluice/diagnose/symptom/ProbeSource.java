package dev.sluice.diagnose.symptom;

import dev.sluice.linux.netlink.InterfaceAddress;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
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

  private static boolean inSubnet(InterfaceAddress a, InetAddress other) {
    return a.address().getClass() == other.getClass()
        && a.sameSubnet(InterfaceAddress.virtual(a.ifindex(), other, a.prefixLength()));
  }
}

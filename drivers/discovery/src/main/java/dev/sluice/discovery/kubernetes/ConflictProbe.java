package dev.sluice.discovery.kubernetes;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.VrfRoutes;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Finds addresses that a machine has already, by ARP and neighbour discovery. Nothing else tells a
 * master the address of a backup that only listens to multicast adverts.
 */
public interface ConflictProbe {
  /** How long a machine on the segment has to answer. */
  Duration WAIT = Duration.ofMillis(30);

  /** Those of the addresses that are in use. */
  Set<InetAddress> inUse(List<InetAddress> addresses);

  /** Asks through the kernel's neighbour table. */
  static Set<InetAddress> byKernel(List<InetAddress> addresses, Set<InetAddress> gateways) {
    try (var netlink = RouteNetlink.open()) {
      Set<InetAddress> used =
          netlink.addresses().stream()
              .filter(a -> !a.movable())
              .map(InterfaceAddress::address)
              .filter(addresses::contains)
              .collect(Collectors.toCollection(HashSet::new));
      var routes = new VrfRoutes(netlink);
      List<InetAddress> asked =
          addresses.stream().filter(a -> solicit(netlink, routes, a)).toList();
      if (!asked.isEmpty()) {
        // Only silence shows that an address is free.
        long end = System.nanoTime() + WAIT.toNanos();
        while (end - System.nanoTime() > 0) {
          LockSupport.parkNanos(end - System.nanoTime());
        }
        used.addAll(answering(asked, netlink.neighbours(), gateways));
      }
      return used;
    }
  }

  /** A gateway's answer means nothing: with proxy ARP it answers for every address. */
  static List<InetAddress> answering(
      List<InetAddress> asked, List<Neighbour> table, Set<InetAddress> gateways) {
    List<Neighbour> known =
        table.stream().filter(n -> n.usable() && n.state() != Neighbour.NOARP).toList();
    var proxies =
        known.stream().filter(n -> gateways.contains(n.address())).map(Neighbour::mac).toList();
    return known.stream()
        .filter(n -> !proxies.contains(n.mac()))
        .map(Neighbour::address)
        .filter(asked::contains)
        .toList();
  }

  /** False: the address is on no segment of this machine. */
  private static boolean solicit(RouteNetlink netlink, VrfRoutes routes, InetAddress address) {
    try {
      Route route = routes.to(address).orElse(null);
      if (route == null || !route.forwards() || route.gateway() != null) {
        return false;
      }
      netlink.probeNeighbour(route.outInterface(), address);
      return true;
    } catch (SyscallException _) {
      return false; // a blackhole route, as announced pools often have
    }
  }
}

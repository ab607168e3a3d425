package dev.sluice.discovery.kubernetes;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Detects addresses that another host already uses, by ARP and neighbor discovery. {@link
 * KubernetesStatusWriter} probes an address before it assigns the address to a Service, and blocks
 * its thread while it waits for responses. A master has no other way to learn the address of a
 * backup that only listens to multicast adverts.
 */
public interface AddressConflictProbe {
  /** How long a host on the local network has to respond. */
  Duration RESPONSE_TIMEOUT = Duration.ofMillis(30);

  /** Returns those of the given addresses that are in use. */
  Set<InetAddress> inUse(List<InetAddress> addresses);

  /**
   * Probes the addresses through the kernel's neighbor table. This host's own fixed addresses also
   * count as in use.
   */
  static Set<InetAddress> byKernel(List<InetAddress> addresses, Set<InetAddress> gateways) {
    try (var netlink = RtnetlinkClient.open()) {
      Set<InetAddress> used =
          netlink.addresses().stream()
              .filter(a -> !a.movable())
              .map(InterfaceAddress::address)
              .filter(addresses::contains)
              .collect(Collectors.toCollection(HashSet::new));
      var routes = new VrfRouteLookup(netlink);
      List<InetAddress> probed =
          addresses.stream().filter(a -> solicit(netlink, routes, a)).toList();
      if (!probed.isEmpty()) {
        // Wait for the full timeout, because only silence shows that an address is free.
        long end = System.nanoTime() + RESPONSE_TIMEOUT.toNanos();
        while (end - System.nanoTime() > 0) {
          LockSupport.parkNanos(end - System.nanoTime());
        }
        used.addAll(responders(probed, netlink.neighbours(), gateways));
      }
      return used;
    }
  }

  /**
   * Returns the probed addresses that have an entry in the neighbor table. Entries with a gateway's
   * MAC address are ignored, because with proxy ARP a gateway responds for every address.
   */
  static List<InetAddress> responders(
      List<InetAddress> probed, List<Neighbour> table, Set<InetAddress> gateways) {
    List<Neighbour> known =
        table.stream().filter(n -> n.usable() && n.state() != Neighbour.NOARP).toList();
    var proxies =
        known.stream().filter(n -> gateways.contains(n.address())).map(Neighbour::mac).toList();
    return known.stream()
        .filter(n -> !proxies.contains(n.mac()))
        .map(Neighbour::address)
        .filter(probed::contains)
        .toList();
  }

  /**
   * Has the kernel probe an address. Returns false if the address is not on a directly attached
   * network.
   */
  private static boolean solicit(
      RtnetlinkClient netlink, VrfRouteLookup routes, InetAddress address) {
    try {
      Route route = routes.to(address).orElse(null);
      if (route == null || !route.forwards() || route.gateway() != null) {
        return false;
      }
      netlink.probeNeighbour(route.outInterface(), address);
      return true;
    } catch (SyscallException e) {
      if (e.is(Errno.ENOBUFS) || e.is(Errno.ENOMEM)) {
        // Nobody was asked, for example because the neighbor table is full. The caller retries.
        throw e;
      }
      return false; // The lookup fails for a blackhole route, which announced pools often have.
    }
  }
}

package dev.sluice.announce;

import dev.sluice.config.model.address.Announce;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkNetlink;
import dev.sluice.linux.netlink.RtnetlinkBatch;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Programs announced VIPs into the kernel through netlink. Each {@link RouteClass} has its own
 * network device, and a VIP is assigned to the device of its class. The addresses have a lifetime
 * (a lease), so the kernel removes what a dead daemon has announced.
 *
 * <p>The class is stateless: start, change, renewal and repair are all the same comparison with the
 * kernel. {@link RouteAnnouncer} calls it. Every method may throw {@link SyscallException}.
 */
final class LeasedAddresses {
  /** The addresses carry no marker, because VRRP treats addresses with its marker as leftovers. */
  private static final int UNMARKED = 0;

  /**
   * Limits the netlink batches of one call. Remaining work waits for the next renewal, a second
   * later.
   */
  private static final int MAX_ROUNDS = 10;

  private static final long ROUND_NANOS = 1_000_000;

  private LeasedAddresses() {}

  /**
   * Returns the addresses on the class devices. An address on two devices gets the better class.
   */
  static Map<InetAddress, RouteClass> readFromKernel() {
    try (var netlink = RtnetlinkClient.open()) {
      Map<InetAddress, RouteClass> found = new HashMap<>();
      List<InterfaceAddress> all = netlink.addresses();
      for (RouteClass routeClass : RouteClass.values()) {
        int index = netlink.link(routeClass.device()).map(Link::index).orElse(0);
        all.stream()
            .filter(a -> a.ifindex() == index)
            .forEach(a -> found.putIfAbsent(a.address(), routeClass));
      }
      return found;
    }
  }

  /**
   * The result of {@link LeasedAddresses#reconcile}.
   *
   * @param routed the addresses that already had a route before the call
   * @param refusals the addresses that the kernel refused, with its reason
   */
  record ReconcileResult(Set<InetAddress> routed, Map<InetAddress, String> refusals) {}

  /** Makes the devices hold these addresses and no others. */
  static ReconcileResult reconcile(
      Map<InetAddress, RouteClass> wanted, Announce settings, RemovedAddressMonitor removed) {
    try (var netlink = RtnetlinkClient.open()) {
      Map<RouteClass, Integer> devices = new EnumMap<>(RouteClass.class);
      Set<Integer> down = new HashSet<>();
      for (RouteClass routeClass : RouteClass.values()) {
        Link link = netlink.link(routeClass.device()).orElseGet(() -> create(routeClass.device()));
        devices.put(routeClass, link.index());
        if (!link.up()) {
          down.add(link.index());
          netlink.setUp(link.index(), true);
        }
      }
      hideFromArp();
      Map<InetAddress, List<InterfaceAddress>> assigned = readAssigned(netlink, devices);
      Set<InetAddress> routed = new HashSet<>();
      assigned.values().stream()
          .flatMap(List::stream)
          .filter(a -> !down.contains(a.ifindex()))
          .forEach(a -> routed.add(a.address()));
      Set<InetAddress> addAgain = Set.of();
      if (settings.routingDaemon() == Announce.RoutingDaemon.FRR) {
        addAgain = removed.poll(wanted.keySet(), devices.values());
      } else {
        removed.close();
      }
      Map<InetAddress, String> refusals = new HashMap<>();
      for (int round = 1;
          !sendChanges(netlink, devices, assigned, wanted, addAgain, settings, refusals)
              && round < MAX_ROUNDS;
          round++) {
        LockSupport.parkNanos((round - 1) * ROUND_NANOS);
        assigned = readAssigned(netlink, devices);
      }
      removed.onRestored();
      return new ReconcileResult(routed, refusals);
    }
  }

  private static Map<InetAddress, List<InterfaceAddress>> readAssigned(
      RtnetlinkClient netlink, Map<RouteClass, Integer> devices) {
    Map<InetAddress, List<InterfaceAddress>> assigned = new HashMap<>();
    for (InterfaceAddress a : netlink.addresses()) {
      if (devices.containsValue(a.ifindex()) && !a.address().isLinkLocalAddress()) {
        assigned.computeIfAbsent(a.address(), _ -> new ArrayList<>()).add(a);
      }
    }
    return assigned;
  }

  /**
   * Sends one batch of changes. Returns false if a moved address is still on its old device, so
   * that another batch is needed.
   */
  private static boolean sendChanges(
      RtnetlinkClient netlink,
      Map<RouteClass, Integer> devices,
      Map<InetAddress, List<InterfaceAddress>> assigned,
      Map<InetAddress, RouteClass> wanted,
      Set<InetAddress> addAgain,
      Announce settings,
      Map<InetAddress, String> refusals) {
    RtnetlinkBatch batch = netlink.batch();
    Map<Integer, InetAddress> added = new HashMap<>();
    boolean complete = true;
    for (Map.Entry<InetAddress, RouteClass> entry : wanted.entrySet()) {
      InterfaceAddress next =
          leased(devices.getOrDefault(entry.getValue(), 0), entry.getKey(), settings);
      List<InterfaceAddress> existing = assigned.getOrDefault(entry.getKey(), List.of());
      boolean again = addAgain.contains(entry.getKey());
      List<InterfaceAddress> stale =
          existing.stream().filter(a -> again || !a.sameAddressAndInterface(next)).toList();
      // When an address moves, FRR needs the removal and the addition together: it would keep the
      // old device of an address that was on two. BIRD must learn of the new device before the
      // removal.
      if (settings.routingDaemon() == Announce.RoutingDaemon.FRR
          || refusals.containsKey(entry.getKey())
          || existing.stream().anyMatch(a -> a.sameAddressAndInterface(next) && a.usable())) {
        stale.forEach(batch::delete);
      } else {
        complete &= stale.isEmpty();
      }
      if (again
          || existing.stream()
              .noneMatch(a -> a.sameAddressAndInterface(next) && isFresh(a, next))) {
        added.put(batch.size(), entry.getKey());
        RtnetlinkBatch _ = batch.replace(next);
        if (next.address() instanceof Inet6Address) {
          // Sent twice, because the kernel reports a new IPv6 address late (addrconf_dad_work), but
          // a changed one at once.
          RtnetlinkBatch _ = batch.replace(next);
        }
      }
    }
    assigned.keySet().removeAll(wanted.keySet());
    assigned.values().forEach(unwanted -> unwanted.forEach(batch::delete));
    refusals.putAll(refusals(batch.send(), added));
    return complete;
  }

  private static Map<InetAddress, String> refusals(
      List<RtnetlinkBatch.Outcome> outcomes, Map<Integer, InetAddress> added) {
    Map<InetAddress, String> refusals = new HashMap<>();
    added.forEach((index, address) -> {
      SyscallException failure = outcomes.get(index).failure();
      if (failure != null) {
        refusals.put(address, String.valueOf(failure.getMessage()));
      }
    });
    return refusals;
  }

  /**
   * Returns whether a lease needs no renewal yet. A lease is renewed when a fifth of it has
   * elapsed, which leaves the other four fifths for a restart of the daemon.
   */
  private static boolean isFresh(InterfaceAddress existing, InterfaceAddress next) {
    return existing.validSeconds() <= next.validSeconds()
        && existing.validSeconds() * 5 > next.validSeconds() * 4;
  }

  /**
   * Builds an address with its lease. An IPv6 address is marked as deprecated, so that the kernel
   * does not choose it as a source (RFC 6724 5, rule 3). Otherwise the response to a health check
   * might go to another director.
   */
  private static InterfaceAddress leased(int device, InetAddress address, Announce settings) {
    boolean ipv6 = address instanceof Inet6Address;
    return new InterfaceAddress(
            device,
            address,
            Addresses.width(address),
            null,
            null,
            InterfaceAddress.SCOPE_GLOBAL,
            ipv6 ? InterfaceAddress.NODAD : 0,
            UNMARKED)
        .withLifetime(ipv6 ? 0 : settings.vipLeaseSeconds(), settings.vipLeaseSeconds());
  }

  private static Link create(String name) {
    try (var links = LinkNetlink.open()) {
      return links.createDummyDevice(name);
    }
  }

  /**
   * Keeps the kernel from using the VIPs in ARP requests and replies, because several hosts have
   * them.
   */
  private static void hideFromArp() {
    setIfZero("net.ipv4.conf.all.arp_ignore", "1");
    setIfZero("net.ipv4.conf.all.arp_announce", "2");
  }

  private static void setIfZero(String name, String value) {
    if (Sysctl.read(name).equals(Optional.of("0"))) {
      try {
        TemporarySysctls.set(name, value);
      } catch (SyscallException _) {
        // The sysctl may be read-only, as in a container. Routers find the addresses by their
        // routes, and not by ARP.
      }
    }
  }

  /** Removes the devices, and the addresses with them. */
  static void remove() {
    try (var netlink = RtnetlinkClient.open();
        var links = LinkNetlink.open()) {
      List<Integer> devices = new ArrayList<>();
      for (RouteClass routeClass : RouteClass.values()) {
        netlink.link(routeClass.device()).ifPresent(link -> devices.add(link.index()));
      }
      // Remove the addresses first, because the removal of each device takes many milliseconds.
      RtnetlinkBatch batch = netlink.batch();
      netlink.addresses().stream()
          .filter(a -> devices.contains(a.ifindex()))
          .forEach(batch::delete);
      var _ = batch.send();
      devices.forEach(links::delete);
    }
  }
}

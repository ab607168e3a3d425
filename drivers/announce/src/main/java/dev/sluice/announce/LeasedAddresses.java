package dev.sluice.announce;

import dev.sluice.config.model.address.Announce;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkNetlink;
import dev.sluice.linux.netlink.RouteBatch;
import dev.sluice.linux.netlink.RouteNetlink;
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
 * The devices of the classes and their addresses, which have a lifetime: the kernel takes back what
 * a dead daemon announced. It remembers nothing, so start, change, renewal and repair are the same
 * comparison with the kernel. Every method throws {@link SyscallException}.
 */
final class LeasedAddresses {
  /** No mark: VRRP would take addresses with its own for leftovers. */
  private static final int UNMARKED = 0;

  /** After so many, what is left waits for the next second. */
  private static final int MOST_ROUNDS = 10;

  private static final long ROUND_NANOS = 1_000_000;

  private LeasedAddresses() {}

  /** What the devices hold; of an address on two of them the better class. */
  static Map<InetAddress, RouteClass> found() {
    try (var netlink = RouteNetlink.open()) {
      Map<InetAddress, RouteClass> found = new HashMap<>();
      List<InterfaceAddress> all = netlink.addresses();
      for (RouteClass of : RouteClass.values()) {
        int index = netlink.link(of.device()).map(Link::index).orElse(0);
        all.stream()
            .filter(a -> a.ifindex() == index)
            .forEach(a -> found.putIfAbsent(a.address(), of));
      }
      return found;
    }
  }

  /**
   * What a comparison with the kernel has found.
   *
   * @param routed the addresses that had a route before it
   * @param refusals those that the kernel refused, with its reason
   */
  record Settled(Set<InetAddress> routed, Map<InetAddress, String> refusals) {}

  /** Makes the devices hold these addresses and no others. */
  static Settled settle(
      Map<InetAddress, RouteClass> wanted, Announce settings, RemovedAddresses removed) {
    try (var netlink = RouteNetlink.open()) {
      Map<RouteClass, Integer> devices = new EnumMap<>(RouteClass.class);
      Set<Integer> down = new HashSet<>();
      for (RouteClass of : RouteClass.values()) {
        Link link = netlink.link(of.device()).orElseGet(() -> create(of.device()));
        devices.put(of, link.index());
        if (!link.up()) {
          down.add(link.index());
          netlink.setUp(link.index(), true);
        }
      }
      hideFromArp();
      Map<InetAddress, List<InterfaceAddress>> held = held(netlink, devices);
      Set<InetAddress> routed = new HashSet<>();
      held.values().stream()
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
          !round(netlink, devices, held, wanted, addAgain, settings, refusals)
              && round < MOST_ROUNDS;
          round++) {
        LockSupport.parkNanos((round - 1) * ROUND_NANOS);
        held = held(netlink, devices);
      }
      return new Settled(routed, refusals);
    }
  }

  private static Map<InetAddress, List<InterfaceAddress>> held(
      RouteNetlink netlink, Map<RouteClass, Integer> devices) {
    Map<InetAddress, List<InterfaceAddress>> held = new HashMap<>();
    for (InterfaceAddress a : netlink.addresses()) {
      if (devices.containsValue(a.ifindex()) && !a.address().isLinkLocalAddress()) {
        held.computeIfAbsent(a.address(), _ -> new ArrayList<>()).add(a);
      }
    }
    return held;
  }

  /** Sends the difference; false: an address is still on its old device, too. */
  private static boolean round(
      RouteNetlink netlink,
      Map<RouteClass, Integer> devices,
      Map<InetAddress, List<InterfaceAddress>> held,
      Map<InetAddress, RouteClass> wanted,
      Set<InetAddress> addAgain,
      Announce settings,
      Map<InetAddress, String> refusals) {
    RouteBatch batch = netlink.batch();
    Map<Integer, InetAddress> added = new HashMap<>();
    boolean whole = true;
    for (Map.Entry<InetAddress, RouteClass> one : wanted.entrySet()) {
      InterfaceAddress next =
          leased(devices.getOrDefault(one.getValue(), 0), one.getKey(), settings);
      List<InterfaceAddress> is = held.getOrDefault(one.getKey(), List.of());
      boolean again = addAgain.contains(one.getKey());
      List<InterfaceAddress> stale = is.stream().filter(a -> again || !a.samePlace(next)).toList();
      // FRR takes both changes as one, and would stay with the old device of an address that was
      // on two. BIRD must have heard of the new place first.
      if (settings.routingDaemon() == Announce.RoutingDaemon.FRR
          || refusals.containsKey(one.getKey())
          || is.stream().anyMatch(a -> a.samePlace(next) && a.usable())) {
        stale.forEach(batch::delete);
      } else {
        whole &= stale.isEmpty();
      }
      if (again || is.stream().noneMatch(a -> a.samePlace(next) && isFresh(a, next))) {
        added.put(batch.size(), one.getKey());
        RouteBatch _ = batch.replace(next);
        if (next.address() instanceof Inet6Address) {
          // The kernel tells of a new one later (addrconf_dad_work), of a changed one at once.
          RouteBatch _ = batch.replace(next);
        }
      }
    }
    held.keySet().removeAll(wanted.keySet());
    held.values().forEach(unwanted -> unwanted.forEach(batch::delete));
    refusals.putAll(refusals(batch.send(), added));
    return whole;
  }

  private static Map<InetAddress, String> refusals(
      List<RouteBatch.Outcome> outcomes, Map<Integer, InetAddress> added) {
    Map<InetAddress, String> refusals = new HashMap<>();
    added.forEach((place, address) -> {
      SyscallException failure = outcomes.get(place).failure();
      if (failure != null) {
        refusals.put(address, String.valueOf(failure.getMessage()));
      }
    });
    return refusals;
  }

  /** A lease is renewed when a fifth of it is gone: the rest is what a restart may take. */
  private static boolean isFresh(InterfaceAddress is, InterfaceAddress next) {
    return is.validSeconds() <= next.validSeconds()
        && is.validSeconds() * 5 > next.validSeconds() * 4;
  }

  /**
   * One of IPv6 is deprecated, so that the kernel does not choose it as a source (RFC 6724 5, rule
   * 3): the answer to a check might go to another director.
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
      return links.createHolder(name);
    }
  }

  /** Several machines have these addresses: none shall answer or ask by ARP in their name. */
  private static void hideFromArp() {
    atLeast("net.ipv4.conf.all.arp_ignore", "1");
    atLeast("net.ipv4.conf.all.arp_announce", "2");
  }

  private static void atLeast(String name, String value) {
    if (Sysctl.read(name).equals(Optional.of("0"))) {
      try {
        TemporarySysctls.borrow(name, value);
      } catch (SyscallException _) {
        // As in a container. Routers find the addresses by their routes, and not by ARP.
      }
    }
  }

  /** Removes the devices, and the addresses with them. */
  static void remove() {
    try (var netlink = RouteNetlink.open();
        var links = LinkNetlink.open()) {
      List<Integer> devices = new ArrayList<>();
      for (RouteClass of : RouteClass.values()) {
        netlink.link(of.device()).ifPresent(link -> devices.add(link.index()));
      }
      // First, because the removal of each device takes many milliseconds.
      RouteBatch batch = netlink.batch();
      netlink.addresses().stream()
          .filter(a -> devices.contains(a.ifindex()))
          .forEach(batch::delete);
      var _ = batch.send();
      devices.forEach(links::delete);
    }
  }
}

package dev.sluice.diagnose.host;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Predicts the next hop that this host would use for an address if it were MASTER of all its VRRP
 * instances. It combines the kernel's routes with the configured VIPs, their subnets and the
 * virtual routes. What a notify script would add is not predicted, so a backup that depends on that
 * has a host fault, and does not preempt.
 *
 * <p>The result is the same in every VRRP state. That matters because a host fault moves the VIPs:
 * a fault that only a master had would move them back and forth. Lookups are cached, and {@link
 * #haveChanged} rechecks a part of the cache on each tick. The class is not thread-safe; the daemon
 * uses it on the core thread.
 */
final class MasterRoutePredictor {
  private static final int RECHECKS_PER_TICK = 200;

  private final Set<InetAddress> addresses = new HashSet<>();
  private final Map<Net, String> subnets = new LinkedHashMap<>();
  private final List<Net> routes = new ArrayList<>();

  /** The IP versions with a virtual default route. */
  private final Set<Integer> defaults = new HashSet<>();

  private boolean hasRules;

  /** The next hop by address. The entry with the oldest lookup comes first. */
  private final LinkedHashMap<InetAddress, NextHop> cache = new LinkedHashMap<>();

  MasterRoutePredictor(Configuration configuration) {
    configuration.statics().addresses().forEach(a -> addresses.add(a.address()));
    configuration.floatingAddresses().forEach(a -> addresses.add(a.address()));
    if (configuration.announce() != null) {
      configuration.announce().addresses().forEach(a -> addresses.add(a.address()));
    }
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      instance.held().addresses().forEach(a -> add(a, instance));
      instance.held().excludedAddresses().forEach(a -> add(a, instance));
      hasRules |= !instance.held().rules().isEmpty();
      for (RouteSpec route : instance.held().routes()) {
        Prefix to = route.identity().destination();
        if (to == null || to.length() == 0) {
          defaults.add(route.identity().ipVersion());
        } else {
          routes.add(new Net(to.address(), to.length()));
        }
      }
    }
  }

  private void add(VirtualAddress vip, VrrpInstance instance) {
    addresses.add(vip.address());
    String device = vip.device() == null ? instance.interfaceName() : vip.device();
    if (device != null
        && vip.prefixLength() < Addresses.width(vip.address())
        && subnets.keySet().stream()
            .noneMatch(net -> net.bits() <= vip.prefixLength() && net.contains(vip.address()))) {
      subnets.put(new Net(vip.address(), vip.prefixLength()), device);
    }
  }

  /** Returns the cached next hop of an address, and looks it up if it is not cached. */
  NextHop cached(InetAddress address, HostNetworkState kernel) {
    return cache.computeIfAbsent(address, _ -> lookUp(address, kernel));
  }

  /**
   * Looks up the {@code urgent} addresses and the oldest cache entries again, and returns whether
   * one of their next hops has changed.
   */
  boolean haveChanged(Stream<InetAddress> urgent, HostNetworkState kernel) {
    boolean changed = false;
    for (InetAddress address :
        Stream.concat(
                urgent.limit(RECHECKS_PER_TICK), cache.keySet().stream().limit(RECHECKS_PER_TICK))
            .toList()) {
      NextHop hop = lookUp(address, kernel);
      NextHop before = cache.putLast(address, hop);
      changed |= before != null && !before.equals(hop);
    }
    return changed;
  }

  /** Empties the cache if it has more entries than this. */
  void clearCacheIfLargerThan(long entries) {
    if (cache.size() > entries) {
      cache.clear();
    }
  }

  NextHop lookUp(InetAddress address, HostNetworkState kernel) {
    if (address.isAnyLocalAddress()) {
      return new NextHop.Unknown(); // a placeholder for servers that are not known yet
    }
    NextHop present =
        addresses.contains(address) ? new NextHop.Local() : currentHop(address, kernel);
    if (present instanceof NextHop.Local) {
      return present;
    }
    if (routes.stream().anyMatch(net -> net.contains(address))) {
      return new NextHop.Unknown();
    }
    if (present instanceof NextHop.OnLink) {
      return present;
    }
    for (Map.Entry<Net, String> subnet : subnets.entrySet()) {
      if (subnet.getKey().contains(address)) {
        return kernel.links().stream()
                .anyMatch(link -> link.name().equals(subnet.getValue()) && resolves(link))
            ? new NextHop.OnLink(subnet.getValue())
            : new NextHop.Unknown();
      }
    }
    return hasRules || defaults.contains(address instanceof Inet6Address ? 6 : 4)
        ? new NextHop.Unknown()
        : present;
  }

  private NextHop currentHop(InetAddress address, HostNetworkState kernel) {
    Route route;
    try {
      route = kernel.routeTo(address).orElse(null);
    } catch (SyscallException _) {
      return new NextHop.Unknown(); // a blackhole or prohibit route, which is deliberate
    }
    if ((route == null || route.gateway() != null) && kernel.routesInVrf(address)) {
      return new NextHop.Unknown(); // the plane may use another table
    }
    if (route == null) {
      return new NextHop.NoRoute(address instanceof Inet6Address);
    }
    if (route.local()) {
      return new NextHop.Local();
    }
    InetAddress gateway = route.gateway();
    for (Link link : kernel.links()) {
      if (link.index() == route.outInterface() && resolves(link) && !addresses.contains(gateway)) {
        return gateway == null
            ? new NextHop.OnLink(link.name())
            : new NextHop.Gateway(link.name(), link.index(), gateway);
      }
    }
    return new NextHop.Unknown();
  }

  private static boolean resolves(Link link) {
    return link.arp() && !link.loopback();
  }
}

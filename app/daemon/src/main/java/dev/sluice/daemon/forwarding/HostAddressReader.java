package dev.sluice.daemon.forwarding;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the kernel which IP addresses belong to this host, so that the director knows which
 * VIPs are present.
 *
 * <p>The director requests a reading every second, and the core thread carries it out. Each reading
 * dumps the interface addresses and the local routes through netlink. The set of local addresses in
 * {@link HostAddresses} is recomputed only if these lists or the VIPs have changed.
 */
public final class HostAddressReader {
  /** The interface index of {@code lo}, which is the same in every network namespace. */
  private static final int LOOPBACK_IFINDEX = 1;

  /**
   * The maximum number of expected addresses whose routes are looked up, one by one, in a reading.
   */
  private static final int MAX_ROUTE_LOOKUPS = 64;

  /**
   * The kernel's addresses and local routes.
   *
   * @param interfaces the addresses on interfaces other than the loopback, each with the index of
   *     its interface
   * @param singleAddresses all interface addresses, and the single addresses that a local route
   *     adds
   * @param localNetworks the routes that make a whole network local
   * @param subnets the subnets of the addresses that VRRP has not added
   */
  record KernelLists(
      Map<InetAddress, Integer> interfaces,
      Set<InetAddress> singleAddresses,
      List<Route> localNetworks,
      Set<Net> subnets) {
    Set<InetAddress> owned() {
      return interfaces.keySet();
    }

    /**
     * Combines the two netlink dumps, and ignores the local route that the kernel itself creates
     * for each interface address.
     *
     * <p>The dumps are taken at different moments, so a VIP that is added between them appears with
     * its route but without its address. An address that is local, but is not in {@code owned},
     * normally means that this host has the VIP only as a real server, as on its loopback. The
     * director would then deactivate the VIP's services just when the VIP has arrived.
     */
    static KernelLists of(List<InterfaceAddress> addresses, List<Route> localRoutes) {
      var lists =
          new KernelLists(
              new HashMap<>(), new HashSet<>(), new ArrayList<>(), new LinkedHashSet<>());
      for (InterfaceAddress a : addresses) {
        lists.singleAddresses.add(a.address());
        if (a.ifindex() != LOOPBACK_IFINDEX) {
          lists.interfaces.putIfAbsent(a.address(), a.ifindex());
        }
        if (!a.movable() && a.prefixLength() < Addresses.width(a.address())) {
          lists.subnets.add(Net.around(a.address(), a.prefixLength()));
        }
      }
      for (Route route : localRoutes) {
        InetAddress destination = route.destination();
        if (destination == null || route.prefixLength() < destination.getAddress().length * 8) {
          lists.localNetworks.add(route);
        } else if (route.protocol() != Route.BY_KERNEL) {
          lists.singleAddresses.add(destination);
        }
      }
      return lists;
    }

    /** Returns all single addresses, plus those {@code vips} that are inside a local network. */
    Set<InetAddress> localAddresses(Collection<InetAddress> vips) {
      Set<InetAddress> local = new HashSet<>(singleAddresses);
      for (InetAddress address : vips) {
        if (!local.contains(address) && localNetworks.stream().anyMatch(n -> n.covers(address))) {
          local.add(address);
        }
      }
      return Set.copyOf(local);
    }
  }

  private KernelLists lastLists = new KernelLists(Map.of(), Set.of(), List.of(), Set.of());
  private Set<InetAddress> lastVips = Set.of();
  private Set<InetAddress> localAddresses = Set.of();

  /**
   * The netlink socket. It stays open between readings, because closing one interrupts every thread
   * of the JVM.
   */
  private @Nullable RtnetlinkClient socket;

  /**
   * Reads the host's addresses. This takes two netlink dumps, regardless of the number of
   * addresses.
   *
   * @param vips the addresses to test against the networks that are local as a whole
   * @param expected the addresses that may appear at any moment; the result lists those to which
   *     the host has no route
   * @throws dev.sluice.linux.SyscallException if the kernel does not respond
   */
  public HostAddresses read(Set<InetAddress> vips, Collection<InetAddress> expected) {
    RtnetlinkClient netlink = socket == null ? RtnetlinkClient.open() : socket;
    socket = netlink;
    try {
      KernelLists next = KernelLists.of(netlink.addresses(), netlink.localRoutes());
      if (!next.equals(lastLists) || !vips.equals(this.lastVips)) {
        localAddresses = next.localAddresses(vips);
        lastLists = next;
        this.lastVips = vips;
      }
      return new HostAddresses(
          next.owned(),
          localAddresses,
          findUnrouted(netlink, expected, localAddresses),
          next.interfaces,
          List.copyOf(next.subnets));
    } catch (RuntimeException e) {
      // Discard the socket, because the remainder of a dump may still be queued in it.
      socket = null;
      netlink.close();
      throw e;
    }
  }

  private static Set<InetAddress> findUnrouted(
      RtnetlinkClient netlink, Collection<InetAddress> expected, Set<InetAddress> local) {
    Set<InetAddress> unrouted = new HashSet<>();
    var routes = new VrfRouteLookup(netlink);
    expected.stream()
        .distinct()
        .filter(address -> !local.contains(address))
        .limit(MAX_ROUTE_LOOKUPS)
        .forEach(address -> {
          try {
            if (routes.to(address).isEmpty()) {
              unrouted.add(address);
            }
          } catch (SyscallException e) {
            // The lookup hit a route that rejects packets, so the address does have a route.
          }
        });
    return unrouted;
  }
}

package dev.sluice.daemon.forwarding;

import dev.sluice.director.plan.HostAddresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.VrfRoutes;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads {@link HostAddresses} from the kernel every second, and computes the result only when the
 * lists or the services have changed.
 */
public final class HostAddressReader {
  /** The index of lo in every namespace. */
  private static final int LOOPBACK = 1;

  /** Limit of addresses that are looked up one by one. */
  private static final int MOST_AWAITED = 64;

  /** The kernel's lists of single addresses, and of networks that are local as a whole. */
  record Lists(Set<InetAddress> held, Set<InetAddress> single, List<Route> networks) {
    /**
     * The two lists are of different moments. So the route that the kernel makes for an address
     * does not count: without its address it would look like a real server's VIP, and take the
     * services out of force just when the address has come.
     */
    static Lists of(List<InterfaceAddress> addresses, List<Route> localRoutes) {
      var lists = new Lists(new HashSet<>(), new HashSet<>(), new ArrayList<>());
      for (InterfaceAddress a : addresses) {
        lists.single.add(a.address());
        if (a.ifindex() != LOOPBACK) {
          lists.held.add(a.address());
        }
      }
      for (Route route : localRoutes) {
        InetAddress destination = route.destination();
        if (destination == null || route.prefixLength() < destination.getAddress().length * 8) {
          lists.networks.add(route);
        } else if (route.protocol() != Route.BY_KERNEL) {
          lists.single.add(destination);
        }
      }
      return lists;
    }

    /** All single addresses, and those of {@code asked} that are in such a network. */
    Set<InetAddress> local(Collection<InetAddress> asked) {
      Set<InetAddress> local = new HashSet<>(single);
      for (InetAddress address : asked) {
        if (!local.contains(address) && networks.stream().anyMatch(n -> n.covers(address))) {
          local.add(address);
        }
      }
      return Set.copyOf(local);
    }
  }

  private Lists lists = new Lists(Set.of(), Set.of(), List.of());
  private Set<InetAddress> asked = Set.of();
  private Set<InetAddress> local = Set.of();

  /** Stays open: closing one interrupts every thread of the JVM. */
  private @Nullable RouteNetlink socket;

  /**
   * Reads the addresses: two lists from the kernel, however many there are.
   *
   * @param asked the relevant addresses of networks that are local as a whole
   * @param awaited addresses that may appear at any moment
   * @throws dev.sluice.linux.SyscallException when the kernel does not answer
   */
  public HostAddresses now(Set<InetAddress> asked, Collection<InetAddress> awaited) {
    RouteNetlink netlink = socket == null ? RouteNetlink.open() : socket;
    socket = netlink;
    try {
      Lists next = Lists.of(netlink.addresses(), netlink.localRoutes());
      if (!next.equals(lists) || !asked.equals(this.asked)) {
        local = next.local(asked);
        lists = next;
        this.asked = asked;
      }
      return new HostAddresses(next.held, local, nowhere(netlink, awaited, local));
    } catch (RuntimeException e) {
      // The rest of a list may still wait in it.
      socket = null;
      netlink.close();
      throw e;
    }
  }

  private static Set<InetAddress> nowhere(
      RouteNetlink netlink, Collection<InetAddress> awaited, Set<InetAddress> local) {
    Set<InetAddress> nowhere = new HashSet<>();
    var routes = new VrfRoutes(netlink);
    awaited.stream()
        .distinct()
        .filter(address -> !local.contains(address))
        .limit(MOST_AWAITED)
        .forEach(address -> {
          try {
            if (routes.to(address).isEmpty()) {
              nowhere.add(address);
            }
          } catch (SyscallException e) {
            // A route that rejects packets is a route.
          }
        });
    return nowhere;
  }
}

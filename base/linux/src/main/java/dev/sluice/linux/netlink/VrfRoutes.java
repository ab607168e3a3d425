package dev.sluice.linux.netlink;

import dev.sluice.linux.SyscallException;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Looks up routes to hosts whose VRF is not known. For one task, as it reads the VRFs once. */
public final class VrfRoutes {
  private final RouteNetlink netlink;
  private @Nullable List<Link> vrfs;

  /** Asks through this socket, which stays the caller's. */
  public VrfRoutes(RouteNetlink netlink) {
    this.netlink = netlink;
  }

  /** The route of the default VRF, unless only another one reaches the host without a router. */
  public Optional<Route> to(InetAddress host) {
    Optional<Route> main = netlink.routeTo(host);
    return main.filter(route -> route.gateway() == null).or(() -> onLink(host)).or(() -> main);
  }

  private Optional<Route> onLink(InetAddress host) {
    if (vrfs == null) {
      vrfs = netlink.links().stream().filter(link -> link.vrfTable() != 0).toList();
    }
    return vrfs.stream().flatMap(vrf -> onLink(host, vrf).stream()).findFirst();
  }

  private Optional<Route> onLink(InetAddress host, Link vrf) {
    try {
      // Without a route, IPv4 may assume that the host is on the interface that was asked for.
      return netlink
          .routeTo(host, vrf.index())
          .filter(r -> r.local() || (r.gateway() == null && r.outInterface() != vrf.index()));
    } catch (SyscallException _) {
      return Optional.empty(); // a blackhole or prohibit route
    }
  }
}

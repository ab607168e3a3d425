package dev.sluice.linux.netlink;

import dev.sluice.linux.SyscallException;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the route to a host without knowing which VRF the host is in. It prefers the default
 * VRF, but uses another VRF if only that one has the host on a directly connected link. An instance
 * reads the list of VRFs only once, so create a new one for each task, on the thread that uses the
 * {@link RtnetlinkClient}.
 */
public final class VrfRouteLookup {
  private final RtnetlinkClient netlink;
  private @Nullable List<Link> vrfs;

  /**
   * Creates a lookup that uses this client. The caller remains responsible for closing the client.
   */
  public VrfRouteLookup(RtnetlinkClient netlink) {
    this.netlink = netlink;
  }

  /**
   * Returns the route in the default VRF, unless only another VRF reaches the host without a
   * gateway.
   */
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
      // If the VRF has no route, IPv4 may assume that the host is on the VRF device itself, so
      // ignore that result.
      return netlink
          .routeTo(host, vrf.index())
          .filter(r -> r.local() || (r.gateway() == null && r.outInterface() != vrf.index()));
    } catch (SyscallException _) {
      return Optional.empty(); // a blackhole or prohibit route
    }
  }
}

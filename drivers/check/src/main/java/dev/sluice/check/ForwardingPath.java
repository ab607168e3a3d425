package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.nftables.DestinationRewrite;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code through_vip}: sends a try the way of forwarded packets. It goes to the real server's MAC
 * address and carries the virtual one, so it passes only where the server has that address, hidden
 * from ARP, and its service listens on it. The loop's thread only.
 */
final class ForwardingPath implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ForwardingPath.class.getName());

  /** How long a way is assumed: routes change, and devices are replaced. */
  private static final long LOOK_AGAIN_NANOS = 10_000_000_000L;

  /** The ways to servers behind a device that is set up. */
  private final Map<Target, Way> ways = new HashMap<>();

  private @Nullable DestinationRewrite swap;
  private @Nullable RouteNetlink routes;
  private boolean unsupported;

  /** A server, and the interface or VRF that its check is bound to. */
  private record Target(InetAddress address, @Nullable String device) {}

  /**
   * How a server is reached, and until when that is assumed.
   *
   * @param local the server is this machine: nothing is forwarded on a wire
   */
  private record Way(boolean local, long untilNanos) {}

  /**
   * The mark that a socket to this server needs; 0: it connects like any other.
   *
   * @throws SyscallException when the kernel refuses, which says nothing about the server
   */
  int swap(Checker.Connection to) {
    InetAddress vip = to.through();
    if (vip == null || unsupported) {
      return 0;
    }
    try {
      DestinationRewrite by = swap;
      if (by == null) {
        by = DestinationRewrite.open();
        swap = by;
      }
      return local(by, new Target(to.address(), to.bindInterface())) ? 0 : by.to(vip);
    } catch (UnsupportedKernelException e) {
      unsupported = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "through_vip has no effect, servers are checked at their own addresses: {0}",
          e.getMessage());
      return 0;
    }
  }

  private boolean local(DestinationRewrite by, Target server) {
    long now = System.nanoTime();
    Way known = ways.get(server);
    if (known != null && now - known.untilNanos < 0) {
      return known.local;
    }
    RouteNetlink netlink = routes;
    if (netlink == null) {
      netlink = RouteNetlink.open();
      routes = netlink;
    }
    int bound = server.device == null ? 0 : netlink.link(server.device).map(Link::index).orElse(0);
    Route route = netlink.routeTo(server.address, bound).orElse(null);
    boolean local = route != null && route.local();
    if (route != null && route.forwards() && !by.knows(route.outInterface())) {
      Link device = netlink.link(route.outInterface()).orElse(null);
      if (device != null) {
        by.device(device.index(), device.name());
      }
    }
    ways.put(server, new Way(local, now + LOOK_AGAIN_NANOS));
    return local;
  }

  /** Forgets all ways; the next try looks again. */
  void forget() {
    ways.clear();
  }

  @Override
  public void close() {
    if (swap != null) {
      swap.close();
      swap = null;
    }
    if (routes != null) {
      routes.close();
      routes = null;
    }
  }
}

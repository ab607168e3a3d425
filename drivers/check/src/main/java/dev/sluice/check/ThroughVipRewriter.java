package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.nftables.HealthCheckVipRewriter;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Implements the option {@code through_vip}, which makes a check take the same path as forwarded
 * client packets. The check's packets go to the real server's MAC address, with the VIP as their
 * destination. The check therefore passes only if the server has the VIP, hidden from ARP, and its
 * service listens on it.
 *
 * <p>{@link TcpCheckAttempt} gets a socket mark from {@link #swap}, and {@link
 * HealthCheckVipRewriter} rewrites the packets that have this mark. Confined to the check thread.
 */
final class ThroughVipRewriter implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ThroughVipRewriter.class.getName());

  /**
   * How long a route lookup is cached. It expires because routes change and devices are replaced.
   */
  private static final long ROUTE_CACHE_NANOS = 10_000_000_000L;

  /**
   * The servers whose route has been looked up, and whose outgoing device has been set up for
   * rewriting.
   */
  private final Map<Target, CachedRoute> cachedRoutes = new HashMap<>();

  private @Nullable HealthCheckVipRewriter swap;
  private @Nullable RtnetlinkClient routes;
  private boolean unsupported;

  /** A server, and the interface or VRF that its check is bound to. */
  private record Target(InetAddress address, @Nullable String device) {}

  /**
   * The cached result of a route lookup, with its expiry.
   *
   * @param local whether the server is this host, so that no packet is forwarded on a wire
   */
  private record CachedRoute(boolean local, long untilNanos) {}

  /**
   * Sets up the rewriting for a check, and returns the mark that its socket needs. Returns 0 if the
   * check connects to the server's own address.
   *
   * @throws SyscallException if the kernel refuses, which says nothing about the server
   */
  int swap(Checker.Connection to) {
    InetAddress vip = to.through();
    if (vip == null || unsupported) {
      return 0;
    }
    try {
      HealthCheckVipRewriter rewrite = swap;
      if (rewrite == null) {
        rewrite = HealthCheckVipRewriter.open();
        swap = rewrite;
      }
      return local(rewrite, new Target(to.address(), to.bindInterface()))
          ? 0
          : rewrite.registerVip(vip);
    } catch (UnsupportedKernelException e) {
      unsupported = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "through_vip has no effect, servers are checked at their own addresses: {0}",
          e.getMessage());
      return 0;
    }
  }

  /**
   * Returns whether the server is this host. Otherwise, makes sure that packets are rewritten on
   * the device that leads to the server.
   */
  private boolean local(HealthCheckVipRewriter rewrite, Target server) {
    long now = System.nanoTime();
    CachedRoute known = cachedRoutes.get(server);
    if (known != null && now - known.untilNanos < 0) {
      return known.local;
    }
    RtnetlinkClient netlink = routes;
    if (netlink == null) {
      netlink = RtnetlinkClient.open();
      routes = netlink;
    }
    int bound = server.device == null ? 0 : netlink.link(server.device).map(Link::index).orElse(0);
    Route route = netlink.routeTo(server.address, bound).orElse(null);
    boolean local = route != null && route.local();
    if (route != null && route.forwards() && !rewrite.hasDevice(route.outInterface())) {
      Link device = netlink.link(route.outInterface()).orElse(null);
      if (device != null) {
        rewrite.addDevice(device.index(), device.name());
      }
    }
    cachedRoutes.put(server, new CachedRoute(local, now + ROUTE_CACHE_NANOS));
    return local;
  }

  /** Clears the cache, so that the next attempt looks up its route again. */
  void clearCache() {
    cachedRoutes.clear();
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

package dev.sluice.plane.xdp;

import dev.sluice.linux.netlink.XfrmPolicyReader;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.route.DefaultRoutePublisher;
import dev.sluice.plane.xdp.route.NextHopResolver;
import dev.sluice.plane.xdp.route.UsedNextHopTracker;
import dev.sluice.plane.xdp.service.ServiceMapWriter;
import java.net.InetAddress;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Keeps the plane's view of the host's routes, neighbors and IPsec policies current. */
final class HostNetworkFollower implements AutoCloseable {
  private final NextHopResolver nextHops;
  private final UsedNextHopTracker usedHops;
  private final DefaultRoutePublisher defaultRoutes;

  /**
   * The kernel's IPsec policies. Null if the kernel does not support them, or if the plane is not
   * attached.
   */
  private @Nullable XfrmPolicyReader ipsecPolicies;

  /**
   * Starts to follow the network.
   *
   * @param opened receives the actions that close the parts, in case the plane cannot be created
   */
  HostNetworkFollower(
      PlaneMaps maps, PlaneClock clock, Consumer<InetAddress> hopListener, Deque<Runnable> opened) {
    nextHops = NextHopResolver.open(hopListener);
    opened.push(nextHops::close);
    usedHops = new UsedNextHopTracker(maps.map(Layout.USED_HOPS_MAP).mmap());
    defaultRoutes =
        new DefaultRoutePublisher(
            maps.map(Layout.DEFAULT_ROUTES_MAP).mmap(), maps.config, clock::now);
    opened.push(defaultRoutes::close);
    nextHops.onRoutingChanged(defaultRoutes::invalidate);
  }

  /** Starts to follow the IPsec policies, too. Returns null if the kernel does not support them. */
  @Nullable XfrmPolicyReader openIpsecPolicies(Deque<Runnable> opened) {
    ipsecPolicies = XfrmPolicyReader.open();
    if (ipsecPolicies != null) {
      opened.push(ipsecPolicies::close);
    }
    return ipsecPolicies;
  }

  NextHopResolver nextHops() {
    return nextHops;
  }

  /** Returns the file descriptors that become readable when {@link #refresh} has work to do. */
  List<Integer> fds() {
    return ipsecPolicies == null
        ? List.of(nextHops.fd())
        : List.of(nextHops.fd(), ipsecPolicies.fd());
  }

  void tick(ServiceMapWriter tables) {
    nextHops.tick();
    nextHops.probeStaleNeighbors(usedHops);
    tables.directors().tick();
    defaultRoutes.tick();
  }

  /** Processes the notifications, and returns whether more than a neighbor has changed. */
  boolean refresh(ServiceMapWriter tables) {
    nextHops.refresh();
    boolean ipsecChanged = refreshIpsecPolicies(tables);
    return nextHops.topologyChanged() || ipsecChanged;
  }

  /** Reads changes of the kernel's IPsec policies, and returns whether there were any. */
  static boolean refreshIpsecPolicies(ServiceMapWriter tables) {
    return followIpsecPolicies(tables, tables.ipsec().refresh());
  }

  /** Writes the servers again if the policies have changed, and returns whether they have. */
  static boolean followIpsecPolicies(ServiceMapWriter tables, boolean changed) {
    if (changed) {
      tables.onIpsecPoliciesChanged();
    }
    return changed;
  }

  @Override
  public void close() {
    defaultRoutes.close();
    nextHops.close();
    if (ipsecPolicies != null) {
      ipsecPolicies.close();
    }
  }
}

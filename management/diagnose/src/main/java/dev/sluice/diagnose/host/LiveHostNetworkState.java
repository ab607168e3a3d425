package dev.sluice.diagnose.host;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.PolicyRoutingRule;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the network state of the calling thread's network namespace through netlink and {@code
 * /proc/sys}. Interfaces and addresses are cached until {@link #refresh}. The class is not
 * thread-safe: {@link HostFaultWatch} keeps an instance for the core thread, and other callers,
 * such as {@code sluice doctor}, create their own.
 */
public final class LiveHostNetworkState implements HostNetworkState, AutoCloseable {
  /** The tables default, main and local are 253 to 255. */
  private static final Set<Integer> BUILT_IN_TABLES = Set.of(253, 254, 255);

  private @Nullable RtnetlinkClient socket;
  private @Nullable List<Link> links;
  private @Nullable List<InterfaceAddress> addresses;

  /** Opens its socket with the first query that needs one. */
  public LiveHostNetworkState() {}

  @Override
  public List<Link> links() {
    if (links == null) {
      links = netlink().links();
    }
    return links;
  }

  @Override
  public List<InterfaceAddress> addresses() {
    if (addresses == null) {
      addresses = netlink().addresses();
    }
    return addresses;
  }

  @Override
  public Optional<String> sysctl(String name) {
    return Sysctl.read(name);
  }

  @Override
  public Optional<Route> routeTo(InetAddress address) {
    return netlink().routeTo(address);
  }

  @Override
  public Optional<Route> routeInAnyVrf(InetAddress address) {
    try {
      return links().stream().anyMatch(link -> link.vrfTable() != 0)
          ? new VrfRouteLookup(netlink()).to(address)
          : routeTo(address);
    } catch (SyscallException _) {
      return Optional.empty(); // a blackhole or prohibit route
    }
  }

  @Override
  public Set<Integer> devicesTo(InetAddress address) {
    return netlink().devicesTo(address);
  }

  @Override
  public boolean routesInVrf(InetAddress address) {
    return links().stream().anyMatch(link -> link.vrfTable() != 0 && routesIn(link, address));
  }

  private boolean routesIn(Link vrf, InetAddress address) {
    try {
      // A lookup that fails in the VRF's table goes on in the main one.
      int out = netlink().routeTo(address, vrf.index()).map(Route::outInterface).orElse(0);
      return links().stream().anyMatch(l -> l.index() == out && l.masterIndex() == vrf.index());
    } catch (SyscallException _) {
      return false; // a blackhole or prohibit route
    }
  }

  @Override
  public boolean hasPolicyRouting() {
    return netlink().rules().stream()
        .anyMatch(rule ->
            rule.action() instanceof PolicyRoutingRule.Action.Table(int table)
                && !BUILT_IN_TABLES.contains(table));
  }

  @Override
  public boolean routesByMark() {
    return netlink().rules().stream().anyMatch(rule -> rule.mark() != null || rule.mask() != null);
  }

  @Override
  public boolean isUnresolved(int ifindex, InetAddress neighbour) {
    int state = state(ifindex, neighbour);
    // A backup sends no traffic that would resolve the neighbor, so probe it. Do that only in these
    // states, because a probe would make a static entry dynamic.
    if (state == 0 || state == Neighbour.STALE || state == Neighbour.FAILED) {
      netlink().probeNeighbour(ifindex, neighbour);
      state = state(ifindex, neighbour);
    }
    return state == Neighbour.INCOMPLETE || state == Neighbour.FAILED;
  }

  private RtnetlinkClient netlink() {
    if (socket == null) {
      socket = RtnetlinkClient.open();
    }
    return socket;
  }

  private int state(int ifindex, InetAddress neighbour) {
    return netlink().neighbour(ifindex, neighbour).map(Neighbour::state).orElse(0);
  }

  @Override
  public void refresh() {
    links = null;
    addresses = null;
  }

  @Override
  public void close() {
    if (socket != null) {
      socket.close();
    }
  }
}

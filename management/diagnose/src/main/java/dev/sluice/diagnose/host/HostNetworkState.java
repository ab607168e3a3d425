package dev.sluice.diagnose.host;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Gives access to a host's network state: interfaces, addresses, sysctls, routes and neighbors. The
 * daemon and {@code sluice doctor} query it to find host faults; {@link LiveHostNetworkState} is
 * the real implementation.
 *
 * <p>Each query may throw a {@link SyscallException}. The default methods describe a host with a
 * single routing table.
 */
public interface HostNetworkState {
  /** All interfaces. */
  List<Link> links();

  /** The addresses of all interfaces. */
  List<InterfaceAddress> addresses();

  /** Returns the value of a sysctl, or empty if this kernel has no sysctl of that name. */
  Optional<String> sysctl(String name);

  /** Returns the route to an address in the default VRF. */
  Optional<Route> routeTo(InetAddress address);

  /**
   * Returns the route of the default VRF, unless only another VRF reaches the address without a
   * router. Never throws.
   */
  default Optional<Route> routeInAnyVrf(InetAddress address) {
    return routeTo(address);
  }

  /** Returns whether the routing table of any VRF has a route to this address. */
  default boolean routesInVrf(InetAddress address) {
    return false;
  }

  /** Returns the interface indexes of all next hops of the multipath route to this address. */
  default Set<Integer> devicesTo(InetAddress address) {
    return Set.of();
  }

  /**
   * Returns whether a policy routing rule may send replies by another route than {@link #routeTo}
   * shows.
   */
  default boolean hasPolicyRouting() {
    return false;
  }

  /** Returns whether a policy routing rule selects packets by their firewall mark. */
  default boolean routesByMark() {
    return false;
  }

  /**
   * Returns whether a neighbor has not yet answered the ARP request or solicitation for its MAC
   * address.
   */
  default boolean isUnresolved(int ifindex, InetAddress neighbour) {
    return false;
  }

  /** Drops cached answers. */
  default void refresh() {}

  /** Returns the name of an interface, or "?" if the interface no longer exists. */
  default String nameOf(int ifindex) {
    return links().stream().filter(l -> l.index() == ifindex).map(Link::name).findAny().orElse("?");
  }

  /**
   * Returns the effective value of an interface's rp_filter or arp_ignore. The kernel uses the
   * greater of the interface's value and the value of "all".
   */
  default int effectiveIpv4Setting(String setting, String device) {
    return Math.max(ipv4Setting("all", setting), ipv4Setting(device, setting));
  }

  private int ipv4Setting(String device, String setting) {
    return sysctl(Sysctl.dotted("ipv4", device, setting)).map(Integer::parseInt).orElse(0);
  }
}

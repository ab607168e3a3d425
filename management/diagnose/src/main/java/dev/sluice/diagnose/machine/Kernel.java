package dev.sluice.diagnose.machine;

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
 * A machine's network settings, as the daemon and {@code doctor} read them. Each query may throw a
 * {@link SyscallException}. The defaults are those of a machine with one routing table.
 */
public interface Kernel {
  /** All interfaces. */
  List<Link> links();

  /** The addresses of all interfaces. */
  List<InterfaceAddress> addresses();

  /** The value of a setting; empty: this kernel has none of that name. */
  Optional<String> sysctl(String name);

  /** The route of the default VRF. */
  Optional<Route> routeTo(InetAddress address);

  /** The same, unless only another VRF reaches the address without a router. Never throws. */
  default Optional<Route> routeInAnyVrf(InetAddress address) {
    return routeTo(address);
  }

  /** Whether the table of a VRF has a route to this address. */
  default boolean routesInVrf(InetAddress address) {
    return false;
  }

  /** The interfaces of all next hops of a multipath route. */
  default Set<Integer> devicesTo(InetAddress address) {
    return Set.of();
  }

  /** Whether a rule may send replies by another route than {@link #routeTo} shows. */
  default boolean hasPolicyRouting() {
    return false;
  }

  /** Whether a neighbor has been asked for its MAC address, and has not answered so far. */
  default boolean isUnresolved(int ifindex, InetAddress neighbour) {
    return false;
  }

  /** Drops cached answers. */
  default void refresh() {}

  /** The name of an interface; "?" if it has gone. */
  default String nameOf(int ifindex) {
    return links().stream().filter(l -> l.index() == ifindex).map(Link::name).findAny().orElse("?");
  }

  /** An interface's rp_filter or arp_ignore: the greater of its own value and that of "all". */
  default int effective(String setting, String device) {
    return Math.max(ipv4Setting("all", setting), ipv4Setting(device, setting));
  }

  private int ipv4Setting(String device, String setting) {
    return sysctl(Sysctl.dotted("ipv4", device, setting)).map(Integer::parseInt).orElse(0);
  }
}

package dev.sluice.diagnose.host;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A machine that forwards, with clients on eth0 (192.0.2.0/24) and servers on eth1 (10.0.0.0/24).
 */
final class FakeKernel implements HostNetworkState {
  final List<Link> links =
      new ArrayList<>(List.of(Link.of(2).name("eth0").build(), Link.of(3).name("eth1").build()));
  final Set<String> off = new HashSet<>();
  final Set<String> silent = new HashSet<>();
  boolean policyRouting;
  int lookups;

  /** The number of the next reads of a sysctl that fail. */
  int failingReads;

  private final List<Route> routes = new ArrayList<>();

  FakeKernel() {
    route("192.0.2.0", 24, null, 2);
    route("10.0.0.0", 24, null, 3);
    route("2001:db8:1::", 64, null, 3);
  }

  /** Adds or replaces a route; interface 1 makes it local. */
  void route(String network, int bits, @Nullable String gateway, int ifindex) {
    routes.addFirst(
        new Route(
            254,
            InetAddress.ofLiteral(network),
            bits,
            gateway == null ? null : InetAddress.ofLiteral(gateway),
            ifindex,
            null,
            ifindex == 1 ? Route.LOCAL : Route.UNICAST,
            0,
            0,
            network.contains(":"),
            0,
            0));
    routes.sort((a, b) -> Integer.compare(b.prefixLength(), a.prefixLength()));
  }

  void stopForwarding(String family) {
    off.add(family.equals("ipv4") ? "net.ipv4.ip_forward" : "net.ipv6.conf.all.forwarding");
    links.forEach(link -> off.add("net." + family + ".conf." + link.name() + ".forwarding"));
  }

  @Override
  public List<Link> links() {
    return links;
  }

  @Override
  public Optional<String> sysctl(String name) {
    if (failingReads > 0) {
      failingReads--;
      throw new SyscallException("read", Errno.ENOMEM, "read " + name);
    }
    return Optional.of(off.contains(name) || name.endsWith("force_forwarding") ? "0" : "1");
  }

  @Override
  public Optional<Route> routeTo(InetAddress address) {
    lookups++;
    return routes.stream().filter(route -> route.covers(address)).findFirst();
  }

  @Override
  public boolean hasPolicyRouting() {
    return policyRouting;
  }

  @Override
  public boolean isUnresolved(int ifindex, InetAddress neighbour) {
    return silent.contains(Addresses.text(neighbour));
  }

  @Override
  public List<InterfaceAddress> addresses() {
    return List.of();
  }
}

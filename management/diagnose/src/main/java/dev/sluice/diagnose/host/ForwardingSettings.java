package dev.sluice.diagnose.host;

import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.Link;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The interfaces on which IP forwarding is off, for one IP version. {@link HostFaultRules} uses it
 * to find NAT services whose replies would be dropped.
 *
 * <p>The kernel and bpf_fib_lookup use the setting of the interface on which a reply arrives; the
 * global sysctl only overwrites the settings of all interfaces. The exception is the kernel's
 * ip6_forward, which IPVS relies on: it uses the global sysctl.
 *
 * @param global the name of the global sysctl
 * @param closed the sysctl to turn on, by the name of each interface that does not forward
 * @param everywhere whether forwarding is off on all interfaces
 */
record ForwardingSettings(String global, Map<String, String> closed, boolean everywhere) {
  private static final Optional<String> OFF = Optional.of("0");

  /**
   * Reads the forwarding sysctls of all interfaces.
   *
   * @param byKernel true if the kernel forwards the replies, false if the eBPF data plane does
   */
  static ForwardingSettings read(HostNetworkState kernel, boolean ipv6, boolean byKernel) {
    String global = ipv6 ? ForwardingRemedy.IPV6 : ForwardingRemedy.IPV4;
    boolean globalOff = kernel.sysctl(global).equals(OFF);
    List<Link> open = new ArrayList<>();
    List<Link> others = new ArrayList<>();
    for (Link link : kernel.links()) {
      if (!link.loopback()) {
        boolean forwards =
            (ipv6 && byKernel)
                ? !globalOff || isOn(kernel, setting(true, link, "force_forwarding"))
                : kernel
                    .sysctl(setting(ipv6, link, "forwarding"))
                    .map(value -> !value.equals("0"))
                    .orElse(!globalOff);
        (forwards ? open : others).add(link);
      }
    }
    Map<String, String> closed = new LinkedHashMap<>();
    for (Link link : others) {
      if (open.stream()
          .noneMatch(other -> sharesPackets(link, other) || sharesPackets(other, link))) {
        closed.put(link.name(), globalOff ? global : setting(ipv6, link, "forwarding"));
      }
    }
    return new ForwardingSettings(global, closed, globalOff && open.isEmpty());
  }

  private static boolean isOn(HostNetworkState kernel, String setting) {
    return kernel.sysctl(setting).equals(Optional.of("1"));
  }

  /**
   * Returns whether two stacked interfaces carry the same packets. A reply may reach the data plane
   * on a virtual MAC interface, or on a member of a bond or bridge.
   */
  private static boolean sharesPackets(Link lower, Link upper) {
    boolean ownTraffic = "vlan".equals(upper.kind()) || "veth".equals(upper.kind());
    return lower.masterIndex() == upper.index()
        || (upper.lowerIndex() == lower.index() && !ownTraffic);
  }

  private static String setting(boolean ipv6, Link link, String name) {
    return Sysctl.dotted(ipv6 ? "ipv6" : "ipv4", link.name(), name);
  }

  boolean dropsAny() {
    return everywhere || !closed.isEmpty();
  }

  /**
   * Returns the sysctl that makes the kernel drop the replies of a server with this next hop, or
   * null if none is known to.
   */
  @Nullable String dropping(NextHop server) {
    return switch (server) {
      case NextHop.Local _ -> null;
      case NextHop.OnLink hop -> closed.get(hop.device());
      case NextHop.Gateway hop -> closed.get(hop.device());
      case NextHop.NoRoute _, NextHop.Unknown _ -> everywhere ? global : null;
    };
  }
}

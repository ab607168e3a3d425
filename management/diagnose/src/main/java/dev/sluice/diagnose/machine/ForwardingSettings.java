package dev.sluice.diagnose.machine;

import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.Link;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The interfaces whose packets of one IP version are not forwarded. The kernel and bpf_fib_lookup
 * go by the interface on which a reply arrives; the global setting only writes those of all
 * interfaces. The exception is ip6_forward, which IPVS relies on.
 *
 * @param global the name of the global setting
 * @param closed the setting to turn on, by the name of the interface
 * @param everywhere no interface forwards
 */
record ForwardingSettings(String global, Map<String, String> closed, boolean everywhere) {
  private static final Optional<String> OFF = Optional.of("0");

  /** With {@code byKernel}, the kernel forwards the replies, and not the eBPF plane. */
  static ForwardingSettings read(Kernel kernel, boolean ipv6, boolean byKernel) {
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

  private static boolean isOn(Kernel kernel, String setting) {
    return kernel.sysctl(setting).equals(Optional.of("1"));
  }

  /**
   * A reply may reach the plane on a virtual MAC's interface, or on a member of a bond or bridge.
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

  /** The setting that drops the replies of a server; null: none is known to. */
  @Nullable String dropping(NextHop server) {
    return switch (server) {
      case NextHop.Local _ -> null;
      case NextHop.OnLink hop -> closed.get(hop.device());
      case NextHop.Gateway hop -> closed.get(hop.device());
      case NextHop.NoRoute _, NextHop.Unknown _ -> everywhere ? global : null;
    };
  }
}

package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.PolicyRoutingRule;
import dev.sluice.linux.netlink.RouteRequest;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes signatures for routes and policy routing rules. A signature is a canonical text that is
 * the same for a configured route or rule and for its entry in a kernel dump, where the kernel has
 * filled in defaults. A route has one signature for each next hop, such as {@code route4 254
 * 10.1.0.0/16 - 0 0 via 10.0.0.1 dev eth0}. The fields before {@code via} are the family, table,
 * destination, source prefix, TOS and metric, and a dash stands for an absent value.
 *
 * <p>{@link RouteRecordFile} and {@link UntrackedRouteCheck} use signatures to find the daemon's
 * routes and rules in a dump. Signatures are stored in a file, so their format must not change.
 */
final class RouteSignatures {
  private static final String ANY = "-";
  private static final String VIA = " via ";
  private static final long DEFAULT_METRIC_V6 = 1024;

  private RouteSignatures() {}

  /** Returns the signatures of a configured route or rule, or an empty list for an address. */
  static List<String> of(KernelObject object) {
    return switch (object) {
      case KernelObject.Address _ -> List.of();
      case KernelObject.Route(RouteSpec spec) -> {
        String identity = identity(spec.identity());
        yield spec.nextHops().isEmpty()
            ? List.of(identity + hop(null, null))
            : spec.nextHops().stream().map(h -> identity + hop(h.gateway(), h.device())).toList();
      }
      case KernelObject.Rule(var spec) -> {
        try {
          yield List.of(of(KernelRequestBuilder.rule(spec)));
        } catch (IllegalArgumentException e) {
          yield List.of(); // an invalid rule cannot be in the kernel
        }
      }
    };
  }

  /**
   * Returns all signatures that a route from a kernel dump matches. There are several for each next
   * hop, because the configuration may omit the table or the device.
   *
   * @param devices the names of the devices, by interface index
   */
  static List<String> of(RouteRequest route, Map<Integer, String> devices) {
    List<String> signatures = new ArrayList<>();
    for (int table : new int[] {route.table(), KernelObject.TABLE_OF_DEVICE}) {
      String identity =
          identity(
              route.ipv6(),
              table,
              prefix(route.destination(), route.prefixLength()),
              prefix(route.from(), route.fromPrefixLength()),
              route.tos(),
              route.metric());
      if (route.hops().isEmpty()) {
        signatures.add(identity + hop(null, null));
      }
      for (RouteRequest.Hop hop : route.hops()) {
        signatures.add(identity + hop(hop.gateway(), devices.get(hop.ifindex())));
        signatures.add(identity + hop(hop.gateway(), null));
      }
    }
    return signatures;
  }

  static String of(PolicyRoutingRule rule) {
    String action =
        switch (rule.action()) {
          case PolicyRoutingRule.Action.Table(int number) -> "table " + number;
          case PolicyRoutingRule.Action.Goto(long preference) -> "goto " + preference;
          case PolicyRoutingRule.Action.Plain plain -> plain.name();
        };
    return String.join(
        " ",
        rule.ipv6() ? "rule6" : "rule4",
        Long.toString(rule.preference()),
        rule.not() ? "not" : ANY,
        prefix(rule.from(), rule.fromLength()),
        prefix(rule.to(), rule.toLength()),
        rule.mark() == null || rule.mark() == 0 ? ANY : rule.mark().toString(),
        rule.inInterface() == null ? ANY : rule.inInterface(),
        rule.outInterface() == null ? ANY : rule.outInterface(),
        Integer.toString(rule.tos()),
        Integer.toString(rule.ipProtocol()),
        range(rule.sourcePorts()),
        range(rule.destinationPorts()),
        action);
  }

  /**
   * Returns a signature without its next hop. Routes that agree in this part compete for the same
   * entry in the routing table.
   */
  static String withoutNextHop(String signature) {
    int via = signature.indexOf(VIA);
    return via < 0 ? signature : signature.substring(0, via);
  }

  /** Returns the routing protocol number with which an object is added. */
  static int protocol(KernelObject object) {
    return switch (object) {
      case KernelObject.Address _ -> KernelRequestBuilder.ADDRESS_MARK;
      case KernelObject.Route(var spec) -> spec.protocol();
      case KernelObject.Rule(var spec) -> spec.protocol();
    };
  }

  private static String identity(RouteSpec.Identity route) {
    return identity(
        route.ipVersion() == 6,
        route.table(),
        prefix(route.destination()),
        prefix(route.from()),
        route.tos(),
        route.metric() == null ? 0 : route.metric());
  }

  private static String identity(
      boolean ipv6, int table, String destination, String from, int tos, long metric) {
    return String.join(
        " ",
        ipv6 ? "route6" : "route4",
        Integer.toString(table),
        destination,
        from,
        Integer.toString(tos),
        Long.toString(ipv6 && metric == 0 ? DEFAULT_METRIC_V6 : metric));
  }

  private static String hop(@Nullable InetAddress gateway, @Nullable String device) {
    return VIA
        + (gateway == null || gateway.isAnyLocalAddress()
            ? ANY
            : Addresses.uncompressedText(gateway))
        + " dev "
        + (device == null ? ANY : device);
  }

  private static String prefix(@Nullable Prefix prefix) {
    return prefix == null ? ANY : prefix(prefix.address(), prefix.length());
  }

  private static String prefix(@Nullable InetAddress address, int length) {
    return address == null || length == 0
        ? ANY
        : Addresses.uncompressedText(SubnetRoute.subnet(address, length)) + "/" + length;
  }

  private static String range(PolicyRoutingRule.@Nullable Range range) {
    return range == null ? ANY : range.first() + "-" + range.last();
  }
}

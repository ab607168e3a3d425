package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.netlink.RouteRequest;
import dev.sluice.linux.netlink.RuleRequest;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Text by which a configured route or rule is recognised in a dump of the kernel, where defaults
 * are filled in. A route has one signature for each next hop. Signatures are stored, so their form
 * has to stay.
 */
final class PathSignatures {
  private static final String ANY = "-";
  private static final String VIA = " via ";
  private static final long DEFAULT_METRIC_V6 = 1024;

  private PathSignatures() {}

  /** Those of a configured route or rule; none for an address. */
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
          yield List.of(); // it cannot be in the kernel
        }
      }
    };
  }

  /**
   * All that a route of the kernel fits: the configuration may leave out its table or device.
   *
   * @param devices names by index
   */
  static List<String> of(RouteRequest route, Map<Integer, String> devices) {
    List<String> all = new ArrayList<>();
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
        all.add(identity + hop(null, null));
      }
      for (RouteRequest.Hop hop : route.hops()) {
        all.add(identity + hop(hop.gateway(), devices.get(hop.ifindex())));
        all.add(identity + hop(hop.gateway(), null));
      }
    }
    return all;
  }

  static String of(RuleRequest rule) {
    String action =
        switch (rule.action()) {
          case RuleRequest.Action.Table(int number) -> "table " + number;
          case RuleRequest.Action.Goto(long preference) -> "goto " + preference;
          case RuleRequest.Action.Plain plain -> plain.name();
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

  /** A signature without its next hop: routes that agree in this compete for one place. */
  static String withoutHop(String signature) {
    int via = signature.indexOf(VIA);
    return via < 0 ? signature : signature.substring(0, via);
  }

  /** The routing protocol number that a route or rule is added with. */
  static int protocol(KernelObject object) {
    return switch (object) {
      case KernelObject.Address _ -> KernelRequestBuilder.MARK;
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
        + (gateway == null || gateway.isAnyLocalAddress() ? ANY : Addresses.kept(gateway))
        + " dev "
        + (device == null ? ANY : device);
  }

  private static String prefix(@Nullable Prefix prefix) {
    return prefix == null ? ANY : prefix(prefix.address(), prefix.length());
  }

  private static String prefix(@Nullable InetAddress address, int length) {
    return address == null || length == 0
        ? ANY
        : Addresses.kept(SubnetRoute.subnet(address, length)) + "/" + length;
  }

  private static String range(RuleRequest.@Nullable Range range) {
    return range == null ? ANY : range.first() + "-" + range.last();
  }
}

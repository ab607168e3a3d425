package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.PolicyRoutingRule;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteEncapsulation;
import dev.sluice.linux.netlink.RouteRequest;
import dev.sluice.linux.netlink.RouteRequest.Metric;
import dev.sluice.linux.netlink.RtnetlinkBatch;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.objects.AddressLifetime;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Translates configured addresses, routes and rules into netlink requests. The configuration
 * follows the syntax of iproute2, so this class also parses option values such as times, realms and
 * port ranges.
 *
 * <p>The methods are static and do no I/O; {@link KernelRequestBatch} sends the results. An option
 * that cannot be expressed in a request causes an {@link IllegalArgumentException} whose message is
 * meant for the operator.
 */
public final class KernelRequestBuilder {
  /**
   * The protocol number (IFA_PROTO) that marks the addresses that sluice adds. It differs from
   * keepalived's mark, because keepalived may run on the same host.
   */
  public static final int ADDRESS_MARK = InterfaceAddress.PROTOCOL_SLUICE;

  /**
   * The metric of a low-priority address, which makes FRR prefer the same address on another
   * device. The route of an IPv6 address has this metric anyway, and an IPv4 host address has no
   * route.
   */
  private static final int LOW_PRIORITY_METRIC = 256;

  /**
   * This protocol and the metric below (IP6_RT_PRIO_ADDRCONF) are those of a subnet route that the
   * kernel creates.
   */
  private static final int RTPROT_KERNEL = 2;

  private static final int KERNEL_ROUTE_METRIC = 256;

  private static final Map<String, Integer> ROUTE_TYPES =
      Map.of(
          "unicast", Route.UNICAST,
          "local", Route.LOCAL,
          "broadcast", Route.BROADCAST,
          "anycast", Route.ANYCAST,
          "multicast", Route.MULTICAST,
          "blackhole", Route.BLACKHOLE,
          "unreachable", Route.UNREACHABLE,
          "prohibit", Route.PROHIBIT,
          "throw", Route.THROW);

  private static final Map<String, Integer> IP_PROTOCOLS =
      Map.of(
          "icmp",
          1,
          "tcp",
          6,
          "udp",
          17,
          "dccp",
          33,
          "gre",
          47,
          "esp",
          50,
          "ah",
          51,
          "ipv6-icmp",
          58,
          "icmpv6",
          58,
          "sctp",
          132);

  private KernelRequestBuilder() {}

  /**
   * Builds the request for an address. IPv6 addresses skip duplicate address detection and are
   * usable immediately, because the previous master has only just given them up (V-83).
   */
  static InterfaceAddress address(VirtualAddress vip, int ifindex, AddressLifetime lifetime) {
    boolean v6 = vip.address() instanceof Inet6Address;
    VirtualAddress.Flags options = vip.flags();
    int flags =
        options.noPrefixRoute() || SubnetRoute.replacesPrefixRoute(vip)
            ? InterfaceAddress.NOPREFIXROUTE
            : 0;
    if (v6) {
      flags |= InterfaceAddress.NODAD;
      flags |= options.home() ? InterfaceAddress.HOME : 0;
      flags |= options.manageTemporary() ? InterfaceAddress.MANAGE_TEMPORARY : 0;
    }
    flags |= options.autoJoin() ? InterfaceAddress.AUTO_JOIN : 0;
    return new InterfaceAddress(
        ifindex,
        vip.address(),
        kernelPrefixLength(vip),
        v6 ? null : vip.label(),
        v6 ? null : vip.broadcast(),
        vip.scope(),
        flags,
        ADDRESS_MARK,
        vip.peer().address(),
        lifetime.preferredSeconds(),
        lifetime.validSeconds(),
        options.lowPriority() ? LOW_PRIORITY_METRIC : 0);
  }

  /**
   * Returns the prefix length that the kernel reports for an address. If the address has a peer,
   * that is the peer's prefix length.
   */
  public static int kernelPrefixLength(VirtualAddress vip) {
    return vip.peer().address() == null ? vip.prefixLength() : vip.peer().prefixLength();
  }

  /** Builds the request for the route that the kernel creates for an IPv6 address's prefix. */
  static RouteRequest prefixRoute(
      InetAddress network, int length, int ifindex, InterfaceTable interfaces) {
    return RouteRequest.to(network, length)
        .type(Route.UNICAST)
        .table(interfaces.routingTable(ifindex))
        .protocol(RTPROT_KERNEL)
        .metric(KERNEL_ROUTE_METRIC)
        .hop(RouteRequest.Hop.of(null, ifindex))
        .build();
  }

  /** Builds the request for a route. The route's devices must exist. */
  static RouteRequest route(RouteSpec spec, InterfaceTable interfaces) {
    RouteSpec.Identity identity = spec.identity();
    boolean ipv6 = identity.ipVersion() == 6;
    Integer type = ROUTE_TYPES.get(spec.type());
    if (type == null) {
      throw new IllegalArgumentException("routes of type " + spec.type() + " are not known");
    }
    Prefix destination = identity.destination();
    RouteRequest.Builder route =
        destination == null
            ? RouteRequest.toDefault(ipv6)
            : RouteRequest.to(destination.address(), destination.length());
    route
        .type(type)
        .table(table(spec, interfaces))
        .protocol(spec.protocol())
        .scope(scope(spec, type, ipv6))
        .tos(identity.tos())
        .source(spec.source())
        .metric(identity.metric() == null ? 0 : identity.metric());
    if (identity.from() != null) {
      route.from(identity.from().address(), identity.from().length());
    }
    spec.metrics().forEach((keyword, value) -> applyRouteOption(route, keyword, value));
    for (RouteSpec.NextHop hop : spec.nextHops()) {
      // Skip the empty next hop that the configuration gives to routes such as blackholes.
      if (hop.gateway() != null || hop.device() != null) {
        route.hop(
            new RouteRequest.Hop(
                hop.gateway(),
                hop.device() == null ? 0 : ifindexOf(hop.device(), interfaces),
                hop.weight(),
                hop.onLink(),
                parseRealms(hop.realms()),
                hop.encapsulation().isEmpty()
                    ? null
                    : RouteEncapsulation.parse(hop.encapsulation())));
      }
    }
    return route.build();
  }

  private static int table(RouteSpec spec, InterfaceTable interfaces) {
    int table = spec.identity().table();
    return table == KernelObject.TABLE_OF_DEVICE
        ? interfaces.routingTable(ifindexOf(spec.nextHops().getFirst().device(), interfaces))
        : table;
  }

  /**
   * Returns the route's scope, with the defaults of ip-route(8): host scope for a local route, and
   * link scope for a route that needs no gateway.
   */
  private static int scope(RouteSpec spec, int type, boolean ipv6) {
    if (ipv6 || spec.scope() != 0) {
      return ipv6 ? 0 : spec.scope();
    }
    if (type == Route.LOCAL) {
      return InterfaceAddress.SCOPE_HOST;
    }
    boolean direct =
        type == Route.UNICAST && spec.nextHops().stream().allMatch(hop -> hop.gateway() == null);
    return direct || type == Route.BROADCAST || type == Route.ANYCAST
        ? InterfaceAddress.SCOPE_LINK
        : 0;
  }

  private static int ifindexOf(@Nullable String device, InterfaceTable interfaces) {
    Link link = device == null ? null : interfaces.byName(device).orElse(null);
    if (link == null) {
      throw new IllegalArgumentException(missingDeviceMessage(String.valueOf(device)));
    }
    return link.index();
  }

  /** Returns the error message for an object whose device does not exist. */
  static String missingDeviceMessage(String device) {
    return "interface " + device + " does not exist; it is added when the interface appears";
  }

  private static void applyRouteOption(RouteRequest.Builder route, String keyword, String text) {
    boolean lock = text.startsWith("lock ");
    String value = lock ? text.substring(5) : text;
    switch (keyword) {
      case "congctl" -> route.congestionControl(value, lock);
      case "expires" -> route.expiresSeconds(Long.parseLong(value));
      case "pref" ->
          route.preference(RouteRequest.Preference.valueOf(value.toUpperCase(Locale.ROOT)));
      case "ttl-propagate" -> route.ttlPropagate(value.equals("enabled"));
      case "features" -> route.set(Metric.FEATURES, value.equals("ecn") ? 1 : 0, lock);
      // The kernel stores rtt in eighths of a millisecond, and rttvar in quarters.
      case "rtt" -> route.set(Metric.RTT, parseTime(value, 8), lock);
      case "rttvar" -> route.set(Metric.RTTVAR, parseTime(value, 4), lock);
      case "rto_min" -> route.set(Metric.RTO_MIN, parseTime(value, 1), lock);
      default ->
          route.set(
              Metric.valueOf(keyword.toUpperCase(Locale.ROOT)), (int) Long.parseLong(value), lock);
    }
  }

  /**
   * Parses a time such as "100ms" or "2s" into the kernel's unit. A plain number is already in that
   * unit.
   */
  private static int parseTime(String text, int unitsPerMillisecond) {
    if (text.endsWith("ms")) {
      return Integer.parseInt(text.substring(0, text.length() - 2)) * unitsPerMillisecond;
    }
    if (text.endsWith("s")) {
      return Integer.parseInt(text.substring(0, text.length() - 1)) * 1000 * unitsPerMillisecond;
    }
    return (int) Long.parseLong(text);
  }

  /**
   * Parses "TO" or "FROM/TO" into the kernel's form, which has the source realm in the upper 16
   * bits. Returns 0 if no realm is configured.
   */
  private static int parseRealms(@Nullable String text) {
    if (text == null || text.isEmpty()) {
      return 0;
    }
    int slash = text.indexOf('/');
    return slash < 0
        ? parseNumber("realm", text)
        : parseNumber("realm", text.substring(0, slash)) << 16
            | parseNumber("realm", text.substring(slash + 1));
  }

  private static int parseNumber(String optionName, String text) {
    try {
      return Integer.decode(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          optionName + " " + text + " is not a number; names are unknown", e);
    }
  }

  /** Returns how a route is inserted among other routes to the same destination. */
  static RtnetlinkBatch.Insertion insertion(RouteSpec spec) {
    return switch (spec.insertion()) {
      case "add" -> RtnetlinkBatch.Insertion.ADD;
      case "append" -> RtnetlinkBatch.Insertion.APPEND;
      default -> RtnetlinkBatch.Insertion.PREPEND;
    };
  }

  /** Builds the request for a policy routing rule. The rule's devices need not exist. */
  static PolicyRoutingRule rule(RuleSpec spec) {
    RuleSpec.Selector selector = spec.selector();
    Prefix from = selector.from();
    Prefix to = selector.to();
    RuleSpec.Mark mark = selector.mark();
    RuleSpec.Suppression suppression = spec.suppression();
    return new PolicyRoutingRule(
        spec.ipVersion() == 6,
        spec.preference(),
        action(spec),
        selector.not(),
        from == null ? null : from.address(),
        from == null ? 0 : from.length(),
        to == null ? null : to.address(),
        to == null ? 0 : to.length(),
        selector.tos() == null ? 0 : selector.tos(),
        mark == null ? null : mark.value(),
        mark == null ? null : mark.mask(),
        selector.devices().in(),
        selector.devices().out(),
        selector.devices().l3mdev(),
        parseRange("uidrange", selector.uidRange()),
        parseIpProtocol(selector.ports().protocol()),
        parseRange("port", selector.ports().source()),
        parseRange("port", selector.ports().destination()),
        selector.tunnelId() == null ? 0 : selector.tunnelId(),
        parseRealms(spec.realms()),
        suppression.prefixLength() == null ? -1 : suppression.prefixLength().intValue(),
        parseGroup(suppression.interfaceGroup()),
        spec.protocol());
  }

  private static PolicyRoutingRule.Action action(RuleSpec spec) {
    return switch (spec.action()) {
      case RuleSpec.Action.Table(int number) ->
          new PolicyRoutingRule.Action.Table(spec.selector().devices().l3mdev() ? 0 : number);
      case RuleSpec.Action.Goto(long preference) -> new PolicyRoutingRule.Action.Goto(preference);
      case RuleSpec.Action.Plain(String keyword) ->
          PolicyRoutingRule.Action.Plain.valueOf(keyword.toUpperCase(Locale.ROOT));
    };
  }

  private static PolicyRoutingRule.@Nullable Range parseRange(
      String optionName, @Nullable String text) {
    if (text == null) {
      return null;
    }
    int dash = text.indexOf('-');
    return dash < 0
        ? new PolicyRoutingRule.Range(parseNumber(optionName, text), parseNumber(optionName, text))
        : new PolicyRoutingRule.Range(
            parseNumber(optionName, text.substring(0, dash)),
            parseNumber(optionName, text.substring(dash + 1)));
  }

  private static int parseIpProtocol(@Nullable String text) {
    if (text == null) {
      return 0;
    }
    Integer known = IP_PROTOCOLS.get(text);
    return known == null ? parseNumber("ipproto", text) : known;
  }

  /** Parses the interface group of {@code suppress_ifgroup}. Returns -1 if none is configured. */
  private static int parseGroup(@Nullable String text) {
    return text == null ? -1 : text.equals("default") ? 0 : parseNumber("group", text);
  }
}

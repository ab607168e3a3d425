package dev.sluice.vrrp.driver.kernel;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteBatch;
import dev.sluice.linux.netlink.RouteEncapsulation;
import dev.sluice.linux.netlink.RouteRequest;
import dev.sluice.linux.netlink.RouteRequest.Metric;
import dev.sluice.linux.netlink.RuleRequest;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.Lifetime;
import dev.sluice.vrrp.objects.SubnetRoute;
import java.net.Inet6Address;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Translates configured addresses, routes and rules into requests to the kernel. An option that the
 * kernel's messages cannot express throws {@link IllegalArgumentException} with words for the
 * operator.
 */
public final class KernelRequestBuilder {
  /**
   * The mark of our addresses (IFA_PROTO), a number of our own: keepalived marks its addresses,
   * too, and may run on the same machine.
   */
  public static final int MARK = InterfaceAddress.PROTOCOL_SLUICE;

  /** The metric that an IPv6 address's route has anyway; an IPv4 host address has no route. */
  private static final int LOW_PRIORITY = 256;

  private static final Map<String, Integer> TYPES =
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

  private static final Map<String, Integer> PROTOCOLS =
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

  /** An address. IPv6 ones are usable at once: another holder has just left (V-83). */
  static InterfaceAddress address(VirtualAddress va, int ifindex, Lifetime lifetime) {
    boolean v6 = va.address() instanceof Inet6Address;
    VirtualAddress.Flags own = va.flags();
    int flags =
        own.noPrefixRoute() || SubnetRoute.replaces(va) ? InterfaceAddress.NOPREFIXROUTE : 0;
    if (v6) {
      flags |= InterfaceAddress.NODAD;
      flags |= own.home() ? InterfaceAddress.HOME : 0;
      flags |= own.manageTemporary() ? InterfaceAddress.MANAGE_TEMPORARY : 0;
    }
    flags |= own.autoJoin() ? InterfaceAddress.AUTO_JOIN : 0;
    return new InterfaceAddress(
        ifindex,
        va.address(),
        length(va),
        v6 ? null : va.label(),
        v6 ? null : va.broadcast(),
        va.scope(),
        flags,
        MARK,
        va.peer().address(),
        lifetime.preferredSeconds(),
        lifetime.validSeconds(),
        own.lowPriority() ? LOW_PRIORITY : 0);
  }

  /** The length that the kernel reports for the address: that of the peer where there is one. */
  public static int length(VirtualAddress va) {
    return va.peer().address() == null ? va.prefixLength() : va.peer().prefixLength();
  }

  /** A route; its devices must be there. */
  static RouteRequest route(RouteSpec spec, Interfaces interfaces) {
    RouteSpec.Identity own = spec.identity();
    boolean ipv6 = own.ipVersion() == 6;
    Integer type = TYPES.get(spec.type());
    if (type == null) {
      throw new IllegalArgumentException("routes of type " + spec.type() + " are not known");
    }
    Prefix destination = own.destination();
    RouteRequest.Builder route =
        destination == null
            ? RouteRequest.toDefault(ipv6)
            : RouteRequest.to(destination.address(), destination.length());
    route
        .type(type)
        .table(table(spec, interfaces))
        .protocol(spec.protocol())
        .scope(scope(spec, type, ipv6))
        .tos(own.tos())
        .source(spec.source())
        .metric(own.metric() == null ? 0 : own.metric());
    if (own.from() != null) {
      route.from(own.from().address(), own.from().length());
    }
    spec.metrics().forEach((word, value) -> metric(route, word, value));
    for (RouteSpec.NextHop hop : spec.nextHops()) {
      // A blackhole has no way to go; the configuration gives it an empty one.
      if (hop.gateway() != null || hop.device() != null) {
        route.hop(
            new RouteRequest.Hop(
                hop.gateway(),
                hop.device() == null ? 0 : index(hop.device(), interfaces),
                hop.weight(),
                hop.onLink(),
                realms(hop.realms()),
                hop.encapsulation().isEmpty()
                    ? null
                    : RouteEncapsulation.parse(hop.encapsulation())));
      }
    }
    return route.build();
  }

  private static int table(RouteSpec spec, Interfaces interfaces) {
    int table = spec.identity().table();
    return table == KernelObject.TABLE_OF_DEVICE
        ? interfaces.table(index(spec.nextHops().getFirst().device(), interfaces))
        : table;
  }

  /** As ip-route(8): what needs no gateway is on the link, what is local ends here. */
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

  private static int index(@Nullable String device, Interfaces interfaces) {
    Link link = device == null ? null : interfaces.byName(device).orElse(null);
    if (link == null) {
      throw new IllegalArgumentException(missing(String.valueOf(device)));
    }
    return link.index();
  }

  /** The message about an object on a device that does not exist. */
  static String missing(String device) {
    return "interface " + device + " does not exist; it is added when the interface appears";
  }

  private static void metric(RouteRequest.Builder route, String word, String text) {
    boolean lock = text.startsWith("lock ");
    String value = lock ? text.substring(5) : text;
    switch (word) {
      case "congctl" -> route.congestionControl(value, lock);
      case "expires" -> route.expiresSeconds(Long.parseLong(value));
      case "pref" ->
          route.preference(RouteRequest.Preference.valueOf(value.toUpperCase(Locale.ROOT)));
      case "ttl-propagate" -> route.ttlPropagate(value.equals("enabled"));
      case "features" -> route.set(Metric.FEATURES, value.equals("ecn") ? 1 : 0, lock);
      case "rtt" -> route.set(Metric.RTT, time(value, 8), lock);
      case "rttvar" -> route.set(Metric.RTTVAR, time(value, 4), lock);
      case "rto_min" -> route.set(Metric.RTO_MIN, time(value, 1), lock);
      default ->
          route.set(
              Metric.valueOf(word.toUpperCase(Locale.ROOT)), (int) Long.parseLong(value), lock);
    }
  }

  /** "100ms", "2s", or a number in the kernel's unit, of which a millisecond has so many. */
  private static int time(String text, int perMillisecond) {
    if (text.endsWith("ms")) {
      return Integer.parseInt(text.substring(0, text.length() - 2)) * perMillisecond;
    }
    if (text.endsWith("s")) {
      return Integer.parseInt(text.substring(0, text.length() - 1)) * 1000 * perMillisecond;
    }
    return (int) Long.parseLong(text);
  }

  private static int realms(@Nullable String text) {
    if (text == null || text.isEmpty()) {
      return 0;
    }
    int slash = text.indexOf('/');
    return slash < 0
        ? number("realm", text)
        : number("realm", text.substring(0, slash)) << 16
            | number("realm", text.substring(slash + 1));
  }

  private static int number(String what, String text) {
    try {
      return Integer.decode(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          what + " " + text + " is not a number; names are unknown", e);
    }
  }

  /** The place of a route among others of the same destination. */
  static RouteBatch.Insertion insertion(RouteSpec spec) {
    return switch (spec.insertion()) {
      case "add" -> RouteBatch.Insertion.ADD;
      case "append" -> RouteBatch.Insertion.APPEND;
      default -> RouteBatch.Insertion.PREPEND;
    };
  }

  /** A rule; its devices need not be there. */
  static RuleRequest rule(RuleSpec spec) {
    RuleSpec.Selector packets = spec.selector();
    Prefix from = packets.from();
    Prefix to = packets.to();
    RuleSpec.Mark mark = packets.mark();
    RuleSpec.Suppression suppression = spec.suppression();
    return new RuleRequest(
        spec.ipVersion() == 6,
        spec.preference(),
        action(spec),
        packets.not(),
        from == null ? null : from.address(),
        from == null ? 0 : from.length(),
        to == null ? null : to.address(),
        to == null ? 0 : to.length(),
        packets.tos() == null ? 0 : packets.tos(),
        mark == null ? null : mark.value(),
        mark == null ? null : mark.mask(),
        packets.devices().in(),
        packets.devices().out(),
        packets.devices().l3mdev(),
        range("uidrange", packets.uidRange()),
        protocol(packets.ports().protocol()),
        range("port", packets.ports().source()),
        range("port", packets.ports().destination()),
        packets.tunnelId() == null ? 0 : packets.tunnelId(),
        realms(spec.realms()),
        suppression.prefixLength() == null ? -1 : suppression.prefixLength().intValue(),
        group(suppression.interfaceGroup()),
        spec.protocol());
  }

  private static RuleRequest.Action action(RuleSpec spec) {
    return switch (spec.action()) {
      case RuleSpec.Action.Table(int number) ->
          new RuleRequest.Action.Table(spec.selector().devices().l3mdev() ? 0 : number);
      case RuleSpec.Action.Goto(long preference) -> new RuleRequest.Action.Goto(preference);
      case RuleSpec.Action.Plain(String word) ->
          RuleRequest.Action.Plain.valueOf(word.toUpperCase(Locale.ROOT));
    };
  }

  private static RuleRequest.@Nullable Range range(String what, @Nullable String text) {
    if (text == null) {
      return null;
    }
    int dash = text.indexOf('-');
    return dash < 0
        ? new RuleRequest.Range(number(what, text), number(what, text))
        : new RuleRequest.Range(
            number(what, text.substring(0, dash)), number(what, text.substring(dash + 1)));
  }

  private static int protocol(@Nullable String text) {
    if (text == null) {
      return 0;
    }
    Integer known = PROTOCOLS.get(text);
    return known == null ? number("ipproto", text) : known;
  }

  private static int group(@Nullable String text) {
    return text == null ? -1 : text.equals("default") ? 0 : number("group", text);
  }
}

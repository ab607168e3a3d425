package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RouteSpec.NextHop;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.netlink.Link;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Defines the route table of KEEPALIVED-MIB, which lists static routes and the routes of VRRP
 * instances, and the next-hop table for multipath routes. Column numbers are those of the MIB.
 */
final class RouteMibTables {
  private static final String LOCK = "lock ";

  private RouteMibTables() {}

  /**
   * A next hop.
   *
   * @param link the next hop's interface, or null if none is configured or it does not exist
   */
  private record Hop(NextHop config, @Nullable Link link) {}

  /**
   * One row of the route table.
   *
   * @param set whether the route is active, which means that it is static or its instance is master
   * @param singleHop the next hop if the route has exactly one, and otherwise null
   */
  private record Route(RouteSpec config, boolean set, @Nullable Hop singleHop) {
    @Nullable SnmpValue metric(String name) {
      String text = config.metrics().get(name);
      String number = text == null ? "" : text.replace(LOCK, "").replace("ms", "");
      return number.isEmpty() || !number.chars().allMatch(Character::isDigit)
          ? null
          : MibValueConverter.gauge(Long.parseLong(number));
    }

    @Nullable SnmpValue locked(String name) {
      String text = config.metrics().get(name);
      return text == null ? null : SnmpValue.truth(text.startsWith(LOCK));
    }
  }

  static List<MibTable<?>> tables() {
    MibTable<Route> routes =
        new MibTable<>(MibRoots.VRRP.append(7, 1), state -> MibTableRows.of(routes(state)));
    basicColumns(routes);
    metrics(routes);
    RouteEncapColumns.columns(
        routes, 46, route -> route.singleHop == null ? "" : route.singleHop.config.encapsulation());
    return List.of(routes, hops());
  }

  private static Map<Oid, Route> routes(MibSnapshot state) {
    var rows = new LinkedHashMap<Oid, Route>();
    RouteOrRuleMibRow.all(state, StaticObjects::routes, VrrpInstance.Held::routes)
        .forEach((index, owned) -> {
          List<NextHop> hops = owned.object().nextHops();
          rows.put(
              index,
              new Route(
                  owned.object(),
                  owned.set(),
                  hops.size() == 1 ? hop(state, hops.getFirst()) : null));
        });
    return rows;
  }

  private static Hop hop(MibSnapshot state, NextHop configured) {
    return new Hop(configured, state.link(configured.device()));
  }

  private static void basicColumns(MibTable<Route> table) {
    table
        .column(2, r -> MibValueConverter.number(r.config.identity().ipVersion() == 6 ? 2 : 1))
        .column(3, r -> address(r.config.identity().destination()))
        .column(4, r -> length(r.config.identity().destination()))
        .column(
            5,
            r ->
                r.singleHop == null
                    ? null
                    : MibValueConverter.address(r.singleHop.config.gateway()))
        .column(7, r -> MibValueConverter.address(r.config.source()))
        .column(
            8,
            r -> {
              Long metric = r.config.identity().metric();
              return MibValueConverter.gauge(metric == null ? 0 : metric);
            })
        .column(9, r -> MibValueConverter.scope(r.config.scope()))
        .column(
            10, r -> MibValueConverter.number(r.config.nextHops().size() > 1 ? 2 : type(r.config)))
        .column(11, r -> r.singleHop == null ? null : index(r.singleHop.link))
        .column(
            12,
            r -> r.singleHop == null ? null : MibValueConverter.text(r.singleHop.config.device()))
        .column(13, r -> MibValueConverter.gauge(r.config.identity().table()))
        .column(14, r -> SnmpValue.truth(r.set))
        .column(15, r -> address(r.config.identity().from()))
        .column(16, r -> length(r.config.identity().from()))
        .column(
            17,
            r ->
                r.config.identity().tos() == 0
                    ? null
                    : MibValueConverter.gauge(r.config.identity().tos()))
        // The kernel's protocol numbers start at 0, but the MIB's RouteProtocol starts at 1.
        .column(18, r -> MibValueConverter.number(r.config.protocol() + 1))
        .column(
            44, r -> RouteRealmValues.to(r.singleHop == null ? null : r.singleHop.config.realms()))
        .column(
            45,
            r -> RouteRealmValues.from(r.singleHop == null ? null : r.singleHop.config.realms()));
  }

  static @Nullable SnmpValue address(@Nullable Prefix prefix) {
    return prefix == null ? null : MibValueConverter.address(prefix.address());
  }

  static @Nullable SnmpValue length(@Nullable Prefix prefix) {
    return prefix == null ? null : MibValueConverter.gauge(prefix.length());
  }

  private static @Nullable SnmpValue index(@Nullable Link link) {
    return link == null ? null : MibValueConverter.number(link.index());
  }

  /** Returns the MIB's RouteType number for a route. */
  private static int type(RouteSpec route) {
    return switch (route.type()) {
      case "blackhole" -> 3;
      case "anycast" -> 4;
      case "multicast" -> 5;
      case "broadcast" -> 6;
      case "unreachable" -> 7;
      case "prohibit" -> 8;
      case "throw" -> 9;
      case "nat" -> 10;
      case "xresolve" -> 11;
      default -> 1;
    };
  }

  private static void metrics(MibTable<Route> table) {
    table
        .column(
            19, r -> SnmpValue.truth(r.config.metrics().getOrDefault("features", "").equals("ecn")))
        .column(20, r -> SnmpValue.truth(r.config.metrics().containsKey("quickack")))
        .column(21, r -> r.metric("expires"))
        .column(22, r -> r.metric("mtu"))
        .column(23, r -> r.locked("mtu"))
        .column(24, r -> r.metric("hoplimit"))
        .column(25, r -> r.metric("advmss"))
        .column(26, r -> r.locked("advmss"))
        .column(27, r -> r.metric("rtt"))
        .column(28, r -> r.locked("rtt"))
        .column(29, r -> r.metric("rttvar"))
        .column(30, r -> r.locked("rttvar"))
        .column(31, r -> r.metric("reordering"))
        .column(32, r -> r.locked("reordering"))
        .column(33, r -> r.metric("window"))
        .column(34, r -> r.metric("cwnd"))
        .column(35, r -> r.locked("cwnd"))
        .column(36, r -> r.metric("ssthresh"))
        .column(37, r -> r.locked("ssthresh"))
        .column(38, r -> r.metric("rto_min"))
        .column(39, r -> r.locked("rto_min"))
        .column(40, r -> r.metric("initcwnd"))
        .column(41, r -> r.metric("initrwnd"))
        .column(
            42,
            r -> {
              String name = r.config.metrics().get("congctl");
              return MibValueConverter.text(name == null ? null : name.replace(LOCK, ""));
            })
        .column(43, RouteMibTables::preference)
        .column(
            55,
            r -> {
              String value = r.config.metrics().get("fastopen_no_cookie");
              return value == null ? null : SnmpValue.truth(!value.equals("0"));
            });
  }

  private static @Nullable SnmpValue preference(Route route) {
    return switch (route.config.metrics().getOrDefault("pref", "")) {
      case "low" -> MibValueConverter.number(1);
      case "medium" -> MibValueConverter.number(2);
      case "high" -> MibValueConverter.number(3);
      default -> null;
    };
  }

  private static MibTable<Hop> hops() {
    MibTable<Hop> table =
        new MibTable<Hop>(MibRoots.VRRP.append(11, 1), state -> MibTableRows.of(hops(state)))
            .column(2, h -> MibValueConverter.family(h.config.gateway()))
            .column(3, h -> MibValueConverter.address(h.config.gateway()))
            .column(4, h -> index(h.link))
            .column(5, h -> MibValueConverter.text(h.config.device()))
            .column(6, h -> MibValueConverter.gauge(h.config.weight()))
            .column(7, h -> SnmpValue.truth(h.config.onLink()))
            .column(8, h -> RouteRealmValues.to(h.config.realms()))
            .column(9, h -> RouteRealmValues.from(h.config.realms()));
    RouteEncapColumns.columns(table, 10, hop -> hop.config.encapsulation());
    return table;
  }

  /**
   * Returns the next hops of multipath routes. A single next hop appears in the route's own row
   * instead.
   */
  private static Map<Oid, Hop> hops(MibSnapshot state) {
    var rows = new LinkedHashMap<Oid, Hop>();
    RouteOrRuleMibRow.all(state, StaticObjects::routes, VrrpInstance.Held::routes)
        .forEach((index, owned) -> {
          List<NextHop> hops = owned.object().nextHops();
          for (int i = 0; hops.size() > 1 && i < hops.size(); i++) {
            rows.put(index.append(i + 1), hop(state, hops.get(i)));
          }
        });
    return rows;
  }
}

package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RouteSpec.NextHop;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.netlink.Link;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Static routes, those of the instances, and the ways of each that has several. */
final class RouteTables {
  private static final String LOCK = "lock ";

  private RouteTables() {}

  /**
   * A way to go.
   *
   * @param link null: none is named, or it is not there
   */
  private record Hop(NextHop written, @Nullable Link link) {}

  /**
   * A route.
   *
   * @param only the way, if there is just one; null: there are none, or several
   */
  private record Route(RouteSpec written, boolean set, @Nullable Hop only) {
    @Nullable Value metric(String name) {
      String text = written.metrics().get(name);
      String number = text == null ? "" : text.replace(LOCK, "").replace("ms", "");
      return number.isEmpty() || !number.chars().allMatch(Character::isDigit)
          ? null
          : Values.gauge(Long.parseLong(number));
    }

    @Nullable Value locked(String name) {
      String text = written.metrics().get(name);
      return text == null ? null : Value.truth(text.startsWith(LOCK));
    }
  }

  static List<Table<?>> tables() {
    Table<Route> routes = new Table<>(Names.VRRP.then(7, 1), state -> Rows.of(routes(state)));
    ways(routes);
    metrics(routes);
    Encapsulation.columns(
        routes, 46, route -> route.only == null ? "" : route.only.written.encapsulation());
    return List.of(routes, hops());
  }

  private static Map<Oid, Route> routes(State state) {
    var rows = new LinkedHashMap<Oid, Route>();
    Held.all(state, StaticObjects::routes, VrrpInstance.Held::routes)
        .forEach((index, held) -> {
          List<NextHop> hops = held.object().nextHops();
          rows.put(
              index,
              new Route(
                  held.object(),
                  held.set(),
                  hops.size() == 1 ? hop(state, hops.getFirst()) : null));
        });
    return rows;
  }

  private static Hop hop(State state, NextHop written) {
    return new Hop(written, state.link(written.device()));
  }

  private static void ways(Table<Route> table) {
    table
        .column(2, r -> Values.number(r.written.identity().ipVersion() == 6 ? 2 : 1))
        .column(3, r -> address(r.written.identity().destination()))
        .column(4, r -> length(r.written.identity().destination()))
        .column(5, r -> r.only == null ? null : Values.address(r.only.written.gateway()))
        .column(7, r -> Values.address(r.written.source()))
        .column(
            8,
            r -> {
              Long metric = r.written.identity().metric();
              return Values.gauge(metric == null ? 0 : metric);
            })
        .column(9, r -> Values.scope(r.written.scope()))
        .column(10, r -> Values.number(r.written.nextHops().size() > 1 ? 2 : type(r.written)))
        .column(11, r -> r.only == null ? null : index(r.only.link))
        .column(12, r -> r.only == null ? null : Values.text(r.only.written.device()))
        .column(13, r -> Values.gauge(r.written.identity().table()))
        .column(14, r -> Value.truth(r.set))
        .column(15, r -> address(r.written.identity().from()))
        .column(16, r -> length(r.written.identity().from()))
        .column(
            17,
            r -> r.written.identity().tos() == 0 ? null : Values.gauge(r.written.identity().tos()))
        // The kernel's numbers begin with 0, RouteProtocol with 1.
        .column(18, r -> Values.number(r.written.protocol() + 1))
        .column(44, r -> Realms.to(r.only == null ? null : r.only.written.realms()))
        .column(45, r -> Realms.from(r.only == null ? null : r.only.written.realms()));
  }

  static @Nullable Value address(@Nullable Prefix prefix) {
    return prefix == null ? null : Values.address(prefix.address());
  }

  static @Nullable Value length(@Nullable Prefix prefix) {
    return prefix == null ? null : Values.gauge(prefix.length());
  }

  private static @Nullable Value index(@Nullable Link link) {
    return link == null ? null : Values.number(link.index());
  }

  /** RouteType. */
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

  private static void metrics(Table<Route> table) {
    table
        .column(
            19, r -> Value.truth(r.written.metrics().getOrDefault("features", "").equals("ecn")))
        .column(20, r -> Value.truth(r.written.metrics().containsKey("quickack")))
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
              String name = r.written.metrics().get("congctl");
              return Values.text(name == null ? null : name.replace(LOCK, ""));
            })
        .column(43, RouteTables::preference)
        .column(
            55,
            r -> {
              String value = r.written.metrics().get("fastopen_no_cookie");
              return value == null ? null : Value.truth(!value.equals("0"));
            });
  }

  private static @Nullable Value preference(Route route) {
    return switch (route.written.metrics().getOrDefault("pref", "")) {
      case "low" -> Values.number(1);
      case "medium" -> Values.number(2);
      case "high" -> Values.number(3);
      default -> null;
    };
  }

  private static Table<Hop> hops() {
    Table<Hop> table =
        new Table<Hop>(Names.VRRP.then(11, 1), state -> Rows.of(hops(state)))
            .column(2, h -> Values.family(h.written.gateway()))
            .column(3, h -> Values.address(h.written.gateway()))
            .column(4, h -> index(h.link))
            .column(5, h -> Values.text(h.written.device()))
            .column(6, h -> Values.gauge(h.written.weight()))
            .column(7, h -> Value.truth(h.written.onLink()))
            .column(8, h -> Realms.to(h.written.realms()))
            .column(9, h -> Realms.from(h.written.realms()));
    Encapsulation.columns(table, 10, hop -> hop.written.encapsulation());
    return table;
  }

  /** A route's only way stands in its own row. */
  private static Map<Oid, Hop> hops(State state) {
    var rows = new LinkedHashMap<Oid, Hop>();
    Held.all(state, StaticObjects::routes, VrrpInstance.Held::routes)
        .forEach((index, held) -> {
          List<NextHop> hops = held.object().nextHops();
          for (int i = 0; hops.size() > 1 && i < hops.size(); i++) {
            rows.put(index.then(i + 1), hop(state, hops.get(i)));
          }
        });
    return rows;
  }
}

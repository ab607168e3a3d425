package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.SnmpValue;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Parses the {@code encap} option of a route, in iproute2's syntax such as {@code ip id 7 dst
 * 10.0.0.1}, into the tunnel columns of {@link RouteMibTables}.
 */
record RouteEncapColumns(List<String> tokens) {
  /**
   * Adds the encapsulation columns that the route and next-hop tables share, numbered from {@code
   * first}.
   */
  static <R> void columns(MibTable<R> table, int first, Function<R, String> text) {
    Function<R, RouteEncapColumns> of =
        row -> new RouteEncapColumns(List.of(text.apply(row).strip().split("\\s+")));
    table
        .column(first, row -> of.apply(row).type())
        .column(first + 1, row -> of.apply(row).textAfter("mpls"))
        .column(first + 2, row -> of.apply(row).counter64("id"))
        .column(first + 3, row -> of.apply(row).address("dst"))
        .column(first + 4, row -> of.apply(row).address("src"))
        .column(first + 5, row -> of.apply(row).gauge("tos"))
        .column(first + 6, row -> of.apply(row).gauge("ttl"))
        .column(first + 7, row -> of.apply(row).gauge("flags"));
  }

  private @Nullable SnmpValue type() {
    return switch (tokens.getFirst()) {
      case "mpls" -> MibValueConverter.number(1);
      case "ip" -> MibValueConverter.number(2);
      case "ila" -> MibValueConverter.number(3);
      case "ip6" -> MibValueConverter.number(4);
      default -> null;
    };
  }

  private @Nullable String tokenAfter(String name) {
    int at = tokens.indexOf(name);
    return at < 0 || at + 1 >= tokens.size() ? null : tokens.get(at + 1);
  }

  private @Nullable SnmpValue textAfter(String name) {
    return MibValueConverter.text(tokenAfter(name));
  }

  private @Nullable Long number(String name) {
    String token = tokenAfter(name);
    try {
      return token == null ? null : Long.decode(token);
    } catch (NumberFormatException _) {
      return null;
    }
  }

  private @Nullable SnmpValue counter64(String name) {
    Long number = number(name);
    return number == null ? null : new SnmpValue.Counter64(number);
  }

  private @Nullable SnmpValue gauge(String name) {
    Long number = number(name);
    return number == null ? null : MibValueConverter.gauge(number);
  }

  private @Nullable SnmpValue address(String name) {
    String token = tokenAfter(name);
    try {
      return token == null ? null : MibValueConverter.address(InetAddress.ofLiteral(token));
    } catch (IllegalArgumentException _) {
      return null;
    }
  }
}

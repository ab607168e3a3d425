package dev.sluice.config.model.address;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A route: one line of {@code virtual_routes} or {@code static_routes}.
 *
 * @param type the route type in iproute2's syntax, such as {@code unicast} or {@code blackhole}
 * @param source the preferred source address, or null to let the kernel choose
 * @param protocol the kernel's routing protocol number, which identifies the route's owner
 * @param scope the kernel's scope number, or 0 to derive it from the type
 * @param metrics options such as mtu and advmss in iproute2's syntax; "lock" precedes a locked
 *     value
 * @param insertion {@code add}, {@code prepend} or {@code append}
 * @param tracked false with {@code no_track}, in which case sluice ignores the route's removal by
 *     others
 * @param trackGroup the {@code track_group} of a static route, or null for all instances
 */
public record RouteSpec(
    String type,
    Identity identity,
    List<NextHop> nextHops,
    @Nullable InetAddress source,
    int protocol,
    int scope,
    Map<String, String> metrics,
    String insertion,
    boolean tracked,
    @Nullable String trackGroup) {
  public RouteSpec {
    nextHops = List.copyOf(nextHops);
    metrics = Map.copyOf(metrics);
  }

  /**
   * The values by which the kernel distinguishes routes.
   *
   * @param ipVersion 4 or 6
   * @param table the number of the routing table
   * @param destination the destination prefix, or null for the default route
   * @param from the source prefix, or null for all sources
   * @param metric the metric, or null if none is configured
   */
  public record Identity(
      int ipVersion,
      int table,
      @Nullable Prefix destination,
      @Nullable Prefix from,
      int tos,
      @Nullable Long metric) {}

  /**
   * One next hop of a route.
   *
   * @param gateway the gateway, or null if the destination is directly connected
   * @param device the outgoing interface, or null to let the kernel choose
   * @param encapsulation the arguments of iproute2's {@code encap}, or an empty string for none
   */
  public record NextHop(
      @Nullable InetAddress gateway,
      @Nullable String device,
      int weight,
      boolean onLink,
      @Nullable String realms,
      String encapsulation) {}
}

package dev.sluice.config.model.address;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A line of {@code virtual_routes} or {@code static_routes}.
 *
 * @param type iproute2's word: {@code unicast}, {@code blackhole}
 * @param source the address to send from; null: the kernel's choice
 * @param protocol the kernel's number of the route's owner
 * @param scope the kernel's number; 0: by the type
 * @param metrics iproute2's words and values: mtu, advmss …; "lock" stands before a locked value
 * @param insertion {@code add}, {@code prepend} or {@code append}
 * @param tracked false with {@code no_track}: its removal by others is ignored
 * @param trackGroup of a static route; null: all instances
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
   * The values that tell one route from another in the kernel.
   *
   * @param ipVersion 4 or 6
   * @param table the kernel's number
   * @param destination null: the default route
   * @param from for packets of these senders; null: all
   * @param metric null: none is given
   */
  public record Identity(
      int ipVersion,
      int table,
      @Nullable Prefix destination,
      @Nullable Prefix from,
      int tos,
      @Nullable Long metric) {}

  /**
   * One way to go.
   *
   * @param gateway null: directly
   * @param device null: the kernel's choice
   * @param encapsulation iproute2's words behind encap; empty: none
   */
  public record NextHop(
      @Nullable InetAddress gateway,
      @Nullable String device,
      int weight,
      boolean onLink,
      @Nullable String realms,
      String encapsulation) {}
}

package dev.sluice.linux.netlink;

import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A route with all of its attributes, as rtnetlink(7) requests and dumps carry it (see
 * ip-route(8)). VRRP builds these for the routes of its configuration, and compares them with the
 * kernel's. {@link Route} is the simplified form for lookups.
 *
 * @param type the RTN type, which is one of the constants of {@link Route}
 * @param table the routing table; 254 is main
 * @param protocol who added the route, as an RTPROT value; 18 is keepalived
 * @param scope the RT_SCOPE value, which is always 0 for IPv6
 * @param destination the destination prefix, or null for the default route
 * @param from for IPv6, the source prefix that packets must match, or null for any source
 * @param source the preferred source address, or null to let the kernel choose
 * @param metric the route's priority, or 0 if none is given, which IPv6 turns into 1024
 * @param preference the IPv6 router preference, or null for medium
 * @param expiresSeconds for IPv6, the route's lifetime, or 0 if it never expires
 * @param ttlPropagate whether MPLS propagates the TTL, or null for the system's default
 * @param hops the next hops, which are empty for a blackhole or similar route
 */
public record RouteRequest(
    boolean ipv6,
    int type,
    int table,
    int protocol,
    int scope,
    int tos,
    @Nullable InetAddress destination,
    int prefixLength,
    @Nullable InetAddress from,
    int fromPrefixLength,
    @Nullable InetAddress source,
    long metric,
    @Nullable Preference preference,
    long expiresSeconds,
    @Nullable Boolean ttlPropagate,
    Metrics metrics,
    List<Hop> hops) {

  public RouteRequest {
    hops = List.copyOf(hops);
  }

  /** The attributes by which the kernel decides whether two routes are the same route. */
  public record Identity(
      boolean ipv6,
      int table,
      @Nullable InetAddress destination,
      int prefixLength,
      @Nullable InetAddress from,
      int fromPrefixLength,
      int tos,
      long metric) {}

  /**
   * Returns this route's identity. An IPv6 route without a metric gets 1024, as it does in the
   * kernel.
   */
  public Identity identity() {
    return new Identity(
        ipv6,
        table,
        destination,
        prefixLength,
        from,
        fromPrefixLength,
        tos,
        ipv6 && metric == 0 ? 1024 : metric);
  }

  /** As {@code ip route} writes it, shortened: "10.0.0.0/8 via 192.0.2.1 table 254". */
  public String text() {
    StringBuilder text =
        new StringBuilder(
            destination == null
                ? (ipv6 ? "inet6 default" : "default")
                : Addresses.text(destination) + "/" + prefixLength);
    for (Hop hop : hops) {
      if (hop.gateway() != null) {
        text.append(" via ").append(Addresses.text(hop.gateway()));
      }
      if (hop.ifindex() != 0) {
        text.append(" dev number ").append(hop.ifindex());
      }
    }
    if (metric != 0) {
      text.append(" metric ").append(metric);
    }
    return text.append(" table ").append(table).toString();
  }

  /** The IPv6 router preference of RFC 4191, with the kernel's ICMPV6_ROUTER_PREF values. */
  public enum Preference {
    MEDIUM(0),
    HIGH(1),
    LOW(3);

    final int number;

    Preference(int number) {
      this.number = number;
    }

    static @Nullable Preference of(int number) {
      return switch (number) {
        case 1 -> HIGH;
        case 3 -> LOW;
        default -> null;
      };
    }
  }

  /**
   * One next hop of a route.
   *
   * @param gateway the gateway, or null if the destination is on the link; an IPv4 route may have
   *     an IPv6 gateway
   * @param ifindex the outgoing interface, or 0 to let the kernel derive it from the gateway
   * @param weight the weight among several next hops, from 1 to 256
   * @param onLink whether the gateway is taken to be on the link even if no local subnet contains
   *     it
   * @param realms for IPv4, the source realm in the upper 16 bits and the destination realm in the
   *     lower, or 0
   * @param encapsulation the lightweight tunnel, or null
   */
  public record Hop(
      @Nullable InetAddress gateway,
      int ifindex,
      int weight,
      boolean onLink,
      int realms,
      @Nullable RouteEncapsulation encapsulation) {
    /** Creates a next hop with weight 1 and no options. */
    public static Hop of(@Nullable InetAddress gateway, int ifindex) {
      return new Hop(gateway, ifindex, 1, false, 0, null);
    }
  }

  /** A number that the kernel keeps with a route (RTAX_…); times are in the kernel's units. */
  public enum Metric {
    MTU(2),
    WINDOW(3),
    /** Eighths of a millisecond. */
    RTT(4),
    /** Quarters of a millisecond. */
    RTTVAR(5),
    SSTHRESH(6),
    CWND(7),
    ADVMSS(8),
    REORDERING(9),
    HOPLIMIT(10),
    INITCWND(11),
    /** Bit 0: ECN. */
    FEATURES(12),
    /** Milliseconds. */
    RTO_MIN(13),
    INITRWND(14),
    QUICKACK(15),
    FASTOPEN_NO_COOKIE(17);

    private static final Metric[] ALL = values();
    final int number;

    Metric(int number) {
      this.number = number;
    }

    static @Nullable Metric of(int number) {
      for (Metric metric : ALL) {
        if (metric.number == number) {
          return metric;
        }
      }
      return null;
    }
  }

  /**
   * The RTAX metrics of a route.
   *
   * @param locked the metrics that the kernel must not update, for example through path MTU
   *     discovery
   * @param congestionControl the TCP congestion control algorithm, or null for the system's default
   */
  public record Metrics(
      Map<Metric, Integer> values,
      Set<Metric> locked,
      @Nullable String congestionControl,
      boolean congestionControlLocked) {
    /** No metrics. */
    public static final Metrics NONE = new Metrics(Map.of(), Set.of(), null, false);

    public Metrics {
      values = Map.copyOf(values);
      locked = Set.copyOf(locked);
    }

    boolean empty() {
      return values.isEmpty() && congestionControl == null;
    }
  }

  /**
   * Returns a builder for a route to this prefix. The defaults are a unicast route, the main table
   * and protocol 18.
   */
  public static Builder to(InetAddress destination, int prefixLength) {
    return new Builder(destination instanceof Inet6Address, destination, prefixLength);
  }

  /** Returns a builder for a default route. */
  public static Builder toDefault(boolean ipv6) {
    return new Builder(ipv6, null, 0);
  }

  /** Collects the attributes of a route; {@link RouteRequest#to} lists the defaults. */
  public static final class Builder {
    private final boolean ipv6;
    private final @Nullable InetAddress destination;
    private final int prefixLength;
    private int type = Route.UNICAST;
    private int table = 254;
    private int protocol = InterfaceAddress.PROTOCOL_KEEPALIVED;
    private int scope;
    private int tos;
    private @Nullable InetAddress from;
    private int fromPrefixLength;
    private @Nullable InetAddress source;
    private long metric;
    private @Nullable Preference preference;
    private long expiresSeconds;
    private @Nullable Boolean ttlPropagate;
    private final Map<Metric, Integer> metrics = new EnumMap<>(Metric.class);
    private final Set<Metric> locked = EnumSet.noneOf(Metric.class);
    private @Nullable String congestionControl;
    private boolean congestionControlLocked;
    private final List<Hop> hops = new ArrayList<>();

    private Builder(boolean ipv6, @Nullable InetAddress destination, int prefixLength) {
      this.ipv6 = ipv6;
      this.destination = prefixLength == 0 ? null : destination;
      this.prefixLength = prefixLength;
    }

    public Builder type(int value) {
      type = value;
      return this;
    }

    public Builder table(int value) {
      table = value;
      return this;
    }

    public Builder protocol(int value) {
      protocol = value;
      return this;
    }

    public Builder scope(int value) {
      scope = value;
      return this;
    }

    public Builder tos(int value) {
      tos = value;
      return this;
    }

    public Builder from(@Nullable InetAddress address, int length) {
      from = address;
      fromPrefixLength = length;
      return this;
    }

    public Builder source(@Nullable InetAddress address) {
      source = address;
      return this;
    }

    public Builder metric(long value) {
      metric = value;
      return this;
    }

    public Builder preference(@Nullable Preference value) {
      preference = value == Preference.MEDIUM ? null : value;
      return this;
    }

    public Builder expiresSeconds(long value) {
      expiresSeconds = value;
      return this;
    }

    public Builder ttlPropagate(@Nullable Boolean value) {
      ttlPropagate = value;
      return this;
    }

    public Builder set(Metric what, int value, boolean lock) {
      metrics.put(what, value);
      if (lock) {
        locked.add(what);
      }
      return this;
    }

    public Builder congestionControl(String name, boolean lock) {
      congestionControl = name;
      congestionControlLocked = lock;
      return this;
    }

    public Builder hop(Hop hop) {
      hops.add(hop);
      return this;
    }

    public RouteRequest build() {
      return build(new Metrics(metrics, locked, congestionControl, congestionControlLocked));
    }

    RouteRequest build(Metrics given) {
      return new RouteRequest(
          ipv6,
          type,
          table,
          protocol,
          scope,
          tos,
          destination,
          prefixLength,
          from,
          fromPrefixLength,
          source,
          metric,
          preference,
          expiresSeconds,
          ttlPropagate,
          given,
          hops);
    }
  }
}

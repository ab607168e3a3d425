package dev.sluice.linux.netlink;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The lightweight tunnel encapsulation of a route's next hop: MPLS, IP or ILA, as the {@code encap}
 * option of ip-route(8) describes it. VRRP parses it from the configuration of a route.
 */
public sealed interface RouteEncapsulation {
  /**
   * MPLS encapsulation.
   *
   * @param labels the 20-bit labels, outermost first
   * @param ttl the TTL, or 0 for the system's default
   */
  record Mpls(List<Integer> labels, int ttl) implements RouteEncapsulation {
    public Mpls {
      labels = List.copyOf(labels);
    }
  }

  /**
   * The parameters for an IPv4 or IPv6 tunnel device.
   *
   * @param id the tunnel key, or null if there is none
   * @param ttl the TTL or hop limit, or 0 for the device's default
   * @param tos the TOS or traffic class
   */
  record Ip(
      boolean ipv6,
      @Nullable Long id,
      @Nullable InetAddress destination,
      @Nullable InetAddress source,
      int ttl,
      int tos)
      implements RouteEncapsulation {}

  /** Identifier-locator addressing. */
  record Ila(long locator) implements RouteEncapsulation {}

  /**
   * Parses the text after {@code encap}, which is {@code mpls 100/200 [ttl N]}, {@code ip|ip6 [id
   * N] [dst A] [src A] [ttl|hoplimit N] [tos|tc N]} or {@code ila 0:1:2:3}.
   *
   * @throws IllegalArgumentException with a message for the operator if the text is invalid
   */
  static RouteEncapsulation parse(String text) {
    String[] tokens = text.strip().split("\\s+");
    try {
      return switch (tokens[0]) {
        case "mpls" -> mpls(tokens);
        case "ip" -> ip(tokens, false);
        case "ip6" -> ip(tokens, true);
        case "ila" -> new Ila(locator(tokens[1]));
        default ->
            throw new IllegalArgumentException(
                "encap " + tokens[0] + " is not known; mpls, ip, ip6 and ila are");
      };
    } catch (ArrayIndexOutOfBoundsException | NumberFormatException e) {
      throw new IllegalArgumentException("encap " + text + " is not understood", e);
    }
  }

  private static Mpls mpls(String[] tokens) {
    List<Integer> labels = List.of(tokens[1].split("/", -1)).stream().map(Integer::decode).toList();
    if (labels.stream().anyMatch(l -> l < 0 || l > 0xfffff)) {
      throw new IllegalArgumentException("an MPLS label is 0 to 1048575, not " + tokens[1]);
    }
    return new Mpls(
        labels, tokens.length > 2 && tokens[2].equals("ttl") ? Integer.decode(tokens[3]) : 0);
  }

  private static Ip ip(String[] tokens, boolean ipv6) {
    Long id = null;
    InetAddress destination = null;
    InetAddress source = null;
    int ttl = 0;
    int tos = 0;
    for (int i = 1; i < tokens.length; i += 2) {
      String value = tokens[i + 1];
      switch (tokens[i]) {
        case "id" -> id = Long.decode(value);
        case "dst" -> destination = address(value, ipv6);
        case "src" -> source = address(value, ipv6);
        case "ttl", "hoplimit" -> ttl = Integer.decode(value);
        case "tos", "tc" -> tos = Integer.decode(value);
        default -> throw new IllegalArgumentException("encap: unknown word " + tokens[i]);
      }
    }
    return new Ip(ipv6, id, destination, source, ttl, tos);
  }

  private static InetAddress address(String text, boolean ipv6) {
    InetAddress address = InetAddress.ofLiteral(text);
    if (address instanceof Inet4Address == ipv6) {
      throw new IllegalArgumentException("encap: " + text + " is of the wrong family");
    }
    return address;
  }

  private static long locator(String text) {
    String[] parts = text.split(":", -1);
    if (parts.length != 4) {
      throw new IllegalArgumentException("an ILA locator has four groups, not " + text);
    }
    long locator = 0;
    for (String part : parts) {
      locator = locator << 16 | Integer.parseInt(part, 16);
    }
    return locator;
  }
}

package dev.sluice.announce.router;

import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Optional;

/**
 * An IP prefix, such as {@code 192.0.2.0/24}: the destination of a route that the routing daemon
 * exports.
 */
public record RoutePrefix(InetAddress network, int length) {
  /** Returns the host prefix (/32 or /128) of an address. */
  public static RoutePrefix of(InetAddress host) {
    return new RoutePrefix(host, Addresses.width(host));
  }

  /** Parses {@code ADDRESS/LENGTH}. Returns empty if the text is not a valid prefix. */
  static Optional<RoutePrefix> parse(String text) {
    int slash = text.indexOf('/');
    try {
      InetAddress network = InetAddress.ofLiteral(text.substring(0, Math.max(0, slash)));
      int length = Integer.parseInt(text.substring(slash + 1));
      return length < 0 || length > Addresses.width(network)
          ? Optional.empty()
          : Optional.of(new RoutePrefix(network, length));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  boolean isHost() {
    return length == Addresses.width(network);
  }

  /** Returns whether this prefix contains the address. A default route never counts. */
  boolean covers(InetAddress address) {
    int width = Addresses.width(network);
    return length > 0
        && width == Addresses.width(address)
        && number(network).xor(number(address)).bitLength() <= width - length;
  }

  private static BigInteger number(InetAddress address) {
    return new BigInteger(1, address.getAddress());
  }

  @Override
  public String toString() {
    return Addresses.text(network) + "/" + length;
  }
}

package dev.sluice.announce.router;

import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Optional;

/** The destination of a route. */
public record Prefix(InetAddress network, int length) {
  /** The route to one address. */
  public static Prefix of(InetAddress host) {
    return new Prefix(host, Addresses.width(host));
  }

  /** Reads {@code ADDRESS/LENGTH}; empty: it is something else. */
  static Optional<Prefix> parse(String text) {
    int slash = text.indexOf('/');
    try {
      InetAddress network = InetAddress.ofLiteral(text.substring(0, Math.max(0, slash)));
      int length = Integer.parseInt(text.substring(slash + 1));
      return length < 0 || length > Addresses.width(network)
          ? Optional.empty()
          : Optional.of(new Prefix(network, length));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  boolean isHost() {
    return length == Addresses.width(network);
  }

  /** Whether it is the address's route, or an aggregate with it. A default route is neither. */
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

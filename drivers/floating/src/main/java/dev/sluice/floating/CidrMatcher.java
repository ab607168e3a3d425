package dev.sluice.floating;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;

/**
 * Matches addresses against networks in text form, as they appear in providers' responses and in
 * {@code no_proxy}.
 */
final class CidrMatcher {
  private CidrMatcher() {}

  /**
   * Returns whether a network, given as one address or in CIDR notation, contains the address.
   * Invalid text contains nothing.
   */
  static boolean contains(String network, InetAddress address) {
    String[] parts = network.split("/", 2);
    try {
      InetAddress first = InetAddress.ofLiteral(parts[0]);
      int bits = parts.length == 2 ? Integer.parseInt(parts[1]) : Addresses.width(first);
      return first.getClass() == address.getClass()
          && bits >= 0
          && bits <= Addresses.width(first)
          && new ConnectionLimits.Net(first, bits).contains(address);
    } catch (IllegalArgumentException _) {
      return false;
    }
  }
}

package dev.sluice.config;

import java.math.BigInteger;
import java.net.InetAddress;

/**
 * An IP address that is configured on an interface of this host, with the prefix length of its
 * subnet.
 */
public record HostAddress(String interfaceName, InetAddress address, int prefixLength) {
  /** Whether another address is in its subnet. */
  public boolean isOnLink(InetAddress other) {
    int hostBits = 8 * address.getAddress().length - prefixLength;
    return other.getClass() == address.getClass()
        && new BigInteger(1, other.getAddress())
                .xor(new BigInteger(1, address.getAddress()))
                .bitLength()
            <= hostBits;
  }
}

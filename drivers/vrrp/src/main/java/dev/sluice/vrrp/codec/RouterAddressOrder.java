package dev.sluice.vrrp.codec;

import java.net.InetAddress;
import java.util.Arrays;

/**
 * Compares the source addresses of two VRRP routers. If two masters have the same priority, the one
 * with the higher address wins (RFC 5798 6.4.3).
 */
public final class RouterAddressOrder {
  private RouterAddressOrder() {}

  /** Compares two addresses of the same family as unsigned numbers in network byte order. */
  public static int compare(InetAddress a, InetAddress b) {
    return Arrays.compareUnsigned(a.getAddress(), b.getAddress());
  }
}

package dev.sluice.linux.netlink;

import java.net.InetAddress;

/**
 * One outbound IPsec policy of the kernel, as {@code ip xfrm policy} shows it for the direction
 * {@code out}. {@link XfrmPolicyReader} reads these.
 *
 * @param source the source prefix that the policy matches
 * @param destination the destination prefix that the policy matches
 * @param protocol the IP protocol that the policy matches, or 0 for any
 * @param ports whether the policy matches only certain ports
 * @param demands whether matching packets are encrypted or dropped, rather than sent unchanged
 * @param priority the policy's priority; lower values are evaluated first
 */
public record XfrmPolicy(
    Net source, Net destination, int protocol, boolean ports, boolean demands, int priority) {

  /** An IP prefix with a length of {@code bits}. */
  public record Net(InetAddress address, int bits) {
    /** Returns whether this prefix contains the address. */
    public boolean contains(InetAddress other) {
      return prefixMatches(address.getAddress(), other.getAddress(), bits);
    }

    /** Returns whether the two prefixes have an address in common. */
    public boolean overlaps(Net other) {
      return prefixMatches(
          address.getAddress(), other.address.getAddress(), Math.min(bits, other.bits));
    }

    private static boolean prefixMatches(byte[] a, byte[] b, int bits) {
      if (a.length != b.length) {
        return false;
      }
      for (int i = 0; i < bits; i++) {
        if (((a[i / 8] ^ b[i / 8]) >> (7 - i % 8) & 1) != 0) {
          return false;
        }
      }
      return true;
    }
  }
}

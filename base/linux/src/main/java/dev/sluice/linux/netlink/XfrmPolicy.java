package dev.sluice.linux.netlink;

import java.net.InetAddress;

/**
 * A policy of the kernel's IPsec for packets that leave ({@code ip xfrm policy}, direction out).
 *
 * @param source of the packets it is for, and {@code destination}
 * @param protocol theirs; 0: any
 * @param ports whether it is for some ports alone
 * @param demands whether these packets are encrypted or dropped; else they leave as they are
 * @param priority the lower one is asked first
 */
public record XfrmPolicy(
    Net source, Net destination, int protocol, boolean ports, boolean demands, int priority) {

  /** Addresses that agree in their leading bits. */
  public record Net(InetAddress address, int bits) {
    /** Whether the address is one of them. */
    public boolean holds(InetAddress other) {
      return agree(address.getAddress(), other.getAddress(), bits);
    }

    /** Whether an address is in both. */
    public boolean overlaps(Net other) {
      return agree(address.getAddress(), other.address.getAddress(), Math.min(bits, other.bits));
    }

    private static boolean agree(byte[] a, byte[] b, int bits) {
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

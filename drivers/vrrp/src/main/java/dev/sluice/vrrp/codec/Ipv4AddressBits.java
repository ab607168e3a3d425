package dev.sluice.vrrp.codec;

import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;

/** Converts IPv4 addresses to and from their 32-bit value in network byte order. */
public final class Ipv4AddressBits {
  private Ipv4AddressBits() {}

  /**
   * Returns the address as a big-endian number. Compare such numbers with {@link
   * Integer#compareUnsigned}.
   *
   * @throws IllegalArgumentException if the address is not IPv4
   */
  public static int toInt(InetAddress address) {
    if (!(address instanceof Inet4Address)) {
      throw new IllegalArgumentException(Addresses.text(address) + " is not an IPv4 address");
    }
    byte[] b = address.getAddress();
    return (b[0] & 0xff) << 24 | (b[1] & 0xff) << 16 | (b[2] & 0xff) << 8 | (b[3] & 0xff);
  }

  /** Returns the address with these 32 bits. */
  public static Inet4Address of(int bits) {
    byte[] b = {(byte) (bits >>> 24), (byte) (bits >>> 16), (byte) (bits >>> 8), (byte) bits};
    try {
      return (Inet4Address) InetAddress.getByAddress(b);
    } catch (UnknownHostException e) {
      throw new AssertionError("four bytes are an address", e);
    }
  }
}

package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.INT;
import static dev.sluice.linux.socket.InternetChecksum.LONG;

import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * Converts IP addresses to and from a pair of longs, so that the codec can compare and copy
 * addresses without allocating objects.
 *
 * <p>For IPv6, {@code high} and {@code low} hold the upper and the lower 64 bits in network byte
 * order. For IPv4, {@code high} is 0 and {@code low} holds the 32 bits.
 */
public final class AddressBits {
  private AddressBits() {}

  public static boolean isIpv4(InetAddress address) {
    return address instanceof Inet4Address;
  }

  /** Returns the upper 64 bits of an IPv6 address, or 0 for an IPv4 address. */
  public static long high(InetAddress address) {
    byte[] bytes = address.getAddress();
    return bytes.length == 4 ? 0 : readBigEndian(bytes, 0, 8);
  }

  /** Returns the lower 64 bits of an IPv6 address, or all 32 bits of an IPv4 address. */
  public static long low(InetAddress address) {
    byte[] bytes = address.getAddress();
    return bytes.length == 4 ? readBigEndian(bytes, 0, 4) : readBigEndian(bytes, 8, 16);
  }

  private static long readBigEndian(byte[] bytes, int from, int to) {
    long value = 0;
    for (int i = from; i < to; i++) {
      value = (value << 8) | (bytes[i] & 0xff);
    }
    return value;
  }

  /** Returns the address with these bits. Each call allocates a new object. */
  public static InetAddress of(boolean ipv4, long high, long low) {
    if (ipv4) {
      return Ipv4AddressBits.of((int) low);
    }
    byte[] bytes = new byte[16];
    MemorySegment segment = MemorySegment.ofArray(bytes);
    segment.set(LONG, 0, high);
    segment.set(LONG, 8, low);
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new AssertionError("sixteen bytes are an address", e);
    }
  }

  /** Returns whether the bits are a multicast address (224.0.0.0/4 or ff00::/8). */
  public static boolean isMulticast(boolean ipv4, long high, long low) {
    return ipv4 ? (int) low >>> 28 == 0xe : high >>> 56 == 0xff;
  }

  /** Returns whether the upper 64 bits belong to an IPv6 link-local address (fe80::/10). */
  public static boolean isIpv6LinkLocal(long high) {
    return high >>> 54 == 0xfe80 >>> 6;
  }

  /** Writes an address in network byte order, and returns the number of bytes written. */
  static int write(InetAddress address, MemorySegment out, long offset) {
    if (isIpv4(address)) {
      out.set(INT, offset, (int) low(address));
      return 4;
    }
    out.set(LONG, offset, high(address));
    out.set(LONG, offset + 8, low(address));
    return 16;
  }
}

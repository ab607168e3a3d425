package dev.sluice.linux;

import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * Converts IP addresses between {@link InetAddress}, bytes, integers and text. All of sluice
 * formats addresses here, in the compressed form of RFC 5952. No method queries DNS.
 */
public final class Addresses {
  private Addresses() {}

  /** The 32 bits of an IPv4 address: 10.0.0.1 is 0x0a000001. */
  public static int bits(Inet4Address address) {
    byte[] b = address.getAddress();
    return (b[0] & 0xff) << 24 | (b[1] & 0xff) << 16 | (b[2] & 0xff) << 8 | (b[3] & 0xff);
  }

  /** The IPv4 address of 32 bits. */
  public static InetAddress ofBits(int bits) {
    return of(
        new byte[] {(byte) (bits >>> 24), (byte) (bits >>> 16), (byte) (bits >>> 8), (byte) bits});
  }

  /** The IPv6 address of its upper and lower 64 bits. */
  public static InetAddress ofHalves(long high, long low) {
    byte[] bytes = new byte[16];
    for (int i = 0; i < 8; i++) {
      bytes[i] = (byte) (high >>> (8 * (7 - i)));
      bytes[8 + i] = (byte) (low >>> (8 * (7 - i)));
    }
    return of(bytes);
  }

  /**
   * Returns the address that consists of these 4 or 16 bytes. An IPv4-mapped address stays an IPv6
   * address, as it does in the kernel.
   */
  public static InetAddress of(byte[] bytes) {
    try {
      return bytes.length == 16
          ? Inet6Address.getByAddress(null, bytes, -1)
          : InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException("an address has 4 or 16 bytes, not " + bytes.length, e);
    }
  }

  /** AF_INET or AF_INET6. */
  public static int family(InetAddress address) {
    return address instanceof Inet4Address ? Sockaddr.AF_INET : Sockaddr.AF_INET6;
  }

  /** Returns the length of the address in bits, which is 32 or 128. */
  public static int width(InetAddress address) {
    return address instanceof Inet4Address ? 32 : 128;
  }

  /**
   * Formats an address as RFC 5952 prescribes, such as {@code 2001:db8::1}: in lowercase, and with
   * the longest run of two or more zero groups as {@code ::}. An IPv4-mapped address becomes {@code
   * ::ffff:10.0.0.1}. The text has no host name and no scope.
   */
  public static String text(InetAddress address) {
    byte[] bytes = address.getAddress();
    if (bytes.length == 4) {
      return dotted(bytes, 0);
    }
    int groups = isIpv4Mapped(bytes) ? 6 : 8;
    int start = -1;
    int length = 1;
    for (int i = 0; i < groups; i++) {
      int end = i;
      while (end < groups && group(bytes, end) == 0) {
        end++;
      }
      if (end - i > length) {
        start = i;
        length = end - i;
      }
    }
    StringBuilder text = new StringBuilder(40);
    for (int i = 0; i < groups; i++) {
      if (i == start) {
        text.append("::");
        i += length - 1;
        continue;
      }
      if (!text.isEmpty() && text.charAt(text.length() - 1) != ':') {
        text.append(':');
      }
      text.append(Integer.toHexString(group(bytes, i)));
    }
    if (groups == 6) {
      text.append(':').append(dotted(bytes, 12));
    }
    return text.toString();
  }

  /** Formats an address with a port, such as {@code 192.0.2.1:80} or {@code [2001:db8::1]:80}. */
  public static String endpoint(InetAddress address, int port) {
    String text = text(address);
    return (text.indexOf(':') < 0 ? text : "[" + text + "]") + ":" + port;
  }

  /** Appends a port to an address that is already text. An IPv6 address gets brackets. */
  public static String endpoint(String address, int port) {
    return (address.contains(":") ? "[" + address + "]" : address) + ":" + port;
  }

  /**
   * Formats an address as Java does, with all eight groups of IPv6: {@code 2001:db8:0:0:0:0:0:1}.
   * Use this only for names and keys that existing installations keep in this form. Everything else
   * uses {@link #text}.
   */
  public static String uncompressedText(InetAddress address) {
    return address.getHostAddress();
  }

  private static boolean isIpv4Mapped(byte[] bytes) {
    for (int i = 0; i < 5; i++) {
      if (group(bytes, i) != 0) {
        return false;
      }
    }
    return group(bytes, 5) == 0xffff;
  }

  private static int group(byte[] bytes, int index) {
    return (bytes[2 * index] & 0xff) << 8 | (bytes[2 * index + 1] & 0xff);
  }

  private static String dotted(byte[] bytes, int from) {
    return (bytes[from] & 0xff)
        + "."
        + (bytes[from + 1] & 0xff)
        + "."
        + (bytes[from + 2] & 0xff)
        + "."
        + (bytes[from + 3] & 0xff);
  }
}

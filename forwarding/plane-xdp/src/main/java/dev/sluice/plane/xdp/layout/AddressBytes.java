package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.MemorySegment;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Converts IP addresses to and from the form that they have in the BPF maps: 16 bytes, of which an
 * IPv4 address fills the first four. The class also has the Java versions of the programs' address
 * hashes, which must give exactly the same results as the C code.
 */
public final class AddressBytes {
  /**
   * The plane's secret odd multipliers for hashing. {@code flow} is for a connection's key, and
   * {@code first} and {@code second} are for the two halves of an IPv6 client address.
   */
  public record Secrets(long flow, long first, long second) {
    public static Secrets of(MemorySegment config) {
      return of(config, Layout.Config.HASH_FACTOR);
    }

    /** Reads the secrets at the given offset, for a plane with another layout. */
    public static Secrets of(MemorySegment config, long offset) {
      return new Secrets(
          config.get(JAVA_LONG, offset),
          config.get(JAVA_LONG, offset + Long.BYTES),
          config.get(JAVA_LONG, offset + 2 * Long.BYTES));
    }
  }

  private AddressBytes() {}

  /** Returns {@code FAMILY_IPV4} or {@code FAMILY_IPV6}. */
  public static int family(InetAddress address) {
    return address instanceof Inet6Address ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4;
  }

  /** Writes an address into the 16 bytes at the offset, padded with zeros. */
  public static void write(MemorySegment segment, long offset, InetAddress address) {
    MemorySegment field = segment.asSlice(offset, Layout.Address.SIZE).fill((byte) 0);
    byte[] bytes = address.getAddress();
    MemorySegment.copy(bytes, 0, field, JAVA_BYTE, 0, bytes.length);
  }

  public static InetAddress read(MemorySegment segment, long offset, int family) {
    byte[] bytes = new byte[family == Layout.FAMILY_IPV6 ? 16 : 4];
    MemorySegment.copy(segment, JAVA_BYTE, offset, bytes, 0, bytes.length);
    return of(bytes);
  }

  /** Returns the IPv4 address whose four bytes, read as a little-endian number, give this value. */
  public static InetAddress ofInt(int raw) {
    return of(ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN).putInt(raw).array());
  }

  private static InetAddress of(byte[] bytes) {
    try {
      return bytes.length == 16
          ? Inet6Address.getByAddress(null, bytes, -1)
          : InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new AssertionError("four or sixteen bytes are an address", e);
    }
  }

  /** Returns the first 64 bits of an IPv6 address as a number, or 0 for an IPv4 address. */
  public static long high(byte[] address) {
    return address.length == 16 ? ByteBuffer.wrap(address).getLong() : 0;
  }

  /** Returns the last 64 bits of an IPv6 address, or a whole IPv4 address, as a number. */
  public static long low(byte[] address) {
    return address.length == 16
        ? ByteBuffer.wrap(address, 8, 8).getLong()
        : Integer.toUnsignedLong(ByteBuffer.wrap(address).getInt());
  }

  /**
   * Builds an address from the results of {@link #high} and {@link #low}, with the family of the
   * third argument.
   */
  public static InetAddress of(long high, long low, InetAddress sameFamilyAs) {
    return sameFamilyAs instanceof Inet6Address
        ? of(ByteBuffer.allocate(16).putLong(high).putLong(low).array())
        : of(ByteBuffer.allocate(4).putInt((int) low).array());
  }

  /**
   * Wraps an address so that its words are read as little-endian numbers, as the BPF programs read
   * them.
   */
  private static ByteBuffer littleEndian(byte[] address) {
    return ByteBuffer.wrap(address).order(ByteOrder.LITTLE_ENDIAN);
  }

  /**
   * Returns the hash that represents an IPv6 address in the key of a service or server, like {@code
   * addr_hash} of endpoint_lookup.h.
   */
  public static int endpointHash(byte[] address) {
    ByteBuffer words = littleEndian(address);
    long sum = words.getLong() * Layout.SECOND_HASH + words.getLong() * Layout.SERVICE_HASH;
    return (int) (sum >>> 32);
  }

  /**
   * Returns the hash that represents an IPv6 client in the key of a connection, like {@code
   * flow_client_hash6} of flow.h.
   */
  public static int clientHash(byte[] address, Secrets secrets) {
    ByteBuffer words = littleEndian(address);
    return clientHash(words.getLong(), words.getLong(), secrets);
  }

  /** Returns the hash of an IPv6 client whose address is given as two little-endian halves. */
  public static int clientHash(long first, long second, Secrets secrets) {
    return (int) ((first * secrets.first() + second * secrets.second()) >>> 32);
  }

  /**
   * Returns the hash that selects the sets of the connection table for a connection's key, like
   * {@code flow_hash} of flow.h.
   *
   * @param endpoint the key of the connection's service
   */
  public static long flowHash(long key, long endpoint, Secrets secrets) {
    return (key & 0xffff_ffff_ffffL) * secrets.flow() + endpoint * Layout.SERVICE_HASH;
  }

  /** Returns a copy of an address in which all but the first {@code bits} bits are 0. */
  public static byte[] prefix(byte[] address, int bits) {
    byte[] masked = address.clone();
    for (int i = 0; i < masked.length; i++) {
      int bitsInByte = Math.clamp(bits - i * 8L, 0, 8);
      masked[i] = (byte) (masked[i] & 0xff00 >> bitsInByte);
    }
    return masked;
  }
}

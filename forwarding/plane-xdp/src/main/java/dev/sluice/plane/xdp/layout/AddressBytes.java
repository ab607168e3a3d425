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
 * Reads and writes addresses as the programs have them: 16 bytes, of which an IPv4 address fills
 * the first four.
 */
public final class AddressBytes {
  /** Secret odd factors of the client hashes. */
  public record Secrets(long flow, long first, long second) {
    public static Secrets of(MemorySegment config) {
      return of(config, Layout.Config.HASH_FACTOR);
    }

    /** Reads the secrets at another offset. */
    public static Secrets of(MemorySegment config, long at) {
      return new Secrets(
          config.get(JAVA_LONG, at),
          config.get(JAVA_LONG, at + Long.BYTES),
          config.get(JAVA_LONG, at + 2 * Long.BYTES));
    }
  }

  private AddressBytes() {}

  /** As {@code FAMILY_IPV4} or {@code FAMILY_IPV6}. */
  public static int family(InetAddress address) {
    return address instanceof Inet6Address ? Layout.FAMILY_IPV6 : Layout.FAMILY_IPV4;
  }

  /** Fills the 16 bytes there. */
  public static void write(MemorySegment at, long offset, InetAddress address) {
    MemorySegment field = at.asSlice(offset, Layout.Address.SIZE).fill((byte) 0);
    byte[] bytes = address.getAddress();
    MemorySegment.copy(bytes, 0, field, JAVA_BYTE, 0, bytes.length);
  }

  public static InetAddress read(MemorySegment at, long offset, int family) {
    byte[] bytes = new byte[family == Layout.FAMILY_IPV6 ? 16 : 4];
    MemorySegment.copy(at, JAVA_BYTE, offset, bytes, 0, bytes.length);
    return of(bytes);
  }

  /** An IPv4 address that lies in memory as this little-endian number. */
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

  /** The first 64 bits of an IPv6 address as a number; of IPv4 0. */
  public static long high(byte[] address) {
    return address.length == 16 ? ByteBuffer.wrap(address).getLong() : 0;
  }

  /** The last 64 bits of an IPv6 address as a number, or an IPv4 address as one. */
  public static long low(byte[] address) {
    return address.length == 16
        ? ByteBuffer.wrap(address, 8, 8).getLong()
        : Integer.toUnsignedLong(ByteBuffer.wrap(address).getInt());
  }

  /** The address of these two numbers, of the same family as another one. */
  public static InetAddress of(long high, long low, InetAddress family) {
    return family instanceof Inet6Address
        ? of(ByteBuffer.allocate(16).putLong(high).putLong(low).array())
        : of(ByteBuffer.allocate(4).putInt((int) low).array());
  }

  /** The address's words as little-endian numbers; IPv4 has one. */
  private static ByteBuffer words(byte[] address) {
    return ByteBuffer.wrap(address).order(ByteOrder.LITTLE_ENDIAN);
  }

  /** An IPv6 address in the key of a service or server: {@code addr_hash} of endpoint.h. */
  public static int endpointHash(byte[] address) {
    ByteBuffer words = words(address);
    long sum = words.getLong() * Layout.SECOND_HASH + words.getLong() * Layout.SERVICE_HASH;
    return (int) (sum >>> 32);
  }

  /** An IPv6 client in the key of a connection: {@code flow_client_hash6} of flow.h. */
  public static int clientHash(byte[] address, Secrets secrets) {
    ByteBuffer words = words(address);
    return clientHash(words.getLong(), words.getLong(), secrets);
  }

  /** The hash of a client whose address is given in two halves, as in memory. */
  public static int clientHash(long first, long second, Secrets secrets) {
    return (int) ((first * secrets.first() + second * secrets.second()) >>> 32);
  }

  /**
   * The hash that places a connection's key: {@code flow_hash} of flow.h.
   *
   * @param endpoint the service's key
   */
  public static long flowHash(long key, long endpoint, Secrets secrets) {
    return (key & 0xffff_ffff_ffffL) * secrets.flow() + endpoint * Layout.SERVICE_HASH;
  }

  /** An address with all but its first bits set to 0. */
  public static byte[] prefix(byte[] address, int bits) {
    byte[] kept = address.clone();
    for (int i = 0; i < kept.length; i++) {
      int here = Math.clamp(bits - i * 8L, 0, 8);
      kept[i] = (byte) (kept[i] & 0xff00 >> here);
    }
    return kept;
  }
}

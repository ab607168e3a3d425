package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.INT;
import static dev.sluice.linux.socket.InternetChecksum.LONG;
import static dev.sluice.linux.socket.InternetChecksum.SHORT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.socket.InternetChecksum;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;

/**
 * Encodes adverts in the form that a raw socket sends (RFC 3768 5, RFC 5798 5).
 *
 * <p>For IPv4 the output includes the IP header, because sluice, like keepalived, sets the
 * identification field itself and never sets "don't fragment". For IPv6 the kernel adds the IP
 * header, so the output is only the VRRP message. {@link AdvertTemplate} encodes an advert once and
 * reuses the result.
 */
public final class AdvertEncoder {
  /** The size in bytes of an IPv4 header without options. */
  public static final int IP_HEADER = 20;

  /** The size in bytes of an IPv6 header. */
  public static final int IPV6_HEADER = 40;

  /** The size in bytes of the fixed part of a VRRP message. */
  public static final int VRRP_HEADER = 8;

  /**
   * The size in bytes of the authentication data of version 2, which is present with every
   * authentication type.
   */
  public static final int AUTH_DATA = 8;

  /** The type of service of adverts: class selector 6, internetwork control. */
  public static final int TOS = 0xc0;

  /** The maximum size in bytes of a VRRP message. */
  static final int MAX_MESSAGE = VRRP_HEADER + 16 * Advert.MAX_ADDRESSES + AUTH_DATA;

  /** The maximum size in bytes of an encoded packet, including an AH header and an HMAC trailer. */
  public static final int MAX_PACKET =
      IP_HEADER + IpsecAhAuthenticator.LENGTH + MAX_MESSAGE + AdvertHmacAuthenticator.TRAILER;

  private AdvertEncoder() {}

  /**
   * Writes the IPv6 header that the kernel would add, followed by the message. Returns the slice of
   * {@code out} that holds the packet.
   */
  public static MemorySegment withIpv6Header(
      MemorySegment message, InetAddress from, InetAddress to, int hopLimit, MemorySegment out) {
    out.asByteBuffer()
        .putInt(6 << 28 | TOS << 20)
        .putShort((short) message.byteSize())
        .put((byte) Advert.IP_PROTOCOL)
        .put((byte) hopLimit)
        .put(from.getAddress())
        .put(to.getAddress())
        .put(message.asByteBuffer());
    return out.asSlice(0, IPV6_HEADER + message.byteSize());
  }

  /**
   * The IP-level parameters with which an advert is sent to one destination. Source and destination
   * must be of the same family.
   *
   * @param ttl the IPv4 TTL; for IPv6, the socket sets the hop limit
   * @param identification the IPv4 identification, 1 to 65535
   * @param group the multicast group, which replaces the destination in {@link
   *     ChecksumStyle#PSEUDO_HEADER_OF_GROUP}
   */
  public record Envelope(
      InetAddress source,
      InetAddress destination,
      int ttl,
      int identification,
      ChecksumStyle checksum,
      InetAddress group) {

    boolean ipv4() {
      return AddressBits.isIpv4(source);
    }
  }

  /**
   * Writes the packet at the start of {@code out}. An IPsec Authentication Header (AH) is written
   * without its sequence number and signature, and no HMAC trailer is written.
   *
   * @return the length of the packet in bytes
   * @throws IllegalArgumentException if IPv4 and IPv6 addresses are mixed
   */
  public static int encode(Advert advert, Envelope envelope, MemorySegment out) {
    boolean ipv4 = envelope.ipv4();
    if (AddressBits.isIpv4(envelope.destination()) != ipv4) {
      throw new IllegalArgumentException(envelope + ": addresses of two families");
    }
    int offset = messageOffset(ipv4, advert.authentication());
    int messageLength = messageLength(ipv4, advert.version(), advert.addresses().size());
    writeMessage(advert, ipv4, out, offset);
    long sum =
        InternetChecksum.sum(out, offset, messageLength)
            + pseudoHeaderSum(advert.version(), envelope, messageLength);
    out.set(SHORT, offset + 6, (short) InternetChecksum.fold(sum));
    int length = offset + messageLength;
    if (ipv4) {
      writeIpv4Header(advert, envelope, length, out);
    }
    return length;
  }

  /**
   * Returns the unfolded sum of the pseudo header, or 0 if the checksum covers only the message.
   */
  static long pseudoHeaderSum(int version, Envelope envelope, int messageLength) {
    InetAddress source = envelope.source();
    InetAddress destination = envelope.destination();
    if (!envelope.ipv4()) {
      return ipv6PseudoHeader(
          AddressBits.high(source),
          AddressBits.low(source),
          AddressBits.high(destination),
          AddressBits.low(destination),
          messageLength);
    }
    if (version == 2) {
      return 0;
    }
    return switch (envelope.checksum()) {
      case PLAIN -> 0;
      case PSEUDO_HEADER ->
          ipv4PseudoHeader(
              Ipv4AddressBits.toInt(source), Ipv4AddressBits.toInt(destination), messageLength);
      case PSEUDO_HEADER_OF_GROUP ->
          ipv4PseudoHeader(
              Ipv4AddressBits.toInt(source),
              Ipv4AddressBits.toInt(envelope.group()),
              messageLength);
    };
  }

  /** Returns the offset of the VRRP message in an encoded packet. */
  static int messageOffset(boolean ipv4, AdvertAuthentication authentication) {
    if (!ipv4) {
      return 0;
    }
    return authentication instanceof AdvertAuthentication.Ah
        ? IP_HEADER + IpsecAhAuthenticator.LENGTH
        : IP_HEADER;
  }

  /**
   * Returns the size in bytes of a message with this many addresses. Only version 2 over IPv4
   * includes authentication data.
   */
  public static int messageLength(boolean ipv4, int version, int addresses) {
    return VRRP_HEADER + (ipv4 ? 4 : 16) * addresses + (ipv4 && version == 2 ? AUTH_DATA : 0);
  }

  private static void writeIpv4Header(
      Advert advert, Envelope envelope, int length, MemorySegment out) {
    boolean ah = advert.authentication() instanceof AdvertAuthentication.Ah;
    int source = Ipv4AddressBits.toInt(envelope.source());
    // The fields of RFC 791 in order. 0x45 is version 4 with a header of five 32-bit words. The
    // checksum at offset 10 is zero while it is computed.
    out.set(JAVA_BYTE, 0, (byte) 0x45);
    out.set(JAVA_BYTE, 1, (byte) TOS);
    out.set(SHORT, 2, (short) length);
    out.set(SHORT, 4, (short) envelope.identification());
    out.set(SHORT, 6, (short) 0);
    out.set(JAVA_BYTE, 8, (byte) envelope.ttl());
    out.set(JAVA_BYTE, 9, (byte) (ah ? IpsecAhAuthenticator.IP_PROTOCOL : Advert.IP_PROTOCOL));
    out.set(SHORT, 10, (short) 0);
    out.set(INT, 12, source);
    out.set(INT, 16, Ipv4AddressBits.toInt(envelope.destination()));
    out.set(SHORT, 10, (short) InternetChecksum.fold(InternetChecksum.sum(out, 0, IP_HEADER)));
    if (ah) {
      // The AH fields are next header, length in 32-bit words minus 2, reserved, and the SPI, which
      // is the source address. The sequence number and the signature are filled in later.
      out.set(JAVA_BYTE, IP_HEADER, (byte) Advert.IP_PROTOCOL);
      out.set(JAVA_BYTE, IP_HEADER + 1, (byte) (IpsecAhAuthenticator.LENGTH / 4 - 2));
      out.set(SHORT, IP_HEADER + 2, (short) 0);
      out.set(INT, IP_HEADER + 4, source);
      out.asSlice(IP_HEADER + 8, 16).fill((byte) 0);
    }
  }

  private static void writeMessage(Advert advert, boolean ipv4, MemorySegment out, int offset) {
    // The first byte holds the version and the packet type, which is always 1 (ADVERTISEMENT).
    out.set(JAVA_BYTE, offset, (byte) ((advert.version() << 4) | 1));
    out.set(JAVA_BYTE, offset + 1, (byte) advert.virtualRouterId());
    out.set(JAVA_BYTE, offset + 2, (byte) advert.priority());
    out.set(JAVA_BYTE, offset + 3, (byte) advert.addresses().size());
    if (advert.version() == 2) {
      out.set(JAVA_BYTE, offset + 4, (byte) advert.authentication().type());
      out.set(JAVA_BYTE, offset + 5, (byte) (advert.intervalCentis() / 100));
    } else {
      out.set(SHORT, offset + 4, (short) (advert.intervalCentis() & 0xfff));
    }
    // The checksum is zero until the caller has computed it.
    out.set(SHORT, offset + 6, (short) 0);
    long position = (long) offset + VRRP_HEADER;
    for (InetAddress address : advert.addresses()) {
      if (AddressBits.isIpv4(address) != ipv4) {
        throw new IllegalArgumentException(
            Addresses.text(address) + " in an " + (ipv4 ? "IPv4" : "IPv6") + " advert");
      }
      position += AddressBits.write(address, out, position);
    }
    if (ipv4 && advert.version() == 2) {
      out.set(
          LONG,
          position,
          switch (advert.authentication()) {
            case AdvertAuthentication.None(), AdvertAuthentication.Ah() -> 0L;
            case AdvertAuthentication.SimplePassword(long octets) -> octets;
          });
    }
  }

  /** Returns the unfolded sum of the IPv4 pseudo header of RFC 5798 5.2.8. */
  static long ipv4PseudoHeader(int source, int destination, int length) {
    return (source >>> 16)
        + (source & 0xffff)
        + (destination >>> 16)
        + (destination & 0xffff)
        + Advert.IP_PROTOCOL
        + (long) length;
  }

  /** Returns the unfolded sum of the IPv6 pseudo header of RFC 8200 8.1 for a VRRP message. */
  static long ipv6PseudoHeader(
      long sourceHigh, long sourceLow, long destinationHigh, long destinationLow, int length) {
    return sumOfWords(sourceHigh)
        + sumOfWords(sourceLow)
        + sumOfWords(destinationHigh)
        + sumOfWords(destinationLow)
        + Advert.IP_PROTOCOL
        + (long) length;
  }

  /** Returns the sum of the four 16-bit words of a long. */
  private static long sumOfWords(long bits) {
    return (bits >>> 48) + (bits >>> 32 & 0xffff) + (bits >>> 16 & 0xffff) + (bits & 0xffff);
  }
}

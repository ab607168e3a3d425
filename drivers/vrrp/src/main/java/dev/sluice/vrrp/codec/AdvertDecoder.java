package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.INT;
import static dev.sluice.linux.socket.InternetChecksum.LONG;
import static dev.sluice.linux.socket.InternetChecksum.SHORT;
import static dev.sluice.vrrp.codec.AdvertEncoder.IPV6_HEADER;
import static dev.sluice.vrrp.codec.AdvertEncoder.IP_HEADER;
import static dev.sluice.vrrp.codec.AdvertEncoder.VRRP_HEADER;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.vrrp.VrrpCounter;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the fields of a received VRRP packet in place, without copying the packet.
 *
 * <p>The input is what a raw socket delivers: an IPv4 packet with its IP header, or the bare VRRP
 * message of an IPv6 packet. A decoder is reused, and refers to one packet until the next {@link
 * #load4} or {@link #load6}. It checks only that the headers are present; {@link AdvertValidator}
 * decides whether an instance accepts the advert. This class is not thread-safe.
 */
public final class AdvertDecoder {
  MemorySegment packet = MemorySegment.NULL;
  int length;
  boolean ipv4;

  /** Whether the packet has an IPsec Authentication Header (IP protocol 51). */
  boolean hasAhHeader;

  /** The offset of the VRRP message within the packet. */
  int messageOffset;

  int hopLimit;
  long sourceHigh;
  long sourceLow;
  long destinationHigh;
  long destinationLow;

  /** Creates a decoder that has no packet loaded. */
  public AdvertDecoder() {}

  /**
   * Loads an IPv4 or IPv6 packet that includes its IP header. Returns false if the packet is too
   * short.
   */
  public boolean load(MemorySegment ipPacket) {
    int bytes = (int) ipPacket.byteSize();
    // The high four bits of the first byte are the IP version.
    if (bytes < IPV6_HEADER || (ipPacket.get(JAVA_BYTE, 0) & 0xf0) != 0x60) {
      return load4(ipPacket, bytes);
    }
    // The IPv6 header has the hop limit at offset 7, the source at 8 and the destination at 24.
    return load6(
        ipPacket.asSlice(IPV6_HEADER),
        bytes - IPV6_HEADER,
        ipPacket.get(LONG, 8),
        ipPacket.get(LONG, 16),
        ipPacket.get(LONG, 24),
        ipPacket.get(LONG, 32),
        ipPacket.get(JAVA_BYTE, 7) & 0xff);
  }

  /**
   * Loads an IPv4 packet that includes its IP header.
   *
   * @param bytes the number of bytes received
   * @return whether the headers are complete; if not, the packet counts as {@link
   *     VrrpCounter#TRUNCATED}
   */
  public boolean load4(MemorySegment buffer, int bytes) {
    packet = buffer;
    length = bytes;
    ipv4 = true;
    if (bytes < IP_HEADER + VRRP_HEADER) {
      return false;
    }
    int versionAndIhl = buffer.get(JAVA_BYTE, 0) & 0xff;
    int ipHeaderBytes = (versionAndIhl & 0xf) * 4;
    if (versionAndIhl >> 4 != 4 || ipHeaderBytes < IP_HEADER) {
      return false;
    }
    // The IPv4 header has the TTL at offset 8, the protocol at 9, and the addresses at 12 and 16.
    hasAhHeader = (buffer.get(JAVA_BYTE, 9) & 0xff) == IpsecAhAuthenticator.IP_PROTOCOL;
    messageOffset = hasAhHeader ? ipHeaderBytes + IpsecAhAuthenticator.LENGTH : ipHeaderBytes;
    // With AH, IP options are rejected: keepalived sends none, and the signature (ICV) is defined
    // without them.
    if (bytes < messageOffset + VRRP_HEADER || (hasAhHeader && ipHeaderBytes != IP_HEADER)) {
      return false;
    }
    hopLimit = buffer.get(JAVA_BYTE, 8) & 0xff;
    sourceHigh = 0;
    sourceLow = buffer.get(INT, 12) & 0xffff_ffffL;
    destinationHigh = 0;
    destinationLow = buffer.get(INT, 16) & 0xffff_ffffL;
    return true;
  }

  /**
   * Loads the VRRP message of an IPv6 packet, with the IP header fields that the kernel reports
   * separately.
   *
   * @return whether the VRRP header is complete; if not, the packet counts as {@link
   *     VrrpCounter#TRUNCATED}
   */
  public boolean load6(
      MemorySegment buffer,
      int bytes,
      long fromHigh,
      long fromLow,
      long toHigh,
      long toLow,
      int hops) {
    packet = buffer;
    length = bytes;
    ipv4 = false;
    hasAhHeader = false;
    messageOffset = 0;
    hopLimit = hops;
    sourceHigh = fromHigh;
    sourceLow = fromLow;
    destinationHigh = toHigh;
    destinationLow = toLow;
    return bytes >= VRRP_HEADER;
  }

  /** Returns the virtual router ID, 0 to 255. */
  public int virtualRouterId() {
    return packet.get(JAVA_BYTE, messageOffset + 1) & 0xff;
  }

  /** Returns whether the packet is IPv4. */
  public boolean ipv4() {
    return ipv4;
  }

  /** Returns the upper half of the source address, as defined by {@link AddressBits}. */
  public long sourceHigh() {
    return sourceHigh;
  }

  /** Returns the lower half of the source address, as defined by {@link AddressBits}. */
  public long sourceLow() {
    return sourceLow;
  }

  /** Returns the source address. Each call allocates a new object. */
  public InetAddress source() {
    return AddressBits.of(ipv4, sourceHigh, sourceLow);
  }

  /** Returns the destination address. Each call allocates a new object. */
  public InetAddress destination() {
    return AddressBits.of(ipv4, destinationHigh, destinationLow);
  }

  /** Returns the IPv4 TTL or the IPv6 hop limit. */
  public int hopLimit() {
    return hopLimit;
  }

  /** Returns the VRRP version. */
  public int version() {
    return (packet.get(JAVA_BYTE, messageOffset) & 0xf0) >> 4;
  }

  /** Returns the sender's priority. */
  public int priority() {
    return packet.get(JAVA_BYTE, messageOffset + 2) & 0xff;
  }

  int addressCount() {
    return packet.get(JAVA_BYTE, messageOffset + 3) & 0xff;
  }

  /**
   * Returns the advert interval in hundredths of a second. Version 2 sends whole seconds in one
   * byte, and version 3 sends centiseconds in 12 bits.
   */
  public int intervalCentis() {
    return version() == 2
        ? (packet.get(JAVA_BYTE, messageOffset + 5) & 0xff) * 100
        : packet.get(SHORT, messageOffset + 4) & 0xfff;
  }

  /**
   * Returns the listed addresses, or as many of them as a truncated packet contains. Each call
   * allocates new objects.
   */
  public List<InetAddress> addresses() {
    int count = Math.min(addressCount(), (length - messageOffset - VRRP_HEADER) / (ipv4 ? 4 : 16));
    List<InetAddress> list = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      list.add(AddressBits.of(ipv4, addressHigh(i), addressLow(i)));
    }
    return list;
  }

  long addressHigh(int i) {
    return ipv4 ? 0 : packet.get(LONG, messageOffset + VRRP_HEADER + 16L * i);
  }

  long addressLow(int i) {
    return ipv4
        ? packet.get(INT, messageOffset + VRRP_HEADER + 4L * i) & 0xffff_ffffL
        : packet.get(LONG, messageOffset + VRRP_HEADER + 16L * i + 8);
  }

  boolean isMulticast() {
    return AddressBits.isMulticast(ipv4, destinationHigh, destinationLow);
  }

  /** Returns the Total Length field of the IPv4 header. */
  int ipTotalLength() {
    return packet.get(SHORT, 2) & 0xffff;
  }

  /** Returns the unsigned byte at an offset from the start of the VRRP message. */
  int octet(int offset) {
    return packet.get(JAVA_BYTE, messageOffset + offset) & 0xff;
  }
}

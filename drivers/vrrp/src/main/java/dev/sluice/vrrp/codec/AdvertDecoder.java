package dev.sluice.vrrp.codec;

import static dev.sluice.vrrp.codec.AdvertEncoder.IPV6_HEADER;
import static dev.sluice.vrrp.codec.AdvertEncoder.IP_HEADER;
import static dev.sluice.vrrp.codec.AdvertEncoder.VRRP_HEADER;
import static dev.sluice.vrrp.codec.InternetChecksum.INT;
import static dev.sluice.vrrp.codec.InternetChecksum.LONG;
import static dev.sluice.vrrp.codec.InternetChecksum.SHORT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.vrrp.VrrpCounter;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads packets as a raw socket delivers them: of IPv4 with its header, of IPv6 the message. It
 * holds one packet until the next {@link #load4} or {@link #load6}; {@link AdvertCheck} says
 * whether an instance accepts it.
 */
public final class AdvertDecoder {
  MemorySegment packet = MemorySegment.NULL;
  int length;
  boolean ipv4;

  /** Whether it came as IP protocol 51, with an authentication header. */
  boolean sealed;

  /** The offset of the VRRP message. */
  int at;

  int hopLimit;
  long sourceHigh;
  long sourceLow;
  long destinationHigh;
  long destinationLow;

  /** A decoder; one thread's. */
  public AdvertDecoder() {}

  /** Takes a packet of either family with its IP header; false: it is too short. */
  public boolean load(MemorySegment whole) {
    int bytes = (int) whole.byteSize();
    if (bytes < IPV6_HEADER || (whole.get(JAVA_BYTE, 0) & 0xf0) != 0x60) {
      return load4(whole, bytes);
    }
    return load6(
        whole.asSlice(IPV6_HEADER),
        bytes - IPV6_HEADER,
        whole.get(LONG, 8),
        whole.get(LONG, 16),
        whole.get(LONG, 24),
        whole.get(LONG, 32),
        whole.get(JAVA_BYTE, 7) & 0xff);
  }

  /**
   * Takes an IPv4 packet.
   *
   * @param bytes received
   * @return whether it has the headers; false: {@link VrrpCounter#TRUNCATED}
   */
  public boolean load4(MemorySegment from, int bytes) {
    packet = from;
    length = bytes;
    ipv4 = true;
    if (bytes < IP_HEADER + VRRP_HEADER) {
      return false;
    }
    int first = from.get(JAVA_BYTE, 0) & 0xff;
    int header = (first & 0xf) * 4;
    if (first >> 4 != 4 || header < IP_HEADER) {
      return false;
    }
    sealed = (from.get(JAVA_BYTE, 9) & 0xff) == AhAssociation.IP_PROTOCOL;
    at = sealed ? header + AhAssociation.LENGTH : header;
    // keepalived writes no options, and the seal is defined without them.
    if (bytes < at + VRRP_HEADER || (sealed && header != IP_HEADER)) {
      return false;
    }
    hopLimit = from.get(JAVA_BYTE, 8) & 0xff;
    sourceHigh = 0;
    sourceLow = from.get(INT, 12) & 0xffff_ffffL;
    destinationHigh = 0;
    destinationLow = from.get(INT, 16) & 0xffff_ffffL;
    return true;
  }

  /**
   * Takes the message of an IPv6 packet, with what the kernel tells of its header.
   *
   * @return whether it has the header; false: {@link VrrpCounter#TRUNCATED}
   */
  public boolean load6(
      MemorySegment from,
      int bytes,
      long fromHigh,
      long fromLow,
      long toHigh,
      long toLow,
      int hops) {
    packet = from;
    length = bytes;
    ipv4 = false;
    sealed = false;
    at = 0;
    hopLimit = hops;
    sourceHigh = fromHigh;
    sourceLow = fromLow;
    destinationHigh = toHigh;
    destinationLow = toLow;
    return bytes >= VRRP_HEADER;
  }

  /** The virtual router id, 0..255. */
  public int virtualRouterId() {
    return packet.get(JAVA_BYTE, at + 1) & 0xff;
  }

  /** Whether the packet is IPv4. */
  public boolean ipv4() {
    return ipv4;
  }

  /** {@link AddressBits} of the sender. */
  public long sourceHigh() {
    return sourceHigh;
  }

  /** {@link AddressBits} of the sender. */
  public long sourceLow() {
    return sourceLow;
  }

  /** The sender; an object each call. */
  public InetAddress source() {
    return AddressBits.of(ipv4, sourceHigh, sourceLow);
  }

  /** To whom it was sent; an object each call. */
  public InetAddress destination() {
    return AddressBits.of(ipv4, destinationHigh, destinationLow);
  }

  /** TTL or hop limit. */
  public int hopLimit() {
    return hopLimit;
  }

  /** Version of the message. */
  public int version() {
    return (packet.get(JAVA_BYTE, at) & 0xf0) >> 4;
  }

  /** Priority in the message. */
  public int priority() {
    return packet.get(JAVA_BYTE, at + 2) & 0xff;
  }

  int count() {
    return packet.get(JAVA_BYTE, at + 3) & 0xff;
  }

  /** Interval in hundredths of a second. */
  public int intervalCentis() {
    return version() == 2
        ? (packet.get(JAVA_BYTE, at + 5) & 0xff) * 100
        : packet.get(SHORT, at + 4) & 0xfff;
  }

  /** The addresses, as many as the packet holds; objects each call. */
  public List<InetAddress> addresses() {
    int count = Math.min(count(), (length - at - VRRP_HEADER) / (ipv4 ? 4 : 16));
    List<InetAddress> list = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      list.add(AddressBits.of(ipv4, addressHigh(i), addressLow(i)));
    }
    return list;
  }

  long addressHigh(int i) {
    return ipv4 ? 0 : packet.get(LONG, at + VRRP_HEADER + 16L * i);
  }

  long addressLow(int i) {
    return ipv4
        ? packet.get(INT, at + VRRP_HEADER + 4L * i) & 0xffff_ffffL
        : packet.get(LONG, at + VRRP_HEADER + 16L * i + 8);
  }

  boolean multicast() {
    return AddressBits.multicast(ipv4, destinationHigh, destinationLow);
  }

  /** The whole length that the IPv4 header names. */
  int headerLength() {
    return packet.get(SHORT, 2) & 0xffff;
  }

  /** An octet of the message, which begins at 0. */
  int octet(int offset) {
    return packet.get(JAVA_BYTE, at + offset) & 0xff;
  }
}

package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.INT;
import static dev.sluice.linux.socket.InternetChecksum.LONG;
import static dev.sluice.linux.socket.InternetChecksum.SHORT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.socket.InternetChecksum;
import java.lang.foreign.MemorySegment;
import java.net.Inet6Address;

/**
 * Encodes the unsolicited neighbor advertisement (RFC 4861 7.2.6) that a new master sends for an
 * IPv6 virtual address. It is the IPv6 counterpart of {@link GratuitousArp}.
 *
 * <p>The frame has keepalived's form: it goes from the virtual address itself to all nodes, and has
 * the override flag and the target link-layer address option.
 */
public final class NeighborAdvertisement {
  /** The size of the Ethernet frame in bytes. */
  public static final int LENGTH = 86;

  private static final int ETHERNET_HEADER_BYTES = 14;
  private static final int IPV6_HEADER_BYTES = 40;
  private static final int ICMP_OFFSET = ETHERNET_HEADER_BYTES + IPV6_HEADER_BYTES;
  private static final int ICMP_BYTES = 32;
  private static final int PROTOCOL_ICMPV6 = 58;
  private static final int ROUTER_FLAG = 0x8000_0000;
  private static final int OVERRIDE_FLAG = 0x2000_0000;

  private NeighborAdvertisement() {}

  /**
   * Writes the frame at the start of {@code out}.
   *
   * @param mac the six-byte MAC address of the interface that has the address
   * @param router whether that interface forwards IPv6, which sets the router flag
   * @return {@link #LENGTH}
   */
  public static int encode(byte[] mac, Inet6Address address, boolean router, MemorySegment out) {
    long high = AddressBits.high(address);
    long low = AddressBits.low(address);
    // The Ethernet destination is 33:33:00:00:00:01, the MAC address of the all-nodes group
    // ff02::1.
    out.set(SHORT, 0, (short) 0x3333);
    out.set(INT, 2, 1);
    for (int i = 0; i < 6; i++) {
      out.set(JAVA_BYTE, 6 + i, mac[i]);
      out.set(JAVA_BYTE, ICMP_OFFSET + 26 + i, mac[i]);
    }
    // The EtherType, followed by the IPv6 header: version, payload length, next header, hop limit,
    // source and destination.
    out.set(SHORT, 12, (short) 0x86dd);
    out.set(INT, ETHERNET_HEADER_BYTES, 0x6000_0000);
    out.set(SHORT, ETHERNET_HEADER_BYTES + 4, (short) ICMP_BYTES);
    out.set(JAVA_BYTE, ETHERNET_HEADER_BYTES + 6, (byte) PROTOCOL_ICMPV6);
    out.set(JAVA_BYTE, ETHERNET_HEADER_BYTES + 7, (byte) 255);
    out.set(LONG, ETHERNET_HEADER_BYTES + 8, high);
    out.set(LONG, ETHERNET_HEADER_BYTES + 16, low);
    out.set(LONG, ETHERNET_HEADER_BYTES + 24, 0xff02_0000_0000_0000L);
    out.set(LONG, ETHERNET_HEADER_BYTES + 32, 1L);
    // The ICMPv6 message: type 136 (neighbor advertisement), code, checksum, flags and target.
    out.set(JAVA_BYTE, ICMP_OFFSET, (byte) 136);
    out.set(JAVA_BYTE, ICMP_OFFSET + 1, (byte) 0);
    out.set(SHORT, ICMP_OFFSET + 2, (short) 0);
    out.set(INT, ICMP_OFFSET + 4, OVERRIDE_FLAG | (router ? ROUTER_FLAG : 0));
    out.set(LONG, ICMP_OFFSET + 8, high);
    out.set(LONG, ICMP_OFFSET + 16, low);
    // Option 2 (target link-layer address), with a length of one 8-byte unit.
    out.set(JAVA_BYTE, ICMP_OFFSET + 24, (byte) 2);
    out.set(JAVA_BYTE, ICMP_OFFSET + 25, (byte) 1);
    // The checksum includes a pseudo header of both addresses, the length and the protocol.
    long sum =
        InternetChecksum.sum(out, ETHERNET_HEADER_BYTES + 8, 32)
            + ICMP_BYTES
            + PROTOCOL_ICMPV6
            + InternetChecksum.sum(out, ICMP_OFFSET, ICMP_BYTES);
    out.set(SHORT, ICMP_OFFSET + 2, (short) InternetChecksum.fold(sum));
    return LENGTH;
  }
}

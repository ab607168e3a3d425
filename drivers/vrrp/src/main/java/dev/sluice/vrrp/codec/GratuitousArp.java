package dev.sluice.vrrp.codec;

import static dev.sluice.linux.socket.InternetChecksum.INT;
import static dev.sluice.linux.socket.InternetChecksum.SHORT;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;

/**
 * Encodes the gratuitous ARP frame with which a new master makes the hosts and switches on the link
 * send an IPv4 virtual address to it.
 *
 * <p>The frame has keepalived's form: it is a broadcast request whose sender and target IP are both
 * the virtual address, and whose target hardware address is all ones.
 */
public final class GratuitousArp {
  /** The size of the frame in bytes. The network driver pads it to Ethernet's minimum. */
  public static final int LENGTH = 42;

  private GratuitousArp() {}

  /**
   * Writes the frame at the start of {@code out}.
   *
   * @param mac the six-byte MAC address of the interface that has the address
   * @return {@link #LENGTH}
   */
  public static int encode(byte[] mac, Inet4Address address, MemorySegment out) {
    int ip = Ipv4AddressBits.toInt(address);
    // The Ethernet destination and source, and ARP's sender and target hardware addresses.
    for (int i = 0; i < 6; i++) {
      out.set(JAVA_BYTE, i, (byte) 0xff);
      out.set(JAVA_BYTE, 6 + i, mac[i]);
      out.set(JAVA_BYTE, 22 + i, mac[i]);
      out.set(JAVA_BYTE, 32 + i, (byte) 0xff);
    }
    // In order: EtherType ARP, hardware type Ethernet, protocol type IPv4, the two address lengths,
    // the operation "request", and the sender and target IP addresses (RFC 826).
    out.set(SHORT, 12, (short) 0x0806);
    out.set(SHORT, 14, (short) 1);
    out.set(SHORT, 16, (short) 0x0800);
    out.set(JAVA_BYTE, 18, (byte) 6);
    out.set(JAVA_BYTE, 19, (byte) 4);
    out.set(SHORT, 20, (short) 1);
    out.set(INT, 28, ip);
    out.set(INT, 38, ip);
    return LENGTH;
  }
}

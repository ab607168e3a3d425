package dev.sluice.linux.socket;

import dev.sluice.linux.MacAddress;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/**
 * Builds the packets of probes, with their checksums. A probe needs its own headers if it chooses
 * what the kernel would otherwise choose, such as the next hop's MAC address or the TCP flags.
 */
public final class ProbePackets {
  public static final int ETHERNET_BYTES = 14;
  public static final int ETHER_TYPE_ARP = 0x0806;
  public static final int TCP_BYTES = 20;
  public static final int TCP = 6;
  public static final int ICMPV6 = 58;
  private static final int ICMP = 1;
  private static final short DONT_FRAGMENT = 0x4000;

  private ProbePackets() {}

  /** Returns the EtherType of an IP version. */
  public static int etherType(boolean ipv4) {
    return ipv4 ? 0x0800 : 0x86dd;
  }

  /** Returns a TCP header without options, whose acknowledgment number is 0. */
  public static byte[] tcp(
      InetSocketAddress from, InetSocketAddress to, int sequence, int flags, int window) {
    ByteBuffer header =
        ByteBuffer.allocate(TCP_BYTES)
            .putShort((short) from.getPort())
            .putShort((short) to.getPort())
            .putInt(sequence)
            .putInt(0)
            .put((byte) ((TCP_BYTES / 4) << 4))
            .put((byte) flags)
            .putShort((short) window);
    long pseudoHeader = sum(from.getAddress(), to.getAddress()) + TCP + TCP_BYTES;
    return setChecksum(header.array(), 16, pseudoHeader);
  }

  /** Sets the checksum of an ICMP or ICMPv6 message, and returns the message's IP packet. */
  public static byte[] icmp(InetAddress from, InetAddress to, int ttl, byte[] message) {
    boolean ipv4 = from instanceof Inet4Address;
    long pseudoHeader = ipv4 ? 0 : sum(from, to) + ICMPV6 + message.length;
    return ip(from, to, ttl, ipv4 ? ICMP : ICMPV6, setChecksum(message, 2, pseudoHeader));
  }

  /** Returns an IPv4 packet (RFC 791) that must not be fragmented, or an IPv6 packet (RFC 8200). */
  public static byte[] ip(InetAddress from, InetAddress to, int ttl, int protocol, byte[] payload) {
    boolean ipv4 = from instanceof Inet4Address;
    ByteBuffer header =
        ByteBuffer.allocate((ipv4 ? 12 : 8) + from.getAddress().length + to.getAddress().length);
    int length = header.capacity() + payload.length;
    if (ipv4) {
      header.putInt(0x4500_0000 | length).putShort((short) 0).putShort(DONT_FRAGMENT);
      header.put((byte) ttl).put((byte) protocol).putShort((short) 0);
    } else {
      header.putInt(0x6000_0000).putShort((short) payload.length);
      header.put((byte) protocol).put((byte) ttl);
    }
    byte[] bytes = header.put(from.getAddress()).put(to.getAddress()).array();
    return ByteBuffer.allocate(length)
        .put(ipv4 ? setChecksum(bytes, 10, 0) : bytes)
        .put(payload)
        .array();
  }

  /** Writes the Ethernet frame of an IP packet, and returns the frame's length. */
  public static int frame(MacAddress from, MacAddress to, byte[] packet, MemorySegment out) {
    short type = (short) etherType(packet[0] >> 4 == 4);
    return out.asByteBuffer()
        .put(to.bytes())
        .put(from.bytes())
        .putShort(type)
        .put(packet)
        .position();
  }

  /**
   * Writes the frame of an ARP probe (RFC 5227 section 1.1), and returns the frame's length. Its
   * sender is 0.0.0.0, so no ARP cache changes.
   */
  public static int arpProbe(
      MacAddress from, MacAddress to, Inet4Address target, MemorySegment out) {
    return out.asByteBuffer()
        .put(to.bytes())
        .put(from.bytes())
        .putShort((short) ETHER_TYPE_ARP)
        // Hardware Ethernet, protocol IPv4, address lengths 6 and 4, operation request.
        .putLong(0x0001_0800_0604_0001L)
        .put(from.bytes())
        // The sender's IP address, and the target's MAC address.
        .put(new byte[10])
        .put(target.getAddress())
        .position();
  }

  /**
   * Fills in a checksum field that is still 0, and returns {@code bytes}.
   *
   * @param pseudoHeader the unfolded sum of what the checksum covers besides {@code bytes}
   */
  public static byte[] setChecksum(byte[] bytes, int offset, long pseudoHeader) {
    int checksum = InternetChecksum.fold(pseudoHeader + InternetChecksum.sum(bytes));
    return ByteBuffer.wrap(bytes).putShort(offset, (short) checksum).array();
  }

  private static long sum(InetAddress from, InetAddress to) {
    return InternetChecksum.sum(from.getAddress()) + InternetChecksum.sum(to.getAddress());
  }
}

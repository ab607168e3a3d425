package dev.sluice.diagnose.symptom;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.MacAddress;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Writes frames that ask for the owner of an address without a sender's address, so that no
 * neighbour table changes: an ARP probe (RFC 5227 section 1.1) and the neighbour solicitation of
 * duplicate address detection (RFC 4862 section 5.4.2). Also reads the answers.
 */
final class AddressProbe {
  static final int ARP = 0x0806;
  private static final int ARP_BYTES = 42;
  private static final int NDP_BYTES = 78;
  private static final int ICMP = 54;

  /** Limit of a frame's length, in bytes. */
  static final int ROOM = 128;

  private AddressProbe() {}

  /** A machine's claim to an address. */
  record Claim(InetAddress address, MacAddress mac) {}

  /** Writes a probe; returns its length in bytes. */
  static int write(MacAddress from, InetAddress about, MemorySegment out) {
    out.fill((byte) 0);
    byte[] mac = from.bytes();
    byte[] target = about.getAddress();
    put(out, 6, mac);
    if (about instanceof Inet4Address) {
      put(out, 0, MacAddress.BROADCAST.bytes());
      put(out, 12, new byte[] {8, 6, 0, 1, 8, 0, 6, 4, 0, 1});
      put(out, 22, mac);
      put(out, 38, target);
      return ARP_BYTES;
    }
    byte[] group = new byte[16]; // solicited-node multicast, ff02::1:ffXX:XXXX
    group[0] = (byte) 0xff;
    group[1] = 2;
    group[11] = 1;
    group[12] = (byte) 0xff;
    System.arraycopy(target, 13, group, 13, 3);
    put(out, 0, new byte[] {0x33, 0x33, group[12], group[13], group[14], group[15]});
    put(out, 12, new byte[] {(byte) 0x86, (byte) 0xdd, 0x60, 0, 0, 0, 0, 24, 58, (byte) 255});
    put(out, 38, group);
    out.set(JAVA_BYTE, ICMP, (byte) 135);
    put(out, ICMP + 8, target);
    int sum = checksum(out);
    put(out, ICMP + 2, new byte[] {(byte) (sum >>> 8), (byte) sum});
    return NDP_BYTES;
  }

  /**
   * The checksum of RFC 4443 section 2.3: over the addresses, the length, the protocol and the
   * message.
   */
  private static int checksum(MemorySegment frame) {
    long sum = 24 + 58;
    for (int at = 22; at < NDP_BYTES; at += 2) {
      sum += (frame.get(JAVA_BYTE, at) & 0xff) << 8 | (frame.get(JAVA_BYTE, at + 1) & 0xff);
    }
    while (sum >>> 16 != 0) {
      sum = (sum & 0xffff) + (sum >>> 16);
    }
    return (int) ~sum & 0xffff;
  }

  /** Reads the claim of an ARP frame; null: none. */
  static @Nullable Claim fromArp(MemorySegment frame, int length) {
    if (length < ARP_BYTES) {
      return null;
    }
    InetAddress sender = address(frame, 28, 4);
    return sender.isAnyLocalAddress() ? null : new Claim(sender, mac(frame, 22));
  }

  /** Reads the claim of an ICMPv6 message: an advertisement with its target's hardware address. */
  static @Nullable Claim fromIcmp(MemorySegment message, int length) {
    boolean advertisement =
        length >= 32
            && message.get(JAVA_BYTE, 0) == (byte) 136
            && message.get(JAVA_BYTE, 24) == 2
            && message.get(JAVA_BYTE, 25) == 1;
    return advertisement ? new Claim(address(message, 8, 16), mac(message, 26)) : null;
  }

  private static InetAddress address(MemorySegment frame, int at, int bytes) {
    try {
      return InetAddress.getByAddress(frame.asSlice(at, bytes).toArray(JAVA_BYTE));
    } catch (java.net.UnknownHostException e) {
      throw new IllegalStateException(e); // 4 and 16 bytes are addresses
    }
  }

  private static MacAddress mac(MemorySegment frame, int at) {
    return MacAddress.of(frame.asSlice(at, 6).toArray(JAVA_BYTE));
  }

  private static void put(MemorySegment out, int at, byte[] bytes) {
    MemorySegment.copy(bytes, 0, out, JAVA_BYTE, at, bytes.length);
  }
}

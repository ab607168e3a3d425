package dev.sluice.diagnose.symptom;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.socket.ProbePackets;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the packets that ask for the owner of an IP address, and decodes the replies. {@link
 * AddressClaimProbe} sends and receives them. The requests are {@link ProbePackets#arpProbe} and an
 * ordinary neighbor solicitation, whose replies go to this host alone.
 *
 * <p>The solicitation of duplicate address detection, which has no source address, must not be
 * used. Its reply goes to all nodes and overrides their neighbor entries (RFC 4861 section 7.2.4),
 * so a killed master that still has the address would draw the clients back.
 */
final class AddressProbeCodec {
  static final int NDP_HOP_LIMIT = 255;
  private static final int ARP_BYTES = 42;
  private static final int NDP_BYTES = 32;

  /** Limit of a frame's length, in bytes. */
  static final int MAX_FRAME_BYTES = 128;

  private AddressProbeCodec() {}

  /** A machine's claim to an address. */
  record Claim(InetAddress address, MacAddress mac) {}

  /**
   * Writes the ICMPv6 message of a solicitation; returns its length in bytes. The kernel adds the
   * source and the checksum.
   */
  static int writeSolicitation(MacAddress from, InetAddress about, MemorySegment out) {
    out.fill((byte) 0);
    out.set(JAVA_BYTE, 0, (byte) 135);
    put(out, 8, about.getAddress());
    put(out, 24, new byte[] {1, 1});
    put(out, 26, from.bytes());
    return NDP_BYTES;
  }

  /** Writes the whole frame of a solicitation for one MAC address; returns its length in bytes. */
  static int writeUnicastSolicitation(
      MacAddress from, InetAddress source, MacAddress to, InetAddress about, MemorySegment out) {
    byte[] message = new byte[NDP_BYTES];
    int _ = writeSolicitation(from, about, MemorySegment.ofArray(message));
    return ProbePackets.frame(
        from, to, ProbePackets.icmp(source, about, NDP_HOP_LIMIT, message), out);
  }

  /** The solicited-node multicast group of an IPv6 address, ff02::1:ffXX:XXXX. */
  static InetAddress solicitedNodes(InetAddress about) {
    byte[] group = InetAddress.ofLiteral("ff02::1:ff00:0").getAddress();
    System.arraycopy(about.getAddress(), 13, group, 13, 3);
    return address(MemorySegment.ofArray(group), 0, group.length);
  }

  /**
   * Returns the sender's addresses from an ARP frame, or null if the frame is too short or is
   * itself a probe.
   */
  static @Nullable Claim fromArp(MemorySegment frame, int length) {
    if (length < ARP_BYTES) {
      return null;
    }
    InetAddress sender = address(frame, 28, 4);
    return sender.isAnyLocalAddress() ? null : new Claim(sender, mac(frame, 22));
  }

  /**
   * Returns the claim in a neighbor advertisement that includes its target's MAC address, or null
   * for any other ICMPv6 message.
   */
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

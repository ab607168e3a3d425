package dev.sluice.plane.xdp;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Cuts IP packets into fragments, and puts them together as a receiver does. */
final class Reassembly {
  private static final class Pending {
    final byte[] payload = new byte[1 << 14];
    final BitSet there = new BitSet();
    int length = -1;
    boolean overlaps;
  }

  private final Map<Integer, Pending> pending = new HashMap<>();

  static boolean isIpv6(byte[] ip) {
    return (ip[0] & 0xff) >> 4 == 6;
  }

  /** Bytes of a header without options or extensions. */
  static int header(byte[] ip) {
    return isIpv6(ip) ? 40 : 20;
  }

  /** One fragment of a whole packet, with its payload from `from` to `to`. */
  static byte[] fragment(byte[] ip, int id, int from, int to) {
    int header = header(ip);
    boolean more = header + to < ip.length;
    byte[] part = Arrays.copyOfRange(ip, header + from, header + to);
    if (isIpv6(ip)) {
      return packet(ip, Ip6.FRAGMENT, Ip6.fragment(ip[6], from, more, id, part));
    }
    ByteBuffer fragment = ByteBuffer.wrap(packet(ip, ip[9], part));
    fragment.putShort(4, (short) id).putShort(6, (short) ((more ? Ip4.MORE : 0) | from / 8));
    return withHeaderChecksum(fragment.array());
  }

  /** The whole packets that these make. */
  static List<byte[]> of(List<byte[]> packets) {
    Reassembly reassembly = new Reassembly();
    List<byte[]> whole = new ArrayList<>();
    for (byte[] ip : packets) {
      byte[] done = reassembly.add(ip);
      if (done != null) {
        whole.add(done);
      }
    }
    return whole;
  }

  /**
   * The whole packet, once this completes it. In IPv4 newer bytes replace older ones (RFC 791); in
   * IPv6 an overlap discards the packet (RFC 8200, 4.5).
   */
  byte @Nullable [] add(byte[] ip) {
    ByteBuffer b = ByteBuffer.wrap(ip);
    boolean ipv6 = isIpv6(ip);
    if (ipv6 ? ip[6] != Ip6.FRAGMENT : (b.getShort(6) & 0x3fff) == 0) {
      return ip;
    }
    int id = ipv6 ? b.getInt(44) : b.getShort(4);
    int offset = ipv6 ? b.getShort(42) & 0xfff8 : (b.getShort(6) & 0x1fff) * 8;
    boolean more = ipv6 ? (ip[43] & 1) != 0 : (b.getShort(6) & Ip4.MORE) != 0;
    int header = ipv6 ? 48 : 20;
    int end = offset + ip.length - header;
    Pending p = pending.computeIfAbsent(id, _ -> new Pending());
    p.overlaps |= ipv6 && !p.there.get(offset, end).isEmpty();
    System.arraycopy(ip, header, p.payload, offset, end - offset);
    p.there.set(offset, end);
    p.length = more ? p.length : end;
    if (p.overlaps || p.length < 0 || p.there.nextClearBit(0) < p.length) {
      return null;
    }
    pending.remove(id);
    return packet(ip, ip[ipv6 ? 40 : 9], Arrays.copyOf(p.payload, p.length));
  }

  /** A whole packet between the same addresses. */
  private static byte[] packet(byte[] like, int protocol, byte[] payload) {
    int header = header(like);
    ByteBuffer b = ByteBuffer.allocate(header + payload.length).put(like, 0, header).put(payload);
    if (isIpv6(like)) {
      return b.putShort(4, (short) payload.length).put(6, (byte) protocol).array();
    }
    return withHeaderChecksum(b.putShort(2, (short) b.capacity()).putShort(6, (short) 0).array());
  }

  private static byte[] withHeaderChecksum(byte[] ip) {
    ByteBuffer b = ByteBuffer.wrap(ip).putShort(10, (short) 0);
    return b.putShort(10, (short) ~Ip4.sum(ip, 0, 20, 0)).array();
  }
}

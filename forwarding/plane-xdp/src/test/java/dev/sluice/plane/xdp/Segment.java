package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A TCP segment, in the words of who sends it.
 *
 * @param options bytes, in fours
 */
@SuppressWarnings("ArrayRecordComponent") // compared by nobody
record Segment(
    String from,
    int port,
    String to,
    int toPort,
    long sequence,
    long acknowledges,
    int flags,
    byte[] options,
    byte[] data) {
  private static final int TCP = 6;

  /** Reads a packet whose checksums have to be right. */
  static Segment of(byte[] ip) {
    boolean ipv6 = (ip[0] & 0xff) >> 4 == 6;
    int at = ipv6 ? 40 : (ip[0] & 15) * 4;
    int address = ipv6 ? 16 : 4;
    int addresses = ipv6 ? 8 : 12;
    String from = text(Arrays.copyOfRange(ip, addresses, addresses + address));
    String to = text(Arrays.copyOfRange(ip, addresses + address, addresses + 2 * address));
    assertThat(ipv6 || Ip4.sum(ip, 0, at, 0) == 0xffff).as("IP's checksum").isTrue();
    assertThat(Ip4.sum(ip, at, ip.length - at, pseudo(from, to, ip.length - at)))
        .as("TCP's checksum from %s to %s", from, to)
        .isEqualTo(0xffff);
    ByteBuffer b = ByteBuffer.wrap(ip, at, ip.length - at).slice();
    int header = (b.get(12) & 0xf0) >> 2;
    return new Segment(
        from,
        b.getShort(0) & 0xffff,
        to,
        b.getShort(2) & 0xffff,
        b.getInt(4) & 0xffffffffL,
        b.getInt(8) & 0xffffffffL,
        b.get(13) & 0xff,
        Arrays.copyOfRange(ip, at + 20, at + header),
        Arrays.copyOfRange(ip, at + header, ip.length));
  }

  private static String text(byte[] address) {
    try {
      return Addresses.text(InetAddress.getByAddress(address));
    } catch (UnknownHostException e) {
      throw new AssertionError(e);
    }
  }

  private static int pseudo(String from, String to, int length) {
    byte[] a = Frame.address(from);
    byte[] b = Frame.address(to);
    return Ip4.sum(a, 0, a.length, 0) + Ip4.sum(b, 0, b.length, 0) + TCP + length;
  }

  byte[] packet() {
    int header = 20 + options.length;
    ByteBuffer b = ByteBuffer.allocate(header + data.length);
    b.putShort((short) port).putShort((short) toPort);
    b.putInt((int) sequence).putInt((int) acknowledges);
    b.put((byte) (header << 2)).put((byte) flags).putShort((short) 1000).putInt(0);
    b.put(options).put(data);
    int sum = Ip4.sum(b.array(), 0, b.capacity(), pseudo(from, to, b.capacity()));
    b.putShort(16, (short) ~sum);
    return from.contains(":")
        ? Ip6.packet(from, to, TCP, 64, b.array())
        : Ip4.packet(from, to, TCP, b.array());
  }

  /** What the other end sends. */
  Segment answer(long first, long received, int with) {
    return new Segment(to, toPort, from, port, first, received, with, new byte[0], new byte[0]);
  }

  /** The same end's next one. */
  Segment next(long first, long received, int with, byte... bytes) {
    return new Segment(from, port, to, toPort, first, received, with, new byte[0], bytes);
  }

  Segment with(byte... bytes) {
    return new Segment(from, port, to, toPort, sequence, acknowledges, flags, bytes, data);
  }
}

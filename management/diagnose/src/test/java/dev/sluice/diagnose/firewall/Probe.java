package dev.sluice.diagnose.firewall;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.socket.InternetChecksum;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A TCP or UDP packet, with everything that a rule can change in it.
 *
 * @param rest in hexadecimal, what follows the ports, with a checksum of 0
 */
record Probe(
    InetSocketAddress from, InetSocketAddress to, boolean tcp, int ttl, int tos, String rest) {
  static final int FIN = 1;
  static final int SYN = 2;
  static final int RST = 4;
  static final int PSH = 8;
  static final int ACK = 16;

  private static final int TTL = 60;
  private static final int TOS = 0x28;

  /** Returns a datagram whose payload is the serial number. */
  static Probe udp(InetSocketAddress from, InetSocketAddress to, int serial) {
    return new Probe(from, to, false, TTL, TOS, "000a0000%04x".formatted(serial));
  }

  /** Returns a segment whose window is the serial number. SYN brings an MSS, and PSH two bytes. */
  static Probe tcp(
      InetSocketAddress from, InetSocketAddress to, int serial, int flags, int seq, int ack) {
    boolean syn = (flags & SYN) != 0;
    String header = "%08x%08x%x0%02x%04x00000000".formatted(seq, ack, syn ? 6 : 5, flags, serial);
    String tail = syn ? "020405a0" : (flags & PSH) != 0 ? "6869" : "";
    return new Probe(from, to, true, TTL, TOS, header + tail);
  }

  /** Decodes an IP packet. Returns null unless it is TCP or UDP. */
  static @Nullable Probe decode(byte[] packet) {
    ByteBuffer in = ByteBuffer.wrap(packet);
    boolean ipv6 = packet[0] >> 4 == 6;
    int protocol = packet[ipv6 ? 6 : 9];
    if (protocol != 6 && protocol != 17) {
      return null;
    }
    int ports = ipv6 ? 40 : 20;
    int width = ipv6 ? 16 : 4;
    in.putShort(ports + (protocol == 6 ? 16 : 6), (short) 0);
    return new Probe(
        endpoint(in, ports - 2 * width, width, ports),
        endpoint(in, ports - width, width, ports + 2),
        protocol == 6,
        packet[ipv6 ? 7 : 8] & 0xff,
        (ipv6 ? in.getShort(0) >> 4 : packet[1]) & 0xff,
        HexFormat.of().formatHex(packet, ports + 4, packet.length));
  }

  private static InetSocketAddress endpoint(ByteBuffer in, int address, int width, int port) {
    byte[] bytes = new byte[width];
    in.get(address, bytes);
    return new InetSocketAddress(Addresses.of(bytes), in.getChar(port));
  }

  boolean ipv6() {
    return to.getAddress() instanceof Inet6Address;
  }

  String serial() {
    return tcp ? rest.substring(20, 24) : rest.substring(8);
  }

  /** Returns the packet after one hop, with these endpoints. */
  Probe forwarded(InetSocketAddress source, InetSocketAddress destination) {
    return new Probe(source, destination, tcp, ttl - 1, tos, rest);
  }

  byte[] encode() {
    byte[] source = from.getAddress().getAddress();
    byte[] destination = to.getAddress().getAddress();
    int protocol = tcp ? 6 : 17;
    ByteBuffer segment = ByteBuffer.allocate(4 + rest.length() / 2);
    segment.putChar((char) from.getPort()).putChar((char) to.getPort());
    segment.put(HexFormat.of().parseHex(rest));
    int length = segment.capacity();
    long sum = InternetChecksum.sum(source) + InternetChecksum.sum(destination) + protocol + length;
    int checksum = InternetChecksum.fold(sum + InternetChecksum.sum(segment.array()));
    segment.putChar(tcp ? 16 : 6, (char) (checksum == 0 ? 0xffff : checksum));
    ByteBuffer out = ByteBuffer.allocate((ipv6() ? 40 : 20) + length);
    if (ipv6()) {
      out.putInt(6 << 28 | tos << 20).putInt(length << 16 | protocol << 8 | ttl);
      out.put(source).put(destination);
    } else {
      out.putInt(0x45 << 24 | tos << 16 | out.capacity()).putInt(0x4000);
      out.putInt(ttl << 24 | protocol << 16).put(source).put(destination);
      out.putChar(10, (char) InternetChecksum.fold(InternetChecksum.sum(out.array())));
    }
    return out.put(segment.array()).array();
  }
}

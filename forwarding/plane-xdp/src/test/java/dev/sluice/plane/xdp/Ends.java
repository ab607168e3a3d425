package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A packet with its ends; TCP with these flags, or a datagram. */
record Ends(String from, int port, String to, int toPort, int flags) {
  static final int DATAGRAM = -1;

  boolean ipv6() {
    return from.contains(":");
  }

  /** In the other direction. */
  Ends back(int answer) {
    return new Ends(to, toPort, from, port, answer);
  }

  byte[] bytes() {
    return bytes(40);
  }

  byte[] bytes(int data) {
    if (ipv6()) {
      return flags == DATAGRAM
          ? Ip6.packet(from, to, Ip6.UDP, 64, Ip6.udp(from, port, to, toPort, data))
          : Ip6.packet(from, to, Ip6.TCP, 64, Ip6.tcp(from, port, to, toPort, flags, data));
    }
    return flags == DATAGRAM
        ? Ip4.packet(from, to, Ip4.UDP, Ip4.udp(from, port, to, toPort, data, true))
        : Ip4.packet(from, to, Ip4.TCP, Ip4.tcp(from, port, to, toPort, flags, data));
  }

  /** The ends of a packet that arrived, after checking its checksums. */
  static Ends of(byte[] ip) {
    boolean v6 = ip[0] >> 4 == 6;
    int l4 = v6 ? 40 : 20;
    int protocol = ip[v6 ? 6 : 9];
    String from = v6 ? address(ip, 8, 16) : address(ip, 12, 4);
    String to = v6 ? address(ip, 24, 16) : address(ip, 16, 4);
    if (v6) {
      assertThat(Ip6.valid(ip)).as("checksum").isTrue();
    } else {
      assertThat(Ip4.sum(ip, 0, 20, 0)).as("checksum of IP").isEqualTo(0xffff);
      int pseudo = Ip4.pseudo(from, to, protocol, ip.length - l4);
      assertThat(Ip4.sum(ip, l4, ip.length - l4, pseudo)).as("checksum").isEqualTo(0xffff);
    }
    int flags = protocol == Ip4.UDP ? DATAGRAM : ip[l4 + 13];
    return new Ends(from, Ip4.u16(ip, l4), to, Ip4.u16(ip, l4 + 2), flags);
  }

  /** A datagram of this call (SIP). */
  byte[] sip(String call) {
    byte[] text = ("x\r\nCall-ID: " + call + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII);
    byte[] ip = bytes(text.length);
    int l4 = ipv6() ? 40 : 20;
    System.arraycopy(text, 0, ip, l4 + 8, text.length);
    byte[] udp = Arrays.copyOfRange(ip, l4, ip.length);
    return ipv6()
        ? Ip6.packet(from, to, Ip6.UDP, 64, Ip6.checked(from, to, Ip6.UDP, udp, 6))
        : Ip4.packet(from, to, Ip4.UDP, Ip4.checked(from, to, udp));
  }

  /** An ICMP error. */
  static byte[] error(String from, String to, byte[] about) {
    return from.contains(":")
        ? Ip6.packet(from, to, Ip6.ICMP, 64, Ip6.icmp(from, to, 1, 0, about))
        : Ip4.packet(from, to, Ip4.ICMP, Ip4.icmp(3, 1, 0, about));
  }

  /** A packet's source. */
  static String source(byte[] ip) {
    return ip[0] >> 4 == 6 ? address(ip, 8, 16) : address(ip, 12, 4);
  }

  /** The ends of the packet that an error quotes, after checking all checksums. */
  static Ends quoted(byte[] ip) {
    boolean v6 = ip[0] >> 4 == 6;
    int icmp = v6 ? 40 : 20;
    if (v6) {
      assertThat(Ip6.valid(ip)).as("checksum of ICMPv6").isTrue();
    } else {
      assertThat(Ip4.sum(ip, icmp, ip.length - icmp, 0)).as("checksum of ICMP").isEqualTo(0xffff);
    }
    return of(Arrays.copyOfRange(ip, icmp + 8, ip.length));
  }

  private static String address(byte[] ip, int at, int bytes) {
    try {
      return text(InetAddress.getByAddress(Arrays.copyOfRange(ip, at, at + bytes)));
    } catch (UnknownHostException e) {
      throw new AssertionError(e);
    }
  }

  /** As tests write addresses. */
  private static String text(InetAddress address) {
    return address.getHostAddress().replaceFirst("(:0)+:", "::");
  }
}

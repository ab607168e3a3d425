package dev.sluice.plane.xdp;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/** The part of {@link Fuzz} that is about IPv6. */
final class Fuzz6 {
  static final String VIP = "2001:db8:9::9";
  static final String NAT_VIP = "2001:db8:9::a";
  private static final String CLIENT = "2001:db8:c::1";
  private static final String ROUTER = "2001:db8:f::1";

  private Fuzz6() {}

  static List<byte[]> seeds() {
    byte[] syn = Ip6.tcp(CLIENT, 40000, VIP, 80, Frame.SYN, 30);
    byte[] nat = Ip6.tcp(CLIENT, 40000, NAT_VIP, 80, Frame.SYN, 30);
    byte[] query = Ip6.udp(CLIENT, 40000, VIP, 53, 100);
    byte[] options = new byte[16 + syn.length];
    options[0] = 60; // hop by hop, then destination options, padding both
    options[2] = 1;
    options[3] = 4;
    options[8] = Ip6.TCP;
    options[10] = 1;
    options[11] = 4;
    System.arraycopy(syn, 0, options, 16, syn.length);
    return List.of(
        frame(VIP, Ip6.TCP, syn),
        frame(NAT_VIP, Ip6.TCP, nat),
        frame(VIP, Ip6.UDP, query),
        frame(VIP, 0, options),
        frame(VIP, Ip6.FRAGMENT, Ip6.fragment(Ip6.UDP, 0, true, 7, query)),
        frame(VIP, Ip6.FRAGMENT, Ip6.fragment(Ip6.UDP, 48, false, 7, query)),
        frame(VIP, Ip6.FRAGMENT, Ip6.fragment(Ip6.TCP, 0, false, 8, syn)),
        error(VIP, 2),
        error(NAT_VIP, 3));
  }

  private static byte[] frame(String to, int next, byte[] payload) {
    return Ip6.frame(Ip6.packet(CLIENT, to, next, 64, payload));
  }

  /** About a packet that this address sent to the client. */
  private static byte[] error(String vip, int type) {
    byte[] quoted =
        Ip6.packet(vip, CLIENT, Ip6.TCP, 60, Ip6.tcp(vip, 80, CLIENT, 40000, Frame.ACK, 8));
    byte[] message = Ip6.icmp(ROUTER, vip, type, type == 2 ? 1300 : 0, quoted);
    return Ip6.frame(Ip6.packet(ROUTER, vip, Ip6.ICMP, 64, message));
  }

  /** As {@link Fuzz#changeable}; the header begins at {@code ip}. */
  static BitSet changeable(byte[] f, int ip) {
    BitSet places = new BitSet();
    if (f.length < ip + 40
        || (f[ip] & 0xf0) != 0x60
        || ip + 40 + Ip4.u16(f, ip + 4) > f.length
        || (f[ip + 7] & 0xff) < 2) {
      return places;
    }
    int end = ip + 40 + Ip4.u16(f, ip + 4);
    int next = f[ip + 6] & 0xff;
    int at = ip + 40;
    boolean later = false;
    while (next == 0 || next == 43 || next == 60 || next == Ip6.FRAGMENT) {
      if (at + 8 > f.length) {
        return places;
      }
      later |= next == Ip6.FRAGMENT && (Ip4.u16(f, at + 2) & 0xfff8) != 0;
      int bytes = next == Ip6.FRAGMENT ? 8 : ((f[at + 1] & 0xff) + 1) * 8;
      next = f[at] & 0xff;
      at += bytes;
      if (later) {
        break;
      }
    }
    places.set(0, 12);
    places.set(ip + 7);
    places.set(ip + 24, ip + 40);
    if (later) {
      return places;
    }
    if (next == Ip6.ICMP) {
      changeableQuote(f, at, end, places);
    } else {
      int check = at + Fuzz.checksumAt(next);
      places.set(at + 2, at + 4);
      places.set(check, check + (next == Fuzz.SCTP ? 4 : 2));
    }
    return places;
  }

  private static void changeableQuote(byte[] f, int icmp, int end, BitSet places) {
    int quoted = icmp + 8;
    if (quoted + 48 > end) {
      places.clear();
      return;
    }
    int check = quoted + 40 + (f[quoted + 6] == Ip6.UDP ? 6 : 16);
    places.set(icmp + 2, icmp + 4);
    places.set(quoted + 8, quoted + 24);
    places.set(quoted + 40, quoted + 42);
    if (check + 2 <= end) {
      places.set(check, check + 2);
    }
  }

  /** As {@link Fuzz#isErrorAbout}. */
  static boolean isErrorAbout(byte[] sent, byte[] got, int ip) {
    int quoted = ip + 48;
    return got.length > quoted
        && got.length <= sent.length + 48
        && (got[ip] & 0xf0) == 0x60
        && got[ip + 6] == Ip6.ICMP
        && got[ip + 40] >= 1
        && got[ip + 40] <= 3
        && Arrays.equals(got, 0, 6, sent, 6, 12)
        && Arrays.equals(got, ip + 8, ip + 24, sent, ip + 24, ip + 40)
        && Arrays.equals(got, ip + 24, ip + 40, sent, ip + 8, ip + 24)
        && Arrays.equals(got, quoted, got.length, sent, ip, ip + got.length - quoted)
        && Ip6.valid(Arrays.copyOfRange(got, ip, got.length));
  }
}

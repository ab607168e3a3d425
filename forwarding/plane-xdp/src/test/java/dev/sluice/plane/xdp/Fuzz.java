package dev.sluice.plane.xdp;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Frames that are wrong in every way, the same for the same seed, and what a forwarder may change
 * of one: the reference that the programs are compared with.
 */
final class Fuzz {
  private static final String CLIENT = "198.51.100.1";
  private static final String VIP = "192.0.2.10";
  private static final String NAT_VIP = "192.0.2.11";

  /** By IP in IP, GUE and GRE. */
  static final List<String> TUNNEL_VIPS = List.of("192.0.2.12", "192.0.2.13", "192.0.2.14");

  static final int SCTP = 132;

  /** No frame is longer. */
  static final int MAX_LENGTH = 2048;

  private final Random random;
  private final List<byte[]> seeds;

  private Fuzz(long seed, List<byte[]> seeds) {
    this.random = new Random(seed);
    this.seeds = List.copyOf(seeds);
  }

  /** Packets of IPv6. */
  static Fuzz ipv6(long seed) {
    return new Fuzz(seed, Fuzz6.seeds());
  }

  /** For rarer services. */
  static Fuzz wildcards(long seed) {
    return new Fuzz(seed, FuzzWildcards.seeds());
  }

  /** For tunnels of IPv6, and for IPv6 in those of IPv4. */
  static Fuzz mixed(long seed) {
    return new Fuzz(seed, FuzzWildcards.mixed());
  }

  /** For servers behind tunnels. */
  static Fuzz tunnels(long seed) {
    List<byte[]> seeds = new ArrayList<>();
    for (String vip : TUNNEL_VIPS) {
      byte[] fromVip = Ip4.packet(vip, CLIENT, 6, Ip4.tcp(vip, 80, CLIENT, 40000, Frame.ACK, 8));
      byte[] syn = Ip4.tcp(CLIENT, 40000, vip, 80, Frame.SYN, 30);
      seeds.add(Ip4.frame(Ip4.packet(CLIENT, vip, Ip4.TCP, syn)));
      seeds.add(Ip4.frame(Ip4.packet(CLIENT, vip, Ip4.TCP, Ip4.MORE, 8, syn)));
      seeds.add(Ip4.frame(Ip4.packet(CLIENT, vip, Ip4.TCP, 20, 0, syn)));
      seeds.add(Ip4.frame(Ip4.packet("203.0.113.9", vip, Ip4.ICMP, Ip4.icmp(3, 4, 1300, fromVip))));
    }
    return new Fuzz(seed, seeds);
  }

  /** Packets of IPv4. */
  static Fuzz ipv4(long seed) {
    byte[] syn = Ip4.tcp(CLIENT, 40000, VIP, 80, Frame.SYN, 30);
    byte[] ack = Ip4.tcp(CLIENT, 40000, NAT_VIP, 80, Frame.ACK, 60);
    byte[] query = Ip4.udp(CLIENT, 40000, VIP, 53, 100, true);
    byte[] fromVip = Ip4.packet(VIP, CLIENT, 6, Ip4.tcp(VIP, 80, CLIENT, 40000, Frame.ACK, 8));
    byte[] fromNat =
        Ip4.packet(NAT_VIP, CLIENT, 6, Ip4.tcp(NAT_VIP, 80, CLIENT, 40000, Frame.ACK, 8));
    return new Fuzz(
        seed,
        List.of(
            Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.TCP, syn)),
            Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.TCP, 0x4000, 40, syn)),
            Ip4.frame(Ip4.packet(CLIENT, NAT_VIP, Ip4.TCP, 0x4000, 12, ack)),
            Ip4.frame(Ip4.packet(CLIENT, NAT_VIP, Ip4.TCP, syn)),
            Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.UDP, query)),
            Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.UDP, Ip4.MORE, 0, query)),
            Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.UDP, 20, 0, query)),
            Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.UDP, query), 100),
            Ip4.frame(Ip4.packet(CLIENT, VIP, Ip4.UDP, query), 7, 100),
            Ip4.frame(Ip4.packet("203.0.113.9", VIP, Ip4.ICMP, Ip4.icmp(3, 4, 1300, fromVip))),
            Ip4.frame(
                Ip4.packet("203.0.113.9", NAT_VIP, Ip4.ICMP, 0, 8, Ip4.icmp(11, 0, 0, fromNat)))));
  }

  /** A seed with a few bytes changed, cut, prolonged, or nothing but noise. */
  byte[] next() {
    byte[] seed = seeds.get(random.nextInt(seeds.size()));
    int kind = random.nextInt(16);
    int length = seed.length;
    if (kind < 4) {
      length = random.nextInt(14, seed.length + 1);
    } else if (kind == 4) {
      length = random.nextInt(seed.length, MAX_LENGTH);
    }
    byte[] frame = new byte[length];
    if (kind == 5) {
      random.nextBytes(frame);
    }
    System.arraycopy(seed, 0, frame, 0, kind == 5 ? 14 : Math.min(length, seed.length));
    int headers = Math.min(length, 110);
    for (int changes = random.nextInt(4); changes > 0; changes--) {
      // Beyond the MACs: another host's frame says little.
      int at = random.nextInt(100) == 0 ? random.nextInt(12) : random.nextInt(12, headers);
      frame[at] = (byte) (random.nextBoolean() ? random.nextInt() : frame[at] ^ 1 << at % 8);
    }
    return frame;
  }

  /** The places that forwarding this frame may change; empty when nobody may forward it. */
  static BitSet changeable(byte[] f) {
    BitSet places = new BitSet();
    int ip = 14;
    int type = Ip4.u16(f, 12);
    if (type == 0x86dd) {
      return Fuzz6.changeable(f, ip);
    }
    if (type != 0x0800 || f.length < ip + 20 || (f[ip] & 0xf0) != 0x40) {
      return places;
    }
    int header = (f[ip] & 0xf) * 4;
    int total = Ip4.u16(f, ip + 2);
    if (header < 20 || total < header || ip + total > f.length || (f[ip + 8] & 0xff) < 2) {
      return places;
    }
    places.set(0, 12);
    places.set(ip + 8);
    places.set(ip + 10, ip + 12);
    places.set(ip + 16, ip + 20);
    int l4 = ip + header;
    int protocol = f[ip + 9] & 0xff;
    if (protocol == Ip4.ICMP) {
      changeableQuote(f, l4, ip + total, places);
    } else if ((Ip4.u16(f, ip + 6) & 0x1fff) == 0) {
      places.set(l4 + 2, l4 + 4);
      int check = l4 + checksumAt(protocol);
      places.set(check, check + (protocol == SCTP ? 4 : 2));
    }
    return places;
  }

  /** The offset of the checksum in the layer above IP. */
  static int checksumAt(int protocol) {
    return switch (protocol) {
      case Ip4.UDP -> 6;
      case SCTP -> 8;
      default -> 16;
    };
  }

  /** Whether the second frame tells the sender of the first why it goes no further. */
  static boolean isErrorAbout(byte[] sent, byte[] got) {
    int ip = 14;
    if (Ip4.u16(sent, ip - 2) == 0x86dd) {
      return Fuzz6.isErrorAbout(sent, got, ip);
    }
    int quoted = ip + 28;
    if (got.length <= quoted || got.length > sent.length + 28 || got[ip] != 0x45) {
      return false;
    }
    boolean error = got[ip + 9] == Ip4.ICMP && (got[ip + 20] == 3 || got[ip + 20] == 11);
    return error
        && Arrays.equals(got, 0, 6, sent, 6, 12)
        && Arrays.equals(got, 12, ip, sent, 12, ip)
        && Arrays.equals(got, ip + 12, ip + 16, sent, ip + 16, ip + 20)
        && Arrays.equals(got, ip + 16, ip + 20, sent, ip + 12, ip + 16)
        && Arrays.equals(got, quoted, got.length, sent, ip, ip + got.length - quoted)
        && Ip4.sum(got, ip, 20, 0) == 0xffff
        && Ip4.sum(got, ip + 20, got.length - ip - 20, 0) == 0xffff;
  }

  /**
   * The frame inside, where this is one of a tunnel's that may go out: the outer header announces
   * exactly what is in it. Null: it is none, or a wrong one.
   */
  static byte @Nullable [] unwrapped(byte[] f) {
    if (f.length >= 74 && Ip4.u16(f, 12) == 0x86dd) {
      return f[38] == 0x20 && Ip4.u16(f, 42) == 2
          ? inside(f, 40, f[20], 40 + Ip4.u16(f, 18))
          : null;
    }
    if (f.length < 54 || Ip4.u16(f, 12) != 0x0800 || f[14] != 0x45 || f[30] != 10) {
      return null;
    }
    return Ip4.sum(f, 14, 20, 0) == 0xffff ? inside(f, 20, f[23], Ip4.u16(f, 16)) : null;
  }

  /** Behind an outer header of so many bytes, which announces so many altogether. */
  private static byte @Nullable [] inside(byte[] f, int header, int protocol, int announced) {
    int shim =
        switch (protocol) {
          case 4, 41 -> 0;
          case Ip4.UDP -> 12;
          case 47 -> (f[14 + header] & 0x80) != 0 ? 8 : 4;
          default -> -1;
        };
    int inside = 14 + header + shim;
    boolean v6 = shim >= 0 && (f[inside] & 0xf0) == 0x60;
    // Behind the packet a frame may have bytes that belong to nothing.
    if (shim < 0
        || announced
            != header + shim + (v6 ? 40 + Ip4.u16(f, inside + 4) : Ip4.u16(f, inside + 2))) {
      return null;
    }
    byte[] frame = new byte[f.length - header - shim];
    System.arraycopy(f, 0, frame, 0, 12);
    frame[12] = (byte) (v6 ? 0x86 : 0x08);
    frame[13] = (byte) (v6 ? 0xdd : 0x00);
    System.arraycopy(f, inside, frame, 14, frame.length - 14);
    return frame;
  }

  private static void changeableQuote(byte[] f, int icmp, int end, BitSet places) {
    if (icmp + 8 + 28 > end) {
      places.clear();
      return;
    }
    int quoted = icmp + 8;
    int ports = quoted + (f[quoted] & 0xf) * 4;
    places.set(icmp + 2, icmp + 4);
    places.set(quoted + 10, quoted + 16);
    places.set(ports, ports + 2);
    int check = ports + (f[quoted + 9] == Ip4.UDP ? 6 : 16);
    if (check + 2 <= end) {
      places.set(check, check + 2);
    }
  }
}

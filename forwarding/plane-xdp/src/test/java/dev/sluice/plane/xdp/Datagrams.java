package dev.sluice.plane.xdp;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** IPv4 packets as their receiver puts them together: out of tunnels, and whole. */
final class Datagrams {
  private static final int OFFSET = 0x1fff;
  private static final int MORE = 0x2000;

  private Datagrams() {}

  static boolean isFragment(byte[] ip) {
    return (ip[0] & 0xff) >> 4 == 4 && (Ip4.u16(ip, 6) & (OFFSET | MORE)) != 0;
  }

  /**
   * The packets that a server at the end of a tunnel gets. A tunnel's packet may be cut, or what is
   * in it: to the server it is the same.
   */
  static List<byte[]> received(List<byte[]> outer) {
    return whole(whole(outer).stream().map(Datagrams::unwrap).toList());
  }

  /** Whether it is a tunnel's: IP in IP, GUE, GRE. */
  static boolean isWrapped(byte[] ip) {
    return (ip[0] & 0xff) >> 4 == 4 && unwrap(ip).length < ip.length;
  }

  private static byte[] unwrap(byte[] ip) {
    int header = header(ip);
    int more =
        switch (ip[9]) {
          case 4 -> 0;
          case 47 -> ip[header] < 0 ? 8 : 4;
          case 17 -> 12;
          default -> -header;
        };
    int at = header + more;
    boolean inner = at > 0 && at < ip.length && (ip[at] & 0xff) >> 4 == 4;
    return inner ? Arrays.copyOfRange(ip, at, ip.length) : ip;
  }

  private static int header(byte[] ip) {
    return (ip[0] & 0xf) * 4;
  }

  /** In order of the first fragments, which is the order of all. */
  private static List<byte[]> whole(List<byte[]> packets) {
    Map<String, List<byte[]>> groups = new LinkedHashMap<>();
    for (byte[] ip : packets) {
      String whose =
          isFragment(ip)
              ? Ip4.address(ip, 12) + Ip4.address(ip, 16) + ip[9] + ":" + Ip4.u16(ip, 4)
              : "whole " + groups.size();
      groups.computeIfAbsent(whose, _ -> new ArrayList<>()).add(ip);
    }
    return groups.values().stream().map(Datagrams::join).toList();
  }

  private static byte[] join(List<byte[]> fragments) {
    byte[] first = fragments.getFirst();
    var all = new ByteArrayOutputStream();
    all.write(first, 0, header(first));
    for (byte[] f : fragments) {
      if (fragments.size() > 1 && (Ip4.u16(f, 6) & OFFSET) * 8 != all.size() - header(first)) {
        throw new AssertionError("a fragment is missing, or out of order");
      }
      all.write(f, header(f), f.length - header(f));
    }
    byte[] ip = all.toByteArray();
    put(ip, 2, ip.length);
    put(ip, 6, 0);
    put(ip, 10, 0);
    put(ip, 10, ~Ip4.sum(ip, 0, header(ip), 0));
    return ip;
  }

  private static void put(byte[] ip, int at, int word) {
    ip[at] = (byte) (word >> 8);
    ip[at + 1] = (byte) word;
  }
}

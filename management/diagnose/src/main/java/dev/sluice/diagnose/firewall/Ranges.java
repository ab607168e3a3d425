package dev.sluice.diagnose.firewall;

import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of addresses of one IP version.
 *
 * @param bounds ascending numbers; each pair is the first address of a range and the first address
 *     after it
 */
record Ranges(List<BigInteger> bounds) {
  static final Ranges NONE = new Ranges(List.of());
  static final Ranges ALL = new Ranges(List.of(BigInteger.ZERO, BigInteger.ONE.shiftLeft(128)));

  static Ranges of(InetAddress address) {
    return of(address, Addresses.width(address));
  }

  static Ranges of(InetAddress address, int prefixLength) {
    int hostBits = Addresses.width(address) - prefixLength;
    BigInteger first = number(address).shiftRight(hostBits).shiftLeft(hostBits);
    return new Ranges(List.of(first, first.add(BigInteger.ONE.shiftLeft(hostBits))));
  }

  /**
   * Parses an address, a prefix or a range such as {@code 10.0.0.1-10.0.0.9}. The result is empty
   * for the other IP version, and null for any other text.
   */
  static @Nullable Ranges parse(String text, boolean ipv6) {
    try {
      String[] parts = text.split("[-/]", 2);
      InetAddress first = InetAddress.ofLiteral(parts[0]);
      if (text.contains(":") != ipv6 || Addresses.width(first) != (ipv6 ? 128 : 32)) {
        return NONE;
      }
      if (text.contains("-")) {
        BigInteger end = number(InetAddress.ofLiteral(parts[1])).add(BigInteger.ONE);
        return end.compareTo(number(first)) > 0 ? new Ranges(List.of(number(first), end)) : NONE;
      }
      int bits = parts.length == 2 ? Integer.parseInt(parts[1]) : Addresses.width(first);
      return bits >= 0 && bits <= Addresses.width(first) ? of(first, bits) : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  static Ranges union(Collection<Ranges> sets) {
    var all = new ArrayList<List<BigInteger>>();
    for (Ranges set : sets) {
      for (int i = 0; i < set.bounds.size(); i += 2) {
        all.add(set.bounds.subList(i, i + 2));
      }
    }
    all.sort(Comparator.comparing(List::getFirst));
    var merged = new ArrayList<BigInteger>();
    for (List<BigInteger> range : all) {
      if (merged.isEmpty() || range.getFirst().compareTo(merged.getLast()) > 0) {
        merged.addAll(range);
      } else {
        merged.add(merged.removeLast().max(range.getLast()));
      }
    }
    return new Ranges(merged);
  }

  private static BigInteger number(InetAddress address) {
    return new BigInteger(1, address.getAddress());
  }

  boolean isEmpty() {
    return bounds.isEmpty();
  }

  boolean contains(InetAddress address) {
    int at = Collections.binarySearch(bounds, number(address));
    return (at >= 0 ? at + 1 : -at - 1) % 2 == 1;
  }

  /** Returns the number of addresses. */
  BigInteger size() {
    BigInteger sum = BigInteger.ZERO;
    for (int i = 0; i < bounds.size(); i += 2) {
      sum = sum.add(bounds.get(i + 1).subtract(bounds.get(i)));
    }
    return sum;
  }

  Ranges and(Ranges other) {
    if (isEmpty() || other.equals(ALL)) {
      return this;
    }
    return other.isEmpty() || equals(ALL) ? other : filter(other, true);
  }

  Ranges or(Ranges other) {
    return isEmpty() ? other : other.isEmpty() ? this : union(List.of(this, other));
  }

  Ranges minus(Ranges other) {
    return isEmpty() || other.isEmpty() ? this : filter(other, false);
  }

  /** Returns the addresses of this set that are inside the other set, or those outside it. */
  private Ranges filter(Ranges other, boolean inside) {
    var result = new ArrayList<BigInteger>();
    int i = 0;
    int j = 0;
    while (i < bounds.size()) {
      int order = j == other.bounds.size() ? -1 : bounds.get(i).compareTo(other.bounds.get(j));
      BigInteger at = order <= 0 ? bounds.get(i) : other.bounds.get(j);
      i += order <= 0 ? 1 : 0;
      j += order >= 0 ? 1 : 0;
      // After an odd number of bounds, the position is within a range.
      boolean kept = i % 2 == 1 && (j % 2 == 1) == inside;
      if (kept != (result.size() % 2 == 1)) {
        result.add(at);
      }
    }
    return new Ranges(result);
  }

  /** Returns the shortest list of prefixes that covers this set, up to a maximum number. */
  List<String> prefixes(boolean ipv6, int limit) {
    int width = ipv6 ? 128 : 32;
    var all = new ArrayList<String>();
    for (int i = 0; i < bounds.size(); i += 2) {
      BigInteger at = bounds.get(i);
      BigInteger end = bounds.get(i + 1).min(BigInteger.ONE.shiftLeft(width));
      while (at.compareTo(end) < 0 && all.size() < limit) {
        int aligned = at.signum() == 0 ? width : at.getLowestSetBit();
        int hostBits = Math.min(aligned, end.subtract(at).bitLength() - 1);
        // The additional top bit gives the array a fixed length.
        byte[] bytes = at.setBit(width).toByteArray();
        String address = Addresses.text(Addresses.of(Arrays.copyOfRange(bytes, 1, bytes.length)));
        all.add(hostBits == 0 ? address : address + "/" + (width - hostBits));
        at = at.add(BigInteger.ONE.shiftLeft(hostBits));
      }
    }
    return all;
  }
}

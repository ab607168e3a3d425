package dev.sluice.linux.netlink;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Divides all addresses into ranges in which no route or rule of this host begins or ends. The
 * kernel routes the addresses of a range alike, so one lookup can stand for thousands.
 */
public final class RouteRanges {
  private static final Comparator<byte[]> ORDER =
      (a, b) -> a.length != b.length ? a.length - b.length : Arrays.compareUnsigned(a, b);

  private final NavigableSet<byte[]> firsts = new TreeSet<>(ORDER);
  private final NavigableSet<byte[]> lasts = new TreeSet<>(ORDER);

  /** A range, by the nearest bounds. They are elements of the sets, so identity is enough. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Range(int length, byte @Nullable [] first, byte @Nullable [] last) {}

  RouteRanges() {}

  /** Reads the ranges, unless the host has more routes than this, as with a full BGP table. */
  public static Optional<RouteRanges> read(int maxRoutes) {
    // The client is not shared, because an abandoned listing leaves messages in its socket.
    try (var netlink = RtnetlinkClient.open()) {
      var ranges = new RouteRanges();
      netlink.rules().forEach(rule -> ranges.add(rule.to(), rule.toLength()));
      int[] count = {0};
      netlink.forEachRoute(route -> {
        if (++count[0] > maxRoutes) {
          throw new TooManyRoutes();
        }
        ranges.add(route.destination(), route.prefixLength());
      });
      return Optional.of(ranges);
    } catch (TooManyRoutes _) {
      return Optional.empty();
    }
  }

  private static final class TooManyRoutes extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  void add(@Nullable InetAddress network, int length) {
    if (network == null) {
      return;
    }
    byte[] first = network.getAddress();
    byte[] last = network.getAddress();
    for (int bit = length; bit < 8 * first.length; bit++) {
      first[bit / 8] &= (byte) ~(0x80 >> (bit % 8));
      last[bit / 8] |= (byte) (0x80 >> (bit % 8));
    }
    firsts.add(first);
    lasts.add(last);
  }

  /** Returns a key that is equal for the addresses of one range. */
  public Object rangeOf(InetAddress address) {
    byte[] bytes = address.getAddress();
    return new Range(bytes.length, firsts.floor(bytes), lasts.ceiling(bytes));
  }
}

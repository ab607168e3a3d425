package dev.sluice.api.ipvs;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/**
 * The order of ipvsadm's lists. It compares addresses by the sign of their difference in 32 bits,
 * so 192.168.0.1 comes before 10.0.0.1. That is no total order, which the JDK's sort would refuse:
 * hence a merge sort, as the C library's.
 */
public final class ListingOrder {
  private static final int WORDS = 4;

  private ListingOrder() {}

  /** An address is text, and read once instead of at each comparison. */
  private static final class Sortable<T> {
    private final T entry;
    private final int[] words = new int[WORDS];

    Sortable(T entry, String address) {
      this.entry = entry;
      if (!address.isEmpty()) {
        byte[] bytes = InetAddress.ofLiteral(address).getAddress();
        ByteBuffer.wrap(bytes).asIntBuffer().get(words, 0, bytes.length / Integer.BYTES);
      }
    }

    int minus(Sortable<T> other) {
      int difference = 0;
      for (int i = 0; i < WORDS && difference == 0; i++) {
        difference = words[i] - other.words[i];
      }
      return difference;
    }
  }

  /** A service, or a placeholder for one, with its key. */
  private record Keyed<T>(T service, IpvsKey key) {}

  /** The table with its services sorted; they are all read into memory. */
  public static IpvsTable sorted(IpvsTable table) {
    return new IpvsTable(
        table.size(),
        table.timeouts(),
        services(table.services(), s -> s.service().key()),
        table.connections(),
        table.daemons());
  }

  /** Services by mark (signed), family, protocol, address, port. */
  public static <T> List<T> services(List<T> services, Function<T, IpvsKey> key) {
    List<Sortable<Keyed<T>>> all =
        services.stream()
            .map(s -> new Keyed<>(s, key.apply(s)))
            .map(s -> new Sortable<>(s, s.key().address()))
            .toList();
    Comparator<Sortable<Keyed<T>>> order =
        Comparator.<Sortable<Keyed<T>>>comparingInt(s -> (int) s.entry.key().mark())
            .thenComparing(s -> s.entry.key().ipv6())
            .thenComparing(s -> s.entry.key().kind())
            .thenComparing(Sortable::minus)
            .thenComparingInt(s -> s.entry.key().port());
    return sorted(all, order).stream().map(Keyed::service).toList();
  }

  /** The servers of a service by address and port. */
  public static List<IpvsTable.Server> servers(IpvsTable.Service service) {
    Comparator<Sortable<IpvsTable.Server>> byAddress = Sortable::minus;
    // The original gets them from the kernel, which puts a new server in front.
    return sorted(
        service.servers().reversed().stream()
            .map(s -> new Sortable<>(s, s.server().address()))
            .toList(),
        byAddress.thenComparingInt(s -> s.entry.server().port()));
  }

  private static <T> List<T> sorted(List<Sortable<T>> all, Comparator<Sortable<T>> order) {
    return merged(all, order).stream().map(s -> s.entry).toList();
  }

  private static <T> List<T> merged(List<T> all, Comparator<T> order) {
    if (all.size() < 2) {
      return all;
    }
    List<T> left = merged(all.subList(0, all.size() / 2), order);
    List<T> right = merged(all.subList(all.size() / 2, all.size()), order);
    var both = new ArrayList<T>(all.size());
    int l = 0;
    int r = 0;
    while (l < left.size() && r < right.size()) {
      both.add(order.compare(left.get(l), right.get(r)) <= 0 ? left.get(l++) : right.get(r++));
    }
    both.addAll(left.subList(l, left.size()));
    both.addAll(right.subList(r, right.size()));
    return both;
  }
}

package dev.sluice.api.ipvs;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/**
 * Sorts services and real servers into the order in which the original {@code ipvsadm} lists them,
 * so that sluice's listings match.
 *
 * <p>{@code ipvsadm} compares two addresses by the sign of their 32-bit difference, so 192.168.0.1
 * comes before 10.0.0.1. That is not a total order, and the JDK's sort would reject it. This class
 * therefore has its own merge sort, like that of the C library.
 */
public final class IpvsListingSorter {
  private static final int ADDRESS_WORDS = 4;

  private IpvsListingSorter() {}

  /**
   * An entry with its address parsed into 32-bit words, so that the text is parsed once instead of
   * at each comparison.
   */
  private static final class Sortable<T> {
    private final T entry;
    private final int[] words = new int[ADDRESS_WORDS];

    Sortable(T entry, String address) {
      this.entry = entry;
      if (!address.isEmpty()) {
        byte[] bytes = InetAddress.ofLiteral(address).getAddress();
        ByteBuffer.wrap(bytes).asIntBuffer().get(words, 0, bytes.length / Integer.BYTES);
      }
    }

    int compareAddress(Sortable<T> other) {
      int difference = 0;
      for (int i = 0; i < ADDRESS_WORDS && difference == 0; i++) {
        difference = words[i] - other.words[i];
      }
      return difference;
    }
  }

  /** A service, or a placeholder for one, with its key. */
  private record Keyed<T>(T service, IpvsKey key) {}

  /** Returns the table with its services sorted. This reads all services into memory. */
  public static IpvsTable sorted(IpvsTable table) {
    return new IpvsTable(
        table.size(),
        table.timeouts(),
        services(table.services(), s -> s.service().key()),
        table.connections(),
        table.daemons());
  }

  /**
   * Sorts services by firewall mark (compared as a signed number), address family, protocol,
   * address and port.
   */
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
            .thenComparing(Sortable::compareAddress)
            .thenComparingInt(s -> s.entry.key().port());
    return sorted(all, order).stream().map(Keyed::service).toList();
  }

  /** Sorts the servers of a service by address and port. */
  public static List<IpvsTable.Server> servers(IpvsTable.Service service) {
    Comparator<Sortable<IpvsTable.Server>> byAddress = Sortable::compareAddress;
    // The original ipvsadm gets the servers from the kernel, which lists the newest first.
    return sorted(
        service.servers().reversed().stream()
            .map(s -> new Sortable<>(s, s.server().address()))
            .toList(),
        byAddress.thenComparingInt(s -> s.entry.server().port()));
  }

  private static <T> List<T> sorted(List<Sortable<T>> all, Comparator<Sortable<T>> order) {
    return mergeSort(all, order).stream().map(s -> s.entry).toList();
  }

  private static <T> List<T> mergeSort(List<T> all, Comparator<T> order) {
    if (all.size() < 2) {
      return all;
    }
    List<T> left = mergeSort(all.subList(0, all.size() / 2), order);
    List<T> right = mergeSort(all.subList(all.size() / 2, all.size()), order);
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

package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.global.Cluster.Director;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The networks of a cluster's sites. They follow from the file alone, so every director, {@code
 * check --director} and the simulator place a server in the same site.
 *
 * @param written the {@code network} lines, by site
 */
record SiteNetworks(List<Director> directors, Map<String, List<Net>> written) {
  private static final List<Integer> IPV4_LENGTHS = List.of(16, 24);
  private static final List<Integer> IPV6_LENGTHS = List.of(48, 64);

  /**
   * The written networks, else the /16 of each of its directors, or the /24 where another site has
   * a part of the /16. Empty: there is no other site, or the addresses do not tell them apart.
   */
  List<Net> of(String site) {
    List<Net> own = written.getOrDefault(site, List.of());
    if (!own.isEmpty()) {
      return own;
    }
    List<Net> taken = new ArrayList<>();
    written.values().forEach(taken::addAll);
    taken.removeIf(network -> network.bits() == 0);
    directors.stream()
        .filter(d -> !site.equals(d.site()))
        .forEach(d -> taken.add(new Net(d.address(), Addresses.width(d.address()))));
    List<List<Net>> choices =
        directors.stream()
            .filter(d -> site.equals(d.site()))
            .map(d -> free(d.address(), taken))
            .toList();
    return taken.isEmpty() || choices.contains(List.<Net>of())
        ? List.of()
        : choices.stream().map(List::getFirst).distinct().toList();
  }

  /** Two sites that cannot be told apart, as after a typo in a name, in words; null: none. */
  @Nullable String overlap() {
    for (Director one : directors) {
      Net network = Net.around(one.address(), lengths(one.address()).getLast());
      for (Director other : directors) {
        if (!Objects.equals(one.site(), other.site())
            && network.contains(other.address())
            && written.getOrDefault(one.site(), List.of()).isEmpty()) {
          return "%s of site %s and %s of site %s share the network %s"
              .formatted(one.name(), one.site(), other.name(), other.site(), network);
        }
      }
    }
    return null;
  }

  private static List<Integer> lengths(InetAddress director) {
    return director instanceof Inet4Address ? IPV4_LENGTHS : IPV6_LENGTHS;
  }

  private static List<Net> free(InetAddress director, List<Net> taken) {
    return lengths(director).stream()
        .map(bits -> Net.around(director, bits))
        .filter(network -> taken.stream().noneMatch(network::overlaps))
        .toList();
  }
}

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
 * Determines the networks of each site (data center) of a cluster, from its {@code network} lines
 * or else from its directors' addresses. The result depends only on the file, so every director,
 * {@code check --director} and the simulator assign a server to the same site.
 *
 * @param written the {@code network} lines, by site
 */
record SiteNetworks(List<Director> directors, Map<String, List<Net>> written) {
  private static final List<Integer> IPV4_LENGTHS = List.of(16, 24);
  private static final List<Integer> IPV6_LENGTHS = List.of(48, 64);

  /**
   * Returns the networks of a site. These are its {@code network} lines, or else the /16 of each of
   * its directors, or the /24 if another site uses a part of that /16. IPv6 uses /48 and /64. The
   * list is empty if there is no other site, or if the addresses do not distinguish the sites.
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
            .map(d -> unclaimedNetworks(d.address(), taken))
            .toList();
    return taken.isEmpty() || choices.contains(List.<Net>of())
        ? List.of()
        : choices.stream().map(List::getFirst).distinct().toList();
  }

  /**
   * Returns a message that names two sites whose directors share a network, as after a typo in a
   * site's name, or null if there are none.
   */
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

  private static List<Net> unclaimedNetworks(InetAddress director, List<Net> taken) {
    return lengths(director).stream()
        .map(bits -> Net.around(director, bits))
        .filter(network -> taken.stream().noneMatch(network::overlaps))
        .toList();
  }
}

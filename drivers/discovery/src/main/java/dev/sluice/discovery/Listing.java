package dev.sluice.discovery;

import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One answer of a source, and the rules by which it replaces the last good list. Pure.
 *
 * @param doubt why it may be only a part of the list; null: it is whole
 */
record Listing(List<FoundServer> servers, @Nullable Doubt doubt) {
  static final String NAME_SERVERS = "make the source list the servers' own addresses";

  /** A sign that an answer is cut off, and what to do about it. */
  record Doubt(String fact, String remedy) {}

  /**
   * A list that may be used.
   *
   * @param servers sorted; the best of them have priority 0
   * @param ignored names addresses that were left out; null: none were
   */
  record Accepted(List<FoundServer> servers, @Nullable String ignored) {}

  /**
   * The servers that can serve.
   *
   * @param last the last good list
   * @throws SourceException that list has to stay
   */
  Accepted accept(boolean ipv6, UnusableAddresses unusable, List<FoundServer> last)
      throws SourceException {
    List<FoundServer> usable = new ArrayList<>();
    List<InetAddress> refused = new ArrayList<>();
    for (FoundServer server : servers.stream().distinct().sorted(FoundServer.ORDER).toList()) {
      if (server.address() instanceof Inet6Address != ipv6) {
        continue;
      }
      if (unusable.reason(server.address()) == null) {
        usable.add(server);
      } else {
        refused.add(server.address());
      }
    }
    if (usable.isEmpty()) {
      throw refused.isEmpty()
          ? new SourceException(
              "it lists no server with " + (ipv6 ? "IPv6" : "IPv4"),
              "if that is intended, remove the source from the configuration")
          : new SourceException(
              "it lists only unusable addresses: " + name(refused, unusable), NAME_SERVERS);
    }
    if (usable.size() > FoundServers.MOST_SERVERS) {
      throw new SourceException(
          "it lists %d servers, but a service can have only %d"
              .formatted(usable.size(), FoundServers.MOST_SERVERS),
          "make the source list only the servers of this service");
    }
    if (doubt != null && !endpoints(servers).containsAll(endpoints(last))) {
      throw new SourceException(doubt.fact + ", and it would remove servers", doubt.remedy);
    }
    int best = usable.getFirst().priority();
    usable.replaceAll(s -> s.withPriority(s.priority() - best));
    return new Accepted(
        usable,
        refused.isEmpty()
            ? null
            : "addresses that cannot serve are ignored: " + name(refused, unusable));
  }

  private static String name(List<InetAddress> refused, UnusableAddresses unusable) {
    return Addresses.text(refused.getFirst())
        + " is "
        + unusable.reason(refused.getFirst())
        + (refused.size() == 1 ? "" : ", and " + (refused.size() - 1) + " more");
  }

  private static Set<InetSocketAddress> endpoints(List<FoundServer> servers) {
    return servers.stream().map(FoundServer::endpoint).collect(Collectors.toSet());
  }
}

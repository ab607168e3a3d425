package dev.sluice.discovery;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Wording;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The raw result of one DNS lookup or one read of a server file. {@link #accept} decides whether
 * the result may replace the source's last good list, so that an empty or truncated result does not
 * remove working servers. It does no I/O.
 *
 * @param truncationHint why the list may be incomplete, or null if nothing suggests that
 * @param ignoredColumns the quoted titles of the columns of a table that are not read
 */
record ServerListing(
    List<DiscoveredServer> servers,
    @Nullable TruncationHint truncationHint,
    List<String> ignoredColumns) {
  private static final String UNUSABLE_ADDRESS_REMEDY =
      "make the source list the servers' own addresses";
  private static final int MAX_NAMED_COLUMNS = 10;

  ServerListing(List<DiscoveredServer> servers, @Nullable TruncationHint truncationHint) {
    this(servers, truncationHint, List.of());
  }

  /** A sign that the list is truncated, and what the operator can do about it. */
  record TruncationHint(String fact, String remedy) {}

  /**
   * A list that may be used.
   *
   * @param servers the servers in canonical order; those of the best priority have priority 0
   * @param ignored the warnings about addresses and columns that were left out
   */
  record Accepted(List<DiscoveredServer> servers, List<Diagnosis> ignored) {}

  /**
   * Validates the list, and returns the usable servers of the given address family.
   *
   * @param last the last good list
   * @throws ServerSourceException if the last good list has to stay, because this list has no
   *     usable server, has too many, or may be truncated and would remove servers
   */
  Accepted accept(boolean ipv6, ServerAddressFilter unusable, List<DiscoveredServer> last)
      throws ServerSourceException {
    List<DiscoveredServer> usable = new ArrayList<>();
    List<InetAddress> refused = new ArrayList<>();
    for (DiscoveredServer server :
        servers.stream().distinct().sorted(DiscoveredServer.ORDER).toList()) {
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
          ? new ServerSourceException(
              "it lists no server with " + (ipv6 ? "IPv6" : "IPv4"),
              "if that is intended, remove the source from the configuration")
          : new ServerSourceException(
              "it lists only unusable addresses: " + describeRefused(refused, unusable),
              UNUSABLE_ADDRESS_REMEDY);
    }
    if (usable.size() > ServiceWithDiscoveredServers.MAX_SERVERS) {
      throw new ServerSourceException(
          "it lists %d servers, but a service can have only %d"
              .formatted(usable.size(), ServiceWithDiscoveredServers.MAX_SERVERS),
          "make the source list only the servers of this service");
    }
    if (truncationHint != null && !endpoints(servers).containsAll(endpoints(last))) {
      throw new ServerSourceException(
          truncationHint.fact + ", and it would remove servers", truncationHint.remedy);
    }
    int best = usable.getFirst().priority();
    usable.replaceAll(s -> s.withPriority(s.priority() - best));
    List<Diagnosis> ignored = new ArrayList<>();
    if (!refused.isEmpty()) {
      ignored.add(
          new Diagnosis(
              "addresses that cannot serve are ignored: " + describeRefused(refused, unusable),
              UNUSABLE_ADDRESS_REMEDY));
    }
    if (!ignoredColumns.isEmpty()) {
      ignored.add(
          new Diagnosis(
              "these columns are ignored: " + Wording.abbreviate(ignoredColumns, MAX_NAMED_COLUMNS),
              "delete them, or title them port, weight or name"));
    }
    return new Accepted(usable, ignored);
  }

  private static String describeRefused(List<InetAddress> refused, ServerAddressFilter unusable) {
    return Addresses.text(refused.getFirst())
        + " is "
        + unusable.reason(refused.getFirst())
        + (refused.size() == 1 ? "" : ", and " + (refused.size() - 1) + " more");
  }

  private static Set<InetSocketAddress> endpoints(List<DiscoveredServer> servers) {
    return servers.stream().map(DiscoveredServer::endpoint).collect(Collectors.toSet());
  }
}

package dev.sluice.discovery;

import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.discovery.ServerHealth.Status;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A virtual server whose discovered real servers have been added after its configured ones. If a
 * server appears twice, the first entry applies.
 *
 * <p>{@link #of} does the merging: it keeps the service within the server limit, and uses SRV
 * fallbacks only while no server of a better priority is usable. It does no I/O. The daemon's
 * {@code ServerDiscoveryService} calls it on the core thread.
 *
 * @param service the virtual server with all of its real servers
 * @param lists the list that was used from each source
 * @param warnings the first warning about each source, by the source's label
 */
public record ServiceWithDiscoveredServers(
    VirtualServer service,
    Map<Origin, List<DiscoveredServer>> lists,
    Map<String, Diagnosis> warnings) {
  /**
   * The eBPF data plane refuses a service with more servers, and would then drop the running
   * service.
   */
  static final int MAX_SERVERS = 16_384;

  /** Wraps a service that has no discovery source. */
  public static ServiceWithDiscoveredServers none(VirtualServer service) {
    return new ServiceWithDiscoveredServers(service, Map.of(), Map.of());
  }

  /**
   * Merges the discovered servers into a configured service.
   *
   * @param before the running service, or null. Its servers are kept as long as the result would
   *     have none, so that a reload from configured servers to a source does not empty the service
   */
  public static ServiceWithDiscoveredServers of(
      VirtualServer configured,
      @Nullable ServiceWithDiscoveredServers before,
      Function<Origin, List<DiscoveredServer>> found,
      ServerHealth health) {
    Map<String, Diagnosis> warnings = new LinkedHashMap<>();
    int capacity =
        MAX_SERVERS - health.addedServers() - (configured.pool().sorryServer() == null ? 0 : 1);
    Map<Origin, List<DiscoveredServer>> lists =
        listsWithinCapacity(
            configured, before == null ? Map.of() : before.lists, found, capacity, warnings);
    List<RealServer> running = before == null ? List.of() : before.service.realServers();
    Map<InetSocketAddress, RealServer> all = new LinkedHashMap<>();
    configured.realServers().forEach(real -> all.putIfAbsent(endpoint(real), real));
    for (ServerSource source : configured.sources()) {
      List<DiscoveredServer> list = lists.getOrDefault(source.origin(), List.of());
      String twice = duplicateWarning(source, list);
      if (twice != null) {
        warnings.putIfAbsent(
            source.origin().label(),
            new Diagnosis("real_server " + source + ": " + twice, "list it once"));
      }
      String port = ignoredPortWarning(source, list);
      if (port != null) {
        warnings.putIfAbsent(
            source.origin().label(),
            new Diagnosis("real_server " + source + ": " + port, portRemedy(source)));
      }
      selectByPriority(source, list, running, health).forEach(r -> all.putIfAbsent(endpoint(r), r));
    }
    VirtualServer resolved = configured.with(all.isEmpty() ? running : List.copyOf(all.values()));
    return new ServiceWithDiscoveredServers(
        before != null && resolved.equals(before.service) ? before.service : resolved,
        lists,
        warnings);
  }

  /**
   * Returns whether a source lists SRV fallbacks, so that the choice of servers depends on their
   * health.
   */
  public boolean hasFallbacks() {
    return lists.values().stream().anyMatch(l -> !l.isEmpty() && l.getLast().priority() > 0);
  }

  /**
   * Returns the newest list of each source, or the source's previous list if the newest would make
   * the service too large.
   */
  private static Map<Origin, List<DiscoveredServer>> listsWithinCapacity(
      VirtualServer configured,
      Map<Origin, List<DiscoveredServer>> last,
      Function<Origin, List<DiscoveredServer>> found,
      int capacity,
      Map<String, Diagnosis> warnings) {
    Map<Origin, List<DiscoveredServer>> newest = new LinkedHashMap<>();
    configured
        .sources()
        .forEach(source -> newest.put(source.origin(), found.apply(source.origin())));
    int total = count(configured, newest);
    if (total <= capacity) {
      return newest;
    }
    Map<Origin, List<DiscoveredServer>> kept =
        new HashMap<>(count(configured, last) <= capacity ? last : Map.of());
    kept.keySet().retainAll(newest.keySet());
    // Two passes, because a list that has shrunk may free capacity for an earlier list.
    for (int pass = 0; pass < 2; pass++) {
      newest.forEach((origin, list) -> {
        Map<Origin, List<DiscoveredServer>> tried = new HashMap<>(kept);
        tried.put(origin, list);
        if (count(configured, tried) <= capacity) {
          kept.put(origin, list);
        }
      });
    }
    newest.forEach((origin, list) -> {
      List<DiscoveredServer> used = kept.getOrDefault(origin, List.of());
      if (!used.equals(list)) {
        warnings.put(
            origin.label(),
            new Diagnosis(
                "real_server %s: with its %d servers %s would have %d, and has room for %d; %s"
                    .formatted(
                        origin.label(),
                        list.size(),
                        configured.key(),
                        total,
                        capacity,
                        used.isEmpty() ? "none of them is used" : "its previous list stays in use"),
                "shorten the lists, or split the service"));
      }
    });
    return kept;
  }

  private static int count(VirtualServer configured, Map<Origin, List<DiscoveredServer>> lists) {
    Set<InetSocketAddress> all = new HashSet<>();
    configured.realServers().forEach(real -> all.add(endpoint(real)));
    for (ServerSource source : configured.sources()) {
      lists.getOrDefault(source.origin(), List.of()).forEach(s -> all.add(endpoint(source, s)));
    }
    return all.size();
  }

  /**
   * Selects the servers of the best priority, and those of each further priority as long as no
   * better server is usable. Unusable servers stay in the result, so that their health checks
   * continue. A fallback that is no longer needed stays with weight 0 until its connections have
   * ended.
   */
  private static List<RealServer> selectByPriority(
      ServerSource source,
      List<DiscoveredServer> list,
      List<RealServer> before,
      ServerHealth health) {
    var groups =
        list.stream()
            .collect(
                Collectors.groupingBy(
                    DiscoveredServer::priority, TreeMap::new, Collectors.toList()));
    if (groups.size() <= 1) {
      return list.stream().map(server -> toRealServer(source, server)).toList();
    }
    Set<InetSocketAddress> running =
        before.stream().map(ServiceWithDiscoveredServers::endpoint).collect(Collectors.toSet());
    List<RealServer> chosen = new ArrayList<>();
    Set<Status> better = new HashSet<>();
    for (List<DiscoveredServer> group : groups.values()) {
      List<InetSocketAddress> servers = group.stream().map(s -> endpoint(source, s)).toList();
      // While the health of the better servers is undecided, a fallback is neither added nor
      // removed.
      boolean needed =
          !better.contains(Status.USABLE)
              && (!better.contains(Status.UNDECIDED)
                  || servers.stream().anyMatch(running::contains));
      for (DiscoveredServer server : group) {
        InetSocketAddress at = endpoint(source, server);
        if (needed) {
          chosen.add(toRealServer(source, server));
        } else if (running.contains(at) && health.isBusy(at)) {
          chosen.add(toRealServer(source, server).withWeight(0));
        }
      }
      if (needed) {
        servers.forEach(at -> better.add(health.status(at)));
      }
    }
    return chosen;
  }

  /**
   * Returns a message about the first server that is listed with two different weights, or null if
   * there is none.
   */
  static @Nullable String duplicateWarning(ServerSource source, List<DiscoveredServer> list) {
    Map<InetSocketAddress, DiscoveredServer> seen = new HashMap<>();
    for (DiscoveredServer server : list) {
      InetSocketAddress at = endpoint(source, server);
      DiscoveredServer first = seen.putIfAbsent(at, server);
      if (first != null
          && first.priority() == server.priority()
          && weight(source, first) != weight(source, server)) {
        return "%s is listed twice, with weight %d and weight %d; the first weight applies"
            .formatted(
                Addresses.endpoint(at.getAddress(), at.getPort()),
                weight(source, first),
                weight(source, server));
      }
    }
    return null;
  }

  /**
   * Returns a message about the first server whose port the forwarding method ignores, or null if
   * there is none.
   */
  static @Nullable String ignoredPortWarning(ServerSource source, List<DiscoveredServer> list) {
    if (source.fixedPort()) {
      return null;
    }
    for (DiscoveredServer server : list) {
      if (server.port() != 0 && server.port() != endpoint(source, server).getPort()) {
        return "%s is listed with port %d, which is ignored: with %s the port cannot change"
            .formatted(
                Addresses.text(server.address()),
                server.port(),
                source.template().forwarding().method());
      }
    }
    return null;
  }

  /** Returns the remedy for an {@link #ignoredPortWarning} message. */
  static String portRemedy(ServerSource source) {
    return source.origin().kind() == ServerSource.Kind.FILE
        ? "leave the port out; for a weight, write 'ADDRESS weight N'"
        : "use lb_kind NAT, or write the service's port after the name";
  }

  private static RealServer toRealServer(ServerSource source, DiscoveredServer found) {
    return source
        .template()
        .copyForAddress(found.address(), endpoint(source, found).getPort())
        .withWeight(weight(source, found))
        .named(found.name() != null ? found.name() : source.template().name());
  }

  private static int weight(ServerSource source, DiscoveredServer found) {
    Integer weight = found.weight();
    return weight == null ? source.template().weight() : weight;
  }

  /**
   * Returns the address and port of a discovered server. Its listed port is ignored if the source
   * fixes the port, and with direct routing and tunnels, which cannot change the port.
   */
  private static InetSocketAddress endpoint(ServerSource source, DiscoveredServer found) {
    RealServer template = source.template();
    boolean ownPort =
        found.port() != 0 && !source.fixedPort() && template.forwarding().method().translates();
    return new InetSocketAddress(found.address(), ownPort ? found.port() : template.port());
  }

  private static InetSocketAddress endpoint(RealServer real) {
    return new InetSocketAddress(real.address(), real.port());
  }
}

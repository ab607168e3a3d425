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
 * A service with the servers of its sources behind those that are written; of a server that is
 * named twice the first applies. Pure.
 *
 * @param lists the list of each source that it was made of
 * @param warnings the first fault of each source, by its label
 */
public record FoundServers(
    VirtualServer service, Map<Origin, List<FoundServer>> lists, Map<String, Diagnosis> warnings) {
  /** The XDP plane refuses a service with more, and would drop the one that runs. */
  static final int MOST_SERVERS = 16_384;

  /** A service that runs without a source. */
  public static FoundServers none(VirtualServer service) {
    return new FoundServers(service, Map.of(), Map.of());
  }

  /**
   * Adds the servers that the sources have found.
   *
   * @param before the service as it runs: its servers stay while it would have none, so a reload
   *     from written servers to a source empties nothing
   */
  public static FoundServers of(
      VirtualServer written,
      @Nullable FoundServers before,
      Function<Origin, List<FoundServer>> found,
      ServerHealth health) {
    Map<String, Diagnosis> warnings = new LinkedHashMap<>();
    int room =
        MOST_SERVERS - health.addedServers() - (written.pool().sorryServer() == null ? 0 : 1);
    Map<Origin, List<FoundServer>> lists =
        fitting(written, before == null ? Map.of() : before.lists, found, room, warnings);
    List<RealServer> running = before == null ? List.of() : before.service.realServers();
    Map<InetSocketAddress, RealServer> all = new LinkedHashMap<>();
    written.realServers().forEach(real -> all.putIfAbsent(endpoint(real), real));
    for (ServerSource source : written.sources()) {
      List<FoundServer> list = lists.getOrDefault(source.origin(), List.of());
      String twice = listedTwice(source, list);
      if (twice != null) {
        warnings.putIfAbsent(
            source.origin().label(),
            new Diagnosis("real_server " + source + ": " + twice, "list it once"));
      }
      String port = ignoredPort(source, list);
      if (port != null) {
        warnings.putIfAbsent(
            source.origin().label(),
            new Diagnosis("real_server " + source + ": " + port, portRemedy(source)));
      }
      byPriority(source, list, running, health).forEach(r -> all.putIfAbsent(endpoint(r), r));
    }
    VirtualServer now = written.with(all.isEmpty() ? running : List.copyOf(all.values()));
    return new FoundServers(
        before != null && now.equals(before.service) ? before.service : now, lists, warnings);
  }

  /** Whether the choice of servers depends on their health. */
  public boolean hasFallbacks() {
    return lists.values().stream().anyMatch(l -> !l.isEmpty() && l.getLast().priority() > 0);
  }

  /** The newest list of each source, or its last one where the service would grow too large. */
  private static Map<Origin, List<FoundServer>> fitting(
      VirtualServer written,
      Map<Origin, List<FoundServer>> last,
      Function<Origin, List<FoundServer>> found,
      int room,
      Map<String, Diagnosis> warnings) {
    Map<Origin, List<FoundServer>> newest = new LinkedHashMap<>();
    written.sources().forEach(source -> newest.put(source.origin(), found.apply(source.origin())));
    int total = count(written, newest);
    if (total <= room) {
      return newest;
    }
    Map<Origin, List<FoundServer>> kept =
        new HashMap<>(count(written, last) <= room ? last : Map.of());
    kept.keySet().retainAll(newest.keySet());
    // Twice: a list that has shrunk may make room for one before it.
    for (int pass = 0; pass < 2; pass++) {
      newest.forEach((origin, list) -> {
        Map<Origin, List<FoundServer>> tried = new HashMap<>(kept);
        tried.put(origin, list);
        if (count(written, tried) <= room) {
          kept.put(origin, list);
        }
      });
    }
    newest.forEach((origin, list) -> {
      List<FoundServer> used = kept.getOrDefault(origin, List.of());
      if (!used.equals(list)) {
        warnings.put(
            origin.label(),
            new Diagnosis(
                "real_server %s: with its %d servers %s would have %d, and has room for %d; %s"
                    .formatted(
                        origin.label(),
                        list.size(),
                        written.key(),
                        total,
                        room,
                        used.isEmpty() ? "none of them is used" : "its previous list stays in use"),
                "shorten the lists, or split the service"));
      }
    });
    return kept;
  }

  private static int count(VirtualServer written, Map<Origin, List<FoundServer>> lists) {
    Set<InetSocketAddress> all = new HashSet<>();
    written.realServers().forEach(real -> all.add(endpoint(real)));
    for (ServerSource source : written.sources()) {
      lists.getOrDefault(source.origin(), List.of()).forEach(s -> all.add(endpoint(source, s)));
    }
    return all.size();
  }

  /**
   * The servers of the best priority, and of each further one while none before it is usable. The
   * unusable ones stay, so that their checks go on; a fallback that is no longer needed stays with
   * weight 0 until its connections have ended.
   */
  private static List<RealServer> byPriority(
      ServerSource source, List<FoundServer> list, List<RealServer> before, ServerHealth health) {
    var groups =
        list.stream()
            .collect(
                Collectors.groupingBy(FoundServer::priority, TreeMap::new, Collectors.toList()));
    if (groups.size() <= 1) {
      return list.stream().map(server -> real(source, server)).toList();
    }
    Set<InetSocketAddress> running =
        before.stream().map(FoundServers::endpoint).collect(Collectors.toSet());
    List<RealServer> chosen = new ArrayList<>();
    Set<Status> better = new HashSet<>();
    for (List<FoundServer> group : groups.values()) {
      List<InetSocketAddress> servers = group.stream().map(s -> endpoint(source, s)).toList();
      // While the better ones are undecided, everything stays as it is.
      boolean needed =
          !better.contains(Status.USABLE)
              && (!better.contains(Status.UNDECIDED)
                  || servers.stream().anyMatch(running::contains));
      for (FoundServer server : group) {
        InetSocketAddress at = endpoint(source, server);
        if (needed) {
          chosen.add(real(source, server));
        } else if (running.contains(at) && health.isBusy(at)) {
          chosen.add(real(source, server).with(0));
        }
      }
      if (needed) {
        servers.forEach(at -> better.add(health.status(at)));
      }
    }
    return chosen;
  }

  /** Names the first server that a list has with two weights; null: there is none. */
  static @Nullable String listedTwice(ServerSource source, List<FoundServer> list) {
    Map<InetSocketAddress, FoundServer> seen = new HashMap<>();
    for (FoundServer server : list) {
      InetSocketAddress at = endpoint(source, server);
      FoundServer first = seen.putIfAbsent(at, server);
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

  /** Names the first server whose port the forwarding method ignores; null: there is none. */
  static @Nullable String ignoredPort(ServerSource source, List<FoundServer> list) {
    if (source.fixedPort()) {
      return null;
    }
    for (FoundServer server : list) {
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

  /** The fix for an {@link #ignoredPort}. */
  static String portRemedy(ServerSource source) {
    return source.origin().kind() == ServerSource.Kind.FILE
        ? "leave the port out; for a weight, write 'ADDRESS weight N'"
        : "use lb_kind NAT, or write the service's port after the name";
  }

  private static RealServer real(ServerSource source, FoundServer found) {
    return source
        .template()
        .like(found.address(), endpoint(source, found).getPort())
        .with(weight(source, found))
        .named(found.name() != null ? found.name() : source.template().name());
  }

  private static int weight(ServerSource source, FoundServer found) {
    Integer weight = found.weight();
    return weight == null ? source.template().weight() : weight;
  }

  /** Direct routing and tunnels cannot change the port. */
  private static InetSocketAddress endpoint(ServerSource source, FoundServer found) {
    RealServer template = source.template();
    boolean ownPort =
        found.port() != 0 && !source.fixedPort() && template.forwarding().method().translates();
    return new InetSocketAddress(found.address(), ownPort ? found.port() : template.port());
  }

  private static InetSocketAddress endpoint(RealServer real) {
    return new InetSocketAddress(real.address(), real.port());
  }
}

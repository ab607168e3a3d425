package dev.sluice.diagnose.machine;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the services whose clients depend on a dead default route. Only connections show that,
 * since all clients may be on the link; a backup has those of its master by connection sync.
 */
final class StrandedClients {
  private static final int PAGES_PER_TICK = 4;
  private static final int CLIENTS_PER_TICK = 100;

  /** A default route may have been removed on purpose, together with its clients. */
  private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** A client stays here after its connection: a director that has given way sees no new ones. */
  private final Map<VirtualServer.Key, InetAddress> clients = new HashMap<>();

  /** Missing default routes that this machine does without, as it has specific ones for clients. */
  private final Set<NextHop> unneeded = new HashSet<>();

  private final Executor sampler;
  private @Nullable CompletableFuture<List<Plane.Connection>> sampling;
  private volatile long cursor;
  private long seenAt;

  /** The executor reads the connection table, which may take long. */
  StrandedClients(Executor sampler) {
    this.sampler = sampler;
  }

  /**
   * Samples the connection table, and returns whether the result has changed.
   *
   * @param deadDefaults the next hops of the default routes that are dead or missing
   */
  boolean update(
      Set<NextHop> deadDefaults, Plane plane, MasterRoutes routes, Kernel kernel, long now) {
    unneeded.retainAll(deadDefaults);
    Set<VirtualServer.Key> before = Set.copyOf(clients.keySet());
    if (unneeded.containsAll(deadDefaults)) {
      sampling = null;
    } else {
      for (Plane.Connection connection : poll(plane)) {
        NextHop hop = routes.lookUp(connection.client(), kernel);
        if (deadDefaults.contains(hop)) {
          clients.putIfAbsent(connection.service(), connection.client());
          seenAt = now;
        } else if (hop instanceof NextHop.Gateway) {
          unneeded.add(new NextHop.NoRoute(connection.service().ipv6()));
        }
      }
    }
    clients
        .values()
        .removeIf(client -> {
          NextHop hop = routes.cached(client, kernel);
          return !deadDefaults.contains(hop)
              || unneeded.contains(hop)
              || (hop instanceof NextHop.NoRoute && now - seenAt >= MEMORY_NANOS);
        });
    return !before.equals(clients.keySet());
  }

  /** The samples that are ready; has the next one taken. */
  private List<Plane.Connection> poll(Plane plane) {
    List<Plane.Connection> found = new ArrayList<>(takeSample());
    if (sampling == null) {
      sampling = CompletableFuture.supplyAsync(() -> sample(plane), sampler);
      found.addAll(takeSample());
    }
    return found;
  }

  private List<Plane.Connection> takeSample() {
    var ready = sampling;
    if (ready == null || !ready.isDone()) {
      return List.of();
    }
    sampling = null;
    return ready.join();
  }

  /** A SYN may come from a forged address. */
  private List<Plane.Connection> sample(Plane plane) {
    for (int i = 0; i < PAGES_PER_TICK; i++) {
      Plane.Page page = plane.connections(cursor, false);
      cursor = Math.max(0, page.next());
      if (cursor == 0
          || page.connections().size() >= CLIENTS_PER_TICK
          || page.connections().stream().anyMatch(StrandedClients::isEstablished)) {
        return page.connections().stream()
            .filter(StrandedClients::isEstablished)
            .limit(CLIENTS_PER_TICK)
            .toList();
      }
    }
    return List.of();
  }

  private static boolean isEstablished(Plane.Connection connection) {
    return connection.state().equals("ESTABLISHED");
  }

  boolean has(VirtualServer.Key service) {
    return clients.containsKey(service);
  }
}

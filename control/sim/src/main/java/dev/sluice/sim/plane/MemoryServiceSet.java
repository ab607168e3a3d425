package dev.sluice.sim.plane;

import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.ApplyResult;
import dev.sluice.lvs.DataPlane.Unsupported;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.SyncedConnection;
import java.net.Inet6Address;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The services of the simulated data plane, {@link MemoryPlane}, in the order of their creation.
 * {@link #apply} adds, changes and removes services to match the director's table. Removed services
 * and servers are only marked, and {@link #purgeRemoved} deletes them two minutes after their last
 * connection.
 */
final class MemoryServiceSet {
  /** How long a removed server is kept after its last connection. */
  private static final long REMOVED_RETENTION_NANOS = 120_000_000_000L;

  private final Map<VirtualServer.Key, MemoryVirtualService> services = new LinkedHashMap<>();

  /** The services that are removed or have removed servers. */
  private final Set<MemoryVirtualService> pendingCleanup = new LinkedHashSet<>();

  /**
   * Returns the service with this key, even if it has been removed. Returns null if there is none.
   */
  @Nullable MemoryVirtualService get(VirtualServer.Key key) {
    return services.get(key);
  }

  @Nullable MemoryVirtualService present(VirtualServer.Key key) {
    MemoryVirtualService service = services.get(key);
    return service == null || service.removed ? null : service;
  }

  Stream<MemoryVirtualService> present() {
    return services.values().stream().filter(service -> !service.removed);
  }

  ApplyResult apply(ServiceTable table, long now, Consumer<MemoryRealServer> onRemoval) {
    Consumer<MemoryRealServer> removal =
        onRemoval.andThen(server -> pendingCleanup.add(server.service));
    int added = 0;
    int changed = 0;
    Set<VirtualServer.Key> wanted = new HashSet<>();
    for (ServiceTable.Service desired : table.services()) {
      MemoryVirtualService known = present(desired.key());
      if (known != null && known.applied.equals(desired)) {
        wanted.add(desired.key());
      } else if (unsupported(desired) == null) {
        wanted.add(desired.key());
        added += known == null ? 1 : 0;
        changed += known == null ? 0 : 1;
        services
            .computeIfAbsent(desired.key(), _ -> new MemoryVirtualService(desired))
            .change(desired, now, removal);
      }
    }
    int removed = 0;
    for (MemoryVirtualService service : services.values()) {
      if (!service.removed && !wanted.contains(service.key)) {
        service.remove(now, removal);
        pendingCleanup.add(service);
        removed++;
      }
    }
    return new ApplyResult(added, changed, removed, List.of());
  }

  /**
   * Returns the server of a connection that a peer has sent. A server that this director lacks is
   * added as a removed one.
   */
  MemoryRealServer findOrAddRemovedServer(
      MemoryVirtualService service, SyncedConnection.Server named, long now) {
    MemoryRealServer server = service.servers.get(named.real());
    if (server == null) {
      server =
          new MemoryRealServer(service, new ServiceTable.Real(named.real(), 0, named.method()));
      server.removed = true;
      server.neededAt = now;
      service.servers.put(named.real(), server);
      pendingCleanup.add(service);
    }
    return server;
  }

  /** Deletes the removed servers and services that no connection needs any more. */
  void purgeRemoved(long now) {
    for (Iterator<MemoryVirtualService> all = pendingCleanup.iterator(); all.hasNext(); ) {
      MemoryVirtualService service = all.next();
      service
          .servers
          .values()
          .removeIf(s -> s.removed && now - s.neededAt > REMOVED_RETENTION_NANOS);
      if (service.servers.values().stream().noneMatch(server -> server.removed)) {
        all.remove();
        if (service.removed) {
          services.remove(service.key);
        }
      }
    }
  }

  void clear() {
    services.clear();
    pendingCleanup.clear();
  }

  /** Returns why no data plane can forward a service, or null if the service is supported. */
  static @Nullable Unsupported unsupported(ServiceTable.Service service) {
    VirtualServer.Key key = service.key();
    if (key.mark() == 0 && key.port() == 0 && service.persistence().timeoutSeconds() == 0) {
      return new Unsupported(
          key, "a service of all ports needs persistence", "persistence_timeout SECONDS");
    }
    for (ServiceTable.Real real : service.reals()) {
      if (!real.method().crossesFamilies()
          && (real.key().address() instanceof Inet6Address) != key.ipv6()) {
        return new Unsupported(
            key,
            "the server " + real.key() + " is of another address family than the service",
            "use a server of the same family, or lb_kind TUN or FNAT (" + FullNat.CAVEAT + ")");
      }
    }
    return null;
  }
}

package dev.sluice.sim.plane;

import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane.ApplyResult;
import dev.sluice.lvs.Plane.Unsupported;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.SharedConnection;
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

/** The services of a plane, in the order of their creation. */
final class ServiceSet {
  /** A removed server is kept for so long after its last connection. */
  private static final long KEPT_NANOS = 120_000_000_000L;

  private final Map<VirtualServer.Key, Service> services = new LinkedHashMap<>();

  /** Those that have removed servers, or are removed. */
  private final Set<Service> untidy = new LinkedHashSet<>();

  /** Perhaps a removed one. */
  @Nullable Service get(VirtualServer.Key key) {
    return services.get(key);
  }

  @Nullable Service present(VirtualServer.Key key) {
    Service service = services.get(key);
    return service == null || service.removed ? null : service;
  }

  Stream<Service> present() {
    return services.values().stream().filter(service -> !service.removed);
  }

  ApplyResult apply(ServiceTable table, long now, Consumer<Server> onRemoval) {
    Consumer<Server> removal = onRemoval.andThen(server -> untidy.add(server.service));
    int added = 0;
    int changed = 0;
    Set<VirtualServer.Key> wanted = new HashSet<>();
    for (ServiceTable.Service desired : table.services()) {
      Service known = present(desired.key());
      if (known != null && known.applied.equals(desired)) {
        wanted.add(desired.key());
      } else if (unsupported(desired) == null) {
        wanted.add(desired.key());
        added += known == null ? 1 : 0;
        changed += known == null ? 0 : 1;
        services
            .computeIfAbsent(desired.key(), _ -> new Service(desired))
            .change(desired, now, removal);
      }
    }
    int removed = 0;
    for (Service service : services.values()) {
      if (!service.removed && !wanted.contains(service.key)) {
        service.remove(now, removal);
        untidy.add(service);
        removed++;
      }
    }
    return new ApplyResult(added, changed, removed, List.of());
  }

  /** The server of another director's connection; one that is not here counts as removed. */
  Server remember(Service service, SharedConnection.Server named, long now) {
    Server server = service.servers.get(named.real());
    if (server == null) {
      server = new Server(service, new ServiceTable.Real(named.real(), 0, named.method()));
      server.removed = true;
      server.neededAt = now;
      service.servers.put(named.real(), server);
      untidy.add(service);
    }
    return server;
  }

  /** Forgets removed servers and services that no connection needs any more. */
  void tidy(long now) {
    for (Iterator<Service> all = untidy.iterator(); all.hasNext(); ) {
      Service service = all.next();
      service.servers.values().removeIf(s -> s.removed && now - s.neededAt > KEPT_NANOS);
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
    untidy.clear();
  }

  /** Why no plane carries a service; null: this one does. */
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

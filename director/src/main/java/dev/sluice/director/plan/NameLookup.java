package dev.sluice.director.plan;

import dev.sluice.config.model.RealServer;
import dev.sluice.config.model.VirtualServer;
import dev.sluice.director.event.ServerNames;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates between addresses and names in one plan. It caches what it has looked up, so it serves
 * one request, on any one thread.
 */
public final class NameLookup {
  private final ServicePlan plan;
  private final Map<VirtualServer.Key, Entry> cache = new HashMap<>();

  private record Entry(ServerNames service, Map<RealKey, ServerNames> servers) {}

  /** Reads nothing until it is asked. */
  public NameLookup(ServicePlan plan) {
    this.plan = plan;
  }

  /** The names of a service, which may be an entry of a group, and of a server as it reaches it. */
  public ServerNames of(VirtualServer.@Nullable Key service, @Nullable RealKey server) {
    if (service == null) {
      return ServerNames.NONE;
    }
    Entry entry = cache.computeIfAbsent(service, this::read);
    return server == null ? entry.service : entry.servers.getOrDefault(server, entry.service);
  }

  private Entry read(VirtualServer.Key service) {
    VirtualServer.Key key =
        plan.pools().containsKey(service) ? service : plan.groups().pool(service);
    VirtualServer pool = plan.pools().get(key);
    Map<RealKey, ServerNames> servers = new HashMap<>();
    if (pool != null) {
      for (RealServer real : pool.realServers()) {
        if (real.name() != null) {
          servers.put(
              plan.groups().place(key, service, new RealKey(real.address(), real.port())),
              new ServerNames(pool.name(), real.name()));
        }
      }
    }
    return new Entry(ServerNames.of(pool, null), servers);
  }

  /** The services with this name; of a group, each entry. */
  public List<VirtualServer.Key> services(String name) {
    return plan.pools().values().stream()
        .filter(pool -> name.equals(pool.name()))
        .flatMap(pool -> plan.members(pool.key()).stream())
        .toList();
  }

  /**
   * The one address of the services and servers with this name.
   *
   * @throws IllegalArgumentException there is none, or there are several
   */
  public InetAddress address(String name) {
    List<InetAddress> found =
        Stream.concat(
                services(name).stream().filter(s -> s.mark() == 0).map(VirtualServer.Key::address),
                plan.pools().values().stream()
                    .flatMap(pool -> pool.realServers().stream())
                    .filter(real -> name.equals(real.name()))
                    .map(RealServer::address))
            .distinct()
            .toList();
    if (found.size() == 1) {
      return found.getFirst();
    }
    throw new IllegalArgumentException(
        found.isEmpty()
            ? "'%s' is not an address, and no service or real server with an address has that name"
                .formatted(name)
            : "'%s' has %d addresses; use one of them, such as %s"
                .formatted(name, found.size(), Addresses.text(found.getFirst())));
  }
}

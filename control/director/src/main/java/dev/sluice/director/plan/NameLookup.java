package dev.sluice.director.plan;

import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.ServerNames;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates between addresses and names in one plan. It caches what it has looked up, so it serves
 * one request, on any one thread.
 */
public final class NameLookup {
  private final ServicePlan plan;
  private final Map<VirtualServer.Key, Entry> cache = new HashMap<>();

  private @Nullable Map<RealKey, Set<String>> allServers;

  private record Entry(ServerNames service, Map<RealKey, ServerNames> servers) {}

  /** Reads nothing until it is asked. */
  public NameLookup(ServicePlan plan) {
    this.plan = plan;
  }

  /** Uses the names in a configuration, for commands that need no daemon. */
  public static NameLookup of(Configuration configuration) {
    return new NameLookup(ServicePlan.of(configuration, /* vrrp= */ false, /* services= */ true));
  }

  /** The names of a service, which may be an entry of a group, and of a server as it reaches it. */
  public ServerNames of(VirtualServer.@Nullable Key service, @Nullable RealKey server) {
    if (service == null) {
      return ServerNames.NONE;
    }
    if (server == null) {
      return ServerNames.of(plan.pools().get(poolKey(service)), null);
    }
    Entry entry = cache.computeIfAbsent(service, this::read);
    return entry.servers.getOrDefault(server, entry.service);
  }

  /** The same by {@link ServiceIds}. A peer may send ids that this version cannot read. */
  public ServerNames ofIds(String service, @Nullable String server) {
    RealKey real = server == null ? null : parsed(server, ServiceIds::server);
    VirtualServer.Key key = parsed(service, ServiceIds::service);
    return key == null && real != null ? new ServerNames(null, ofAnyService(real)) : of(key, real);
  }

  private static <T> @Nullable T parsed(String id, Function<String, T> parser) {
    try {
      return parser.apply(id);
    } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
      return null;
    }
  }

  private VirtualServer.Key poolKey(VirtualServer.Key service) {
    return plan.pools().containsKey(service) ? service : plan.groups().pool(service);
  }

  private Entry read(VirtualServer.Key service) {
    VirtualServer.Key key = poolKey(service);
    VirtualServer pool = plan.pools().get(key);
    Map<RealKey, ServerNames> servers = new HashMap<>();
    if (pool != null) {
      for (RealServer real : pool.realServers()) {
        if (real.name() != null) {
          var written = new RealKey(real.address(), real.port());
          var names = new ServerNames(pool.name(), real.name());
          servers.putIfAbsent(written, names);
          servers.put(plan.groups().place(key, service, written), names);
        }
      }
    }
    return new Entry(ServerNames.of(pool, null), servers);
  }

  /** {@code shop (192.0.2.10:80/tcp)}, or the address alone. */
  public String label(VirtualServer.Key service) {
    return ObjectNames.label(of(service, null).service(), service);
  }

  /** A server of this service: {@code web1 (192.0.2.21:80)}. */
  public String label(VirtualServer.Key service, RealKey server) {
    return ObjectNames.label(of(service, server).real(), server);
  }

  /** A server of any service. It has no name if the services disagree about it. */
  public String label(RealKey server) {
    return ObjectNames.label(ofAnyService(server), server);
  }

  /** The machine of a service's servers: {@code web1 (192.0.2.21)}. */
  public String hostLabel(VirtualServer.Key service, InetAddress address) {
    return ObjectNames.label(ofHost(service, address), Addresses.text(address));
  }

  /** A service as the subject of a problem. */
  public Subject subject(VirtualServer.Key service) {
    return new Subject(Subject.Kind.SERVICE, service.toString(), of(service, null).service());
  }

  /** The name of a service's servers at an address; null: they have none, or several. */
  private @Nullable String ofHost(VirtualServer.Key service, InetAddress address) {
    return only(
        cache.computeIfAbsent(service, this::read).servers.entrySet().stream()
            .filter(server -> server.getKey().address().equals(address))
            .flatMap(server -> Stream.ofNullable(server.getValue().real()))
            .collect(Collectors.toSet()));
  }

  /** The name of a server in whatever service; null: it has none, or several. */
  private @Nullable String ofAnyService(RealKey server) {
    if (allServers == null) {
      allServers =
          plan.pools().values().stream()
              .flatMap(pool -> pool.realServers().stream())
              .filter(real -> real.name() != null)
              .collect(
                  Collectors.groupingBy(
                      real -> new RealKey(real.address(), real.port()),
                      Collectors.mapping(RealServer::name, Collectors.toSet())));
    }
    return only(allServers.getOrDefault(server, Set.of()));
  }

  private static @Nullable String only(Set<String> names) {
    return names.size() == 1 ? names.iterator().next() : null;
  }

  /** The services with this name; of a group, each entry. */
  public List<VirtualServer.Key> services(String name) {
    return plan.pools().values().stream()
        .filter(pool -> name.equals(pool.name()))
        .flatMap(pool -> plan.members(pool.key()).stream())
        .toList();
  }

  /** The addresses to which a service's clients connect: see {@link MarkRules#addressesOf}. */
  public Set<InetAddress> addressesOf(VirtualServer.Key service) {
    return MarkRules.addressesOf(plan.rules(), service);
  }

  /**
   * The one address of the services and servers with this name.
   *
   * @throws IllegalArgumentException there is none, or there are several
   */
  public InetAddress address(String name) {
    List<InetAddress> found =
        Stream.concat(
                services(name).stream().flatMap(service -> addressesOf(service).stream()),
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

package dev.sluice.director.plan;

import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.ServiceAndServerNames;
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
 * Translates between the addresses and the configured names of the services and real servers in one
 * {@link ServicePlan}, for messages, reports and command arguments.
 *
 * <p>It caches its results and is not thread-safe. Create one for each request, and use it on a
 * single thread.
 */
public final class ServiceNameLookup {
  private final ServicePlan plan;
  private final Map<VirtualServer.Key, Entry> cache = new HashMap<>();

  private @Nullable Map<RealKey, Set<String>> namesByServer;

  /** The cached names of one service and of its named servers. */
  private record Entry(
      ServiceAndServerNames service, Map<RealKey, ServiceAndServerNames> servers) {}

  /** Creates a lookup, which indexes the plan only on demand. */
  public ServiceNameLookup(ServicePlan plan) {
    this.plan = plan;
  }

  /** Returns a lookup for the names in a configuration, for commands that run without a daemon. */
  public static ServiceNameLookup of(Configuration configuration) {
    return new ServiceNameLookup(
        ServicePlan.of(configuration, /* vrrpEnabled= */ false, /* servicesEnabled= */ true));
  }

  /**
   * Returns the names of a service, which may be an entry of a group, and of one of its servers.
   * The server may have the port at which that service reaches it. Either argument may be null.
   */
  public ServiceAndServerNames of(VirtualServer.@Nullable Key service, @Nullable RealKey server) {
    if (service == null) {
      return ServiceAndServerNames.NONE;
    }
    if (server == null) {
      return ServiceAndServerNames.of(plan.pools().get(poolKey(service)), null);
    }
    Entry entry = cache.computeIfAbsent(service, this::buildEntry);
    return entry.servers.getOrDefault(server, entry.service);
  }

  /**
   * Returns the names of a service and a server that are given as IDs; see {@link ServiceIds}. An
   * ID that cannot be parsed has no name, because a peer may send IDs that this version does not
   * know.
   */
  public ServiceAndServerNames ofIds(String service, @Nullable String server) {
    RealKey real = server == null ? null : tryParse(server, ServiceIds::server);
    VirtualServer.Key key = tryParse(service, ServiceIds::service);
    return key == null && real != null
        ? new ServiceAndServerNames(null, nameInAnyService(real))
        : of(key, real);
  }

  private static <T> @Nullable T tryParse(String id, Function<String, T> parser) {
    try {
      return parser.apply(id);
    } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
      return null;
    }
  }

  private VirtualServer.Key poolKey(VirtualServer.Key service) {
    return plan.pools().containsKey(service) ? service : plan.groups().poolKeyOf(service);
  }

  private Entry buildEntry(VirtualServer.Key service) {
    VirtualServer.Key key = poolKey(service);
    VirtualServer pool = plan.pools().get(key);
    Map<RealKey, ServiceAndServerNames> servers = new HashMap<>();
    if (pool != null) {
      for (RealServer real : pool.realServers()) {
        if (real.name() != null) {
          var configured = new RealKey(real.address(), real.port());
          var names = new ServiceAndServerNames(pool.name(), real.name());
          servers.putIfAbsent(configured, names);
          servers.put(plan.groups().serverEndpoint(key, service, configured), names);
        }
      }
    }
    return new Entry(ServiceAndServerNames.of(pool, null), servers);
  }

  /**
   * Returns a label such as {@code shop (192.0.2.10:80/tcp)}, or only the ID if the service has no
   * name.
   */
  public String label(VirtualServer.Key service) {
    return ObjectNames.label(of(service, null).service(), service);
  }

  /** Returns a label for a server of this service, such as {@code web1 (192.0.2.21:80)}. */
  public String label(VirtualServer.Key service, RealKey server) {
    return ObjectNames.label(of(service, server).real(), server);
  }

  /**
   * Returns a label for a server of any service. The label has no name if the services name the
   * server differently.
   */
  public String label(RealKey server) {
    return ObjectNames.label(nameInAnyService(server), server);
  }

  /** Returns a label for the host of a service's servers, such as {@code web1 (192.0.2.21)}. */
  public String hostLabel(VirtualServer.Key service, InetAddress address) {
    return ObjectNames.label(hostName(service, address), Addresses.text(address));
  }

  /** Returns the service as the subject of a problem report. */
  public Subject subject(VirtualServer.Key service) {
    return new Subject(Subject.Kind.SERVICE, service.toString(), of(service, null).service());
  }

  /**
   * Returns the name of the service's servers at this address, or null if they have no name or
   * different ones.
   */
  private @Nullable String hostName(VirtualServer.Key service, InetAddress address) {
    return onlyElement(
        cache.computeIfAbsent(service, this::buildEntry).servers.entrySet().stream()
            .filter(server -> server.getKey().address().equals(address))
            .flatMap(server -> Stream.ofNullable(server.getValue().real()))
            .collect(Collectors.toSet()));
  }

  /**
   * Returns the name of a server across all services, or null if it has no name or different ones.
   */
  private @Nullable String nameInAnyService(RealKey server) {
    if (namesByServer == null) {
      namesByServer =
          plan.pools().values().stream()
              .flatMap(pool -> pool.realServers().stream())
              .filter(real -> real.name() != null)
              .collect(
                  Collectors.groupingBy(
                      real -> new RealKey(real.address(), real.port()),
                      Collectors.mapping(RealServer::name, Collectors.toSet())));
    }
    return onlyElement(namesByServer.getOrDefault(server, Set.of()));
  }

  private static @Nullable String onlyElement(Set<String> names) {
    return names.size() == 1 ? names.iterator().next() : null;
  }

  /** Returns the services with this name. For a group, these are all of its entries. */
  public List<VirtualServer.Key> services(String name) {
    return plan.pools().values().stream()
        .filter(pool -> name.equals(pool.name()))
        .flatMap(pool -> plan.members(pool.key()).stream())
        .toList();
  }

  /**
   * Returns the addresses to which a service's clients connect. See {@link
   * FirewallMarkRules#addressesOf}.
   */
  public Set<InetAddress> addressesOf(VirtualServer.Key service) {
    return FirewallMarkRules.addressesOf(plan.rules(), service);
  }

  /**
   * Returns the single address of the services and servers with this name.
   *
   * @throws IllegalArgumentException if there is no such address, or more than one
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

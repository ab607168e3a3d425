package dev.sluice.director.plan;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An immutable index of the virtual servers that are defined through a {@code
 * virtual_server_group}, which lists several addresses, ports or firewall marks.
 *
 * <p>Each entry of a group is a separate service in the data plane, called a <em>member</em>. All
 * members share one <em>pool</em> of real servers, so that each server is checked only once. The
 * pool has the key of the group's first entry.
 *
 * <p>A server's port can differ between members. With DR and TUN, it is the member's port. With
 * NAT, it is the server's configured port, if it has one. {@link #serverEndpoint} does this
 * translation.
 */
public final class ServiceGroups {
  public static final ServiceGroups NONE = new ServiceGroups(Map.of());

  private final Map<VirtualServer.Key, Group> byPool;
  private final Set<VirtualServer.Key> allMembers;

  private ServiceGroups(Map<VirtualServer.Key, Group> byPool) {
    this.byPool = byPool;
    this.allMembers =
        byPool.values().stream().flatMap(g -> g.members.stream()).collect(Collectors.toSet());
  }

  private record Group(
      VirtualServer definition,
      List<VirtualServer.Key> members,
      Map<InetAddress, List<RealServer>> serversByAddress) {
    Group(VirtualServer definition, List<VirtualServer.Key> members) {
      this(
          definition,
          List.copyOf(members),
          definition.realServers().stream().collect(Collectors.groupingBy(RealServer::address)));
    }

    List<RealServer> serversAt(InetAddress address) {
      return serversByAddress.getOrDefault(address, List.of());
    }
  }

  /** Returns the groups of a configuration. */
  public static ServiceGroups of(Configuration configuration) {
    var groups = new LinkedHashMap<VirtualServer.Key, Group>();
    for (SelectedService s : configuration.selectedServices()) {
      List<VirtualServer.Key> members = members(configuration, s);
      if (!members.isEmpty()) {
        groups.putIfAbsent(members.getFirst(), new Group(s.service(), members));
      }
    }
    return new ServiceGroups(Collections.unmodifiableMap(groups));
  }

  /** Returns one virtual server for each group, under the key of the group's pool. */
  public List<VirtualServer> pools() {
    return byPool.entrySet().stream()
        .map(e -> e.getValue().definition.withKey(e.getKey()))
        .toList();
  }

  /**
   * Returns the members of the group that a virtual server refers to. The list is empty if it
   * refers to no existing group.
   */
  public static List<VirtualServer.Key> members(
      Configuration configuration, SelectedService service) {
    return service.selector() instanceof SelectedService.Selector.Group
        ? configuration.keysOf(service)
        : List.of();
  }

  /**
   * Returns the services that use a pool: the members of its group, or only the pool's own key if
   * it has no group.
   */
  public List<VirtualServer.Key> members(VirtualServer.Key pool) {
    Group group = byPool.get(pool);
    return group == null ? List.of(pool) : group.members;
  }

  /**
   * Returns the key of a group member's pool. For any other service, returns the service's own key.
   */
  public VirtualServer.Key poolKeyOf(VirtualServer.Key service) {
    return byPool.entrySet().stream()
        .filter(e -> e.getValue().members.contains(service))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(service);
  }

  /**
   * Returns the servers that are down but get clients because of {@code fail_open}, with the ports
   * that they have in the given member service.
   */
  public Set<RealKey> failedOpen(ServicePool pool, VirtualServer.Key service) {
    return pool.failOpenServers().stream()
        .map(server -> serverEndpoint(pool.key(), service, server))
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether the pool has this server in the given member service, whether it is up or not.
   * The sorry server counts too.
   */
  public boolean hasServer(ServicePool pool, VirtualServer.Key member, RealKey server) {
    return Stream.concat(
            pool.configuredServers().stream().map(Real::key),
            Stream.ofNullable(pool.config().pool().sorryServer())
                .map(sorry -> new RealKey(sorry.address(), sorry.port())))
        .anyMatch(key -> serverEndpoint(pool.key(), member, key).equals(server));
  }

  /** Returns whether the service is a member of a group. */
  public boolean contains(VirtualServer.Key service) {
    return allMembers.contains(service);
  }

  /** Returns whether only one service uses the pool. */
  public boolean hasSingleService(VirtualServer.Key pool) {
    Group group = byPool.get(pool);
    return group == null || group.members.size() == 1;
  }

  /**
   * Expands a pool's table entry into one entry for each member of its group, with the servers'
   * ports translated.
   */
  public List<ServiceTable.Service> expand(ServiceTable.Service poolService) {
    Group group = byPool.get(poolService.key());
    if (group == null) {
      return List.of(poolService);
    }
    var services = new ArrayList<ServiceTable.Service>();
    for (VirtualServer.Key key : group.members) {
      var seen = new HashSet<RealKey>();
      var reals = new ArrayList<Real>();
      for (Real r : poolService.reals()) {
        RealKey endpoint = serverEndpoint(group, key, r.key(), r.method());
        if (seen.add(endpoint)) {
          reals.add(r.withKey(endpoint));
        }
      }
      services.add(
          new ServiceTable.Service(
              key,
              poolService.scheduling(),
              poolService.persistence(),
              poolService.features(),
              reals));
    }
    return services;
  }

  /** Returns the address and port that a pool's server has in one of the pool's member services. */
  public RealKey serverEndpoint(VirtualServer.Key pool, VirtualServer.Key member, RealKey server) {
    Group group = byPool.get(pool);
    if (group == null) {
      return server;
    }
    for (RealServer r : group.serversAt(server.address())) {
      if (r.port() == 0 || r.port() == server.port()) {
        return serverEndpoint(group, member, server, r.forwarding().method());
      }
    }
    return serverEndpoint(group, member, server, group.definition.forwarding().method());
  }

  private static RealKey serverEndpoint(
      Group group, VirtualServer.Key member, RealKey server, ForwardingMethod method) {
    List<RealServer> configured = group.serversAt(server.address());
    // A server that was added at runtime is not in the group's definition. With NAT it keeps its
    // port.
    boolean keepsPort =
        method.translates()
            && (configured.isEmpty()
                || configured.stream().anyMatch(r -> r.port() == server.port()));
    return keepsPort ? server : new RealKey(server.address(), member.port());
  }
}

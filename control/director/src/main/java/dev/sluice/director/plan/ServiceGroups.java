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
 * The virtual servers by group. A group is one pool, under the key of its first entry, so each
 * server is checked once; every entry is a service with the pool's servers. With DR and TUN a
 * server has the port of each service, with NAT its own where it has one.
 */
public final class ServiceGroups {
  public static final ServiceGroups NONE = new ServiceGroups(Map.of());

  private final Map<VirtualServer.Key, Group> byPool;
  private final Set<VirtualServer.Key> all;

  private ServiceGroups(Map<VirtualServer.Key, Group> byPool) {
    this.byPool = byPool;
    this.all =
        byPool.values().stream().flatMap(g -> g.members.stream()).collect(Collectors.toSet());
  }

  private record Group(VirtualServer written, List<VirtualServer.Key> members) {
    Group {
      members = List.copyOf(members);
    }
  }

  /** The groups of a configuration. */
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

  /** Each group as its pool's virtual server. */
  public List<VirtualServer> pools() {
    return byPool.entrySet().stream().map(e -> e.getValue().written.as(e.getKey())).toList();
  }

  /** The services that a group's entries stand for; none where it is no group that exists. */
  public static List<VirtualServer.Key> members(Configuration in, SelectedService service) {
    return service.selector() instanceof SelectedService.Selector.Group
        ? in.keysOf(service)
        : List.of();
  }

  /** The services of a pool: itself, or the entries of its group. */
  public List<VirtualServer.Key> members(VirtualServer.Key pool) {
    Group group = byPool.get(pool);
    return group == null ? List.of(pool) : group.members;
  }

  /** The pool of a group's service; of any other one, itself. */
  public VirtualServer.Key pool(VirtualServer.Key service) {
    return byPool.entrySet().stream()
        .filter(e -> e.getValue().members.contains(service))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(service);
  }

  /** The servers that are down and get clients of one of a pool's services by {@code fail_open}. */
  public Set<RealKey> failedOpen(ServicePool pool, VirtualServer.Key service) {
    return pool.failedOpen().stream()
        .map(server -> place(pool.key(), service, server))
        .collect(Collectors.toSet());
  }

  /** Whether a pool has a server for one of its services, alive or not; the sorry server, too. */
  public boolean has(ServicePool pool, VirtualServer.Key member, RealKey server) {
    return Stream.concat(
            pool.configured().stream().map(Real::key),
            Stream.ofNullable(pool.config().pool().sorryServer())
                .map(sorry -> new RealKey(sorry.address(), sorry.port())))
        .anyMatch(key -> place(pool.key(), member, key).equals(server));
  }

  /** Whether a service is one of a group. */
  public boolean contains(VirtualServer.Key service) {
    return all.contains(service);
  }

  /** Whether a pool has one service, its own. */
  public boolean isAlone(VirtualServer.Key pool) {
    Group group = byPool.get(pool);
    return group == null || group.members.size() == 1;
  }

  /** The services that the plane gets for a pool. */
  public List<ServiceTable.Service> services(ServiceTable.Service of) {
    Group group = byPool.get(of.key());
    if (group == null) {
      return List.of(of);
    }
    var services = new ArrayList<ServiceTable.Service>();
    for (VirtualServer.Key key : group.members) {
      var seen = new HashSet<RealKey>();
      var reals = new ArrayList<Real>();
      for (Real r : of.reals()) {
        RealKey place = place(group, key, r.key(), r.method());
        if (seen.add(place)) {
          reals.add(r.at(place));
        }
      }
      services.add(
          new ServiceTable.Service(key, of.scheduling(), of.persistence(), of.features(), reals));
    }
    return services;
  }

  /** The address and port of a pool's server for one of its services. */
  public RealKey place(VirtualServer.Key pool, VirtualServer.Key member, RealKey server) {
    Group group = byPool.get(pool);
    if (group == null) {
      return server;
    }
    for (RealServer r : group.written.realServers()) {
      if (r.address().equals(server.address()) && (r.port() == 0 || r.port() == server.port())) {
        return place(group, member, server, r.forwarding().method());
      }
    }
    return place(group, member, server, group.written.forwarding().method());
  }

  private static RealKey place(
      Group group, VirtualServer.Key member, RealKey server, ForwardingMethod method) {
    List<RealServer> written =
        group.written.realServers().stream()
            .filter(r -> r.address().equals(server.address()))
            .toList();
    // One that was added while the daemon runs is not written.
    boolean ownPort =
        method.translates()
            && (written.isEmpty() || written.stream().anyMatch(r -> r.port() == server.port()));
    return ownPort ? server : new RealKey(server.address(), member.port());
  }
}

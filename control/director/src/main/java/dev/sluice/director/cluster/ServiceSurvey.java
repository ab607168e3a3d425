package dev.sluice.director.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceFlow;
import dev.sluice.director.plan.ServiceGroups;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Outbox;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Lost;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import dev.sluice.sync.ServiceHealth;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The health of every service and server, which directors compare before a handover. With ten
 * thousand services that is much to tell, so it is told only while a peer asks.
 */
public final class ServiceSurvey {
  private final ServiceCatalog catalog;
  private final ServiceFlow services;
  private final AddressTable addresses;
  private final PlaneState plane;
  private final Peers peers;
  private final Outbox out;
  private Map<VirtualServer.Key, Plane.ServiceCounters> counters = Map.of();
  private List<Plane.LocalPorts> localPorts = List.of();
  private Set<Long> questions = Set.of();
  private @Nullable List<ServiceHealth.Service> surveyed;
  private long version;

  /** Connects the parts. */
  public ServiceSurvey(
      ServiceCatalog catalog,
      ServiceFlow services,
      AddressTable addresses,
      PlaneState plane,
      Peers peers,
      Outbox out) {
    this.catalog = catalog;
    this.services = services;
    this.addresses = addresses;
    this.plane = plane;
    this.peers = peers;
    this.out = out;
  }

  /**
   * Follows the peers' questions.
   *
   * @param needed whether a handover of this director needs the counters
   */
  public void reconcile(boolean needed) {
    Set<Long> asked = new TreeSet<>();
    for (Peer peer : peers.all()) {
      ServiceHealth health = peer.summary() == null ? null : peer.summary().health();
      if (health != null && health.question() != 0) {
        asked.add(health.question());
      }
    }
    if (!questions.containsAll(asked)) {
      begin();
    }
    questions = asked;
    if (asked.isEmpty() && !needed) {
      counters = Map.of();
      localPorts = List.of();
      surveyed = null;
    }
  }

  /** Finds out what a comparison needs and is not known yet. */
  public void begin() {
    services.tryPresumed();
    readCounters();
  }

  /** Has the plane's counters read, in this round. */
  public void readCounters() {
    if (plane.placement() != null) {
      out.add(
          new Effect.ReadCounters(
              services.inForce().services().stream()
                  .map(ServiceTable.Service::key)
                  .collect(Collectors.toSet())));
    }
  }

  /** Takes the plane's counters. */
  public void on(Input.Counters read) {
    localPorts = read.localPorts();
    counters = new HashMap<>();
    read.services().forEach(service -> counters.put(service.key(), service));
    surveyed = null;
  }

  /** What servers with full NAT saw of this director, when the counters were read. */
  public List<Plane.LocalPorts> localPorts() {
    return localPorts;
  }

  /** The connections of some services, when the counters were read. */
  public long connections(Predicate<VirtualServer.Key> which) {
    return of(which).flatMap(s -> s.reals().stream()).mapToLong(Plane.RealCounters::active).sum();
  }

  /** The packets that clients had sent to some services by then. */
  public long packets(Predicate<VirtualServer.Key> which) {
    return of(which).mapToLong(s -> s.counters().inPackets()).sum();
  }

  private Stream<Plane.ServiceCounters> of(Predicate<VirtualServer.Key> which) {
    return counters.values().stream().filter(s -> which.test(s.key()));
  }

  /** Whether all clients of a service surely fail here. An older table or plane may serve them. */
  public boolean failsClients(VirtualServer.Key service) {
    return plane.failsAllClients(service);
  }

  /** The peers' questions that {@link #all} answers. */
  public Set<Long> questions() {
    return questions;
  }

  /** All services of this director. */
  public List<ServiceHealth.Service> all() {
    if (surveyed == null || version != services.version()) {
      version = services.version();
      Map<VirtualServer.Key, ServicePool> pools = catalog.poolsByService();
      surveyed =
          List.copyOf(
              services.table().services().stream()
                  .map(s -> health(s, pools.get(s.key())))
                  .toList());
    }
    return surveyed;
  }

  private ServiceHealth.Service health(ServiceTable.Service service, @Nullable ServicePool pool) {
    VirtualServer.Key key = service.key();
    // Suspended checks say nothing, and would refuse every handover.
    boolean unknown = pool != null && addresses.suspendsChecks(pool.config());
    Map<RealKey, Boolean> up = new LinkedHashMap<>();
    Set<RealKey> presumed = new HashSet<>();
    Set<RealKey> scheduled = new HashSet<>();
    if (pool != null) {
      ServiceGroups groups = catalog.plan().groups();
      if (!unknown) {
        pool.presumed().forEach(server -> presumed.add(groups.place(pool.key(), key, server)));
      }
      pool.configured().forEach(r -> up.put(groups.place(pool.key(), key, r.key()), unknown));
    }
    for (ServiceTable.Real real : service.reals()) {
      // A sorry server stands in for suspended servers only until they are checked.
      boolean standsIn = unknown && !up.containsKey(real.key());
      boolean keepsConnections = real.lost() == Lost.NO || real.lost().isDrained();
      up.put(real.key(), (keepsConnections || unknown) && plane.took(key, real.key()));
      if (real.weight() > 0 && !standsIn) {
        scheduled.add(real.key());
      }
    }
    // The entries of a failed server are no clients; those of one that waits for a check are.
    Set<RealKey> busy = new HashSet<>();
    Plane.ServiceCounters counted = counters.get(key);
    if (counted != null) {
      counted.reals().stream()
          .filter(r -> r.active() > 0 && up.getOrDefault(r.key(), false))
          .forEach(r -> busy.add(r.key()));
    }
    Map<RealKey, Boolean> alive = new HashMap<>(up);
    if (pool != null && !unknown) {
      pool.kept()
          .forEach((server, passes) ->
              alive.merge(
                  catalog.plan().groups().place(pool.key(), key, server),
                  passes,
                  Boolean::logicalAnd));
      scheduled.removeAll(catalog.plan().groups().failedOpen(pool, key));
      // They look drained in the table, but a peer must not conclude that they can serve.
      pool.waiting()
          .forEach(server -> up.put(catalog.plan().groups().place(pool.key(), key, server), false));
    }
    boolean quorum =
        pool == null
            ? service.reals().stream().anyMatch(real -> real.weight() > 0)
            : unknown || pool.state() == ServiceState.UP || pool.state() == ServiceState.DEGRADED;
    return new ServiceHealth.Service(
        key,
        plane.unforwarded(key) == null,
        quorum,
        up.entrySet().stream()
            .map(e ->
                new ServiceHealth.Server(
                    e.getKey(),
                    e.getValue(),
                    busy.contains(e.getKey()),
                    presumed.contains(e.getKey()),
                    scheduled.contains(e.getKey()),
                    alive.getOrDefault(e.getKey(), false)))
            .toList(),
        plane.lacksDefaultRoute(key));
  }
}

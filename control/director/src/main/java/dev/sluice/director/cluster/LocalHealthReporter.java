package dev.sluice.director.cluster;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceReconciler;
import dev.sluice.director.plan.ServiceGroups;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.pool.ServiceState;
import dev.sluice.lvs.symptom.DeadTunnel;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.sync.DirectorHealthReport;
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
 * Builds this director's health report: for every service, whether the data plane forwards it and
 * it has its quorum of healthy servers, and the state of each of its servers. Directors compare
 * their reports before a VIP moves, to make sure that the new owner can serve the clients.
 *
 * <p>Each director continuously publishes a <em>summary</em> of its state to its peers. With ten
 * thousand services the report is large, so it is included only while a peer's summary contains a
 * request for it, in the form of a request ID other than 0. This class also keeps the data plane's
 * counters, which the report and the handover rules use. The director calls it on the core thread.
 */
public final class LocalHealthReporter {
  private final ServiceCatalog catalog;
  private final ServiceReconciler services;
  private final VipOwnershipTable addresses;
  private final PlaneState plane;
  private final PeerTracker peers;
  private final EffectOutbox out;
  private Map<VirtualServer.Key, DataPlane.ServiceCounters> counters = Map.of();
  private List<DataPlane.LocalPorts> localPorts = List.of();
  private Set<Long> peerRequestIds = Set.of();
  private @Nullable List<DirectorHealthReport.Service> cachedReport;
  private long servicesVersion;
  private List<DeadTunnel> deadTunnels = List.of();

  public LocalHealthReporter(
      ServiceCatalog catalog,
      ServiceReconciler services,
      VipOwnershipTable addresses,
      PlaneState plane,
      PeerTracker peers,
      EffectOutbox out) {
    this.catalog = catalog;
    this.services = services;
    this.addresses = addresses;
    this.plane = plane;
    this.peers = peers;
    this.out = out;
  }

  /**
   * Collects the peers' current requests. A new request refreshes the report's inputs, and the
   * cached data is dropped when nobody needs it.
   *
   * @param neededLocally whether a handover or the preemption guard of this director needs the
   *     counters
   */
  public void reconcile(boolean neededLocally) {
    Set<Long> requestIds = new TreeSet<>();
    for (Peer peer : peers.all()) {
      DirectorHealthReport health = peer.summary() == null ? null : peer.summary().health();
      if (health != null && health.requestId() != 0) {
        requestIds.add(health.requestId());
      }
    }
    if (!peerRequestIds.containsAll(requestIds)) {
      refreshInputs();
    }
    peerRequestIds = requestIds;
    if (requestIds.isEmpty() && !neededLocally) {
      counters = Map.of();
      localPorts = List.of();
      cachedReport = null;
    }
  }

  /**
   * Prepares a comparison of directors. It reads the counters, and checks at once the servers that
   * are only presumed alive because their first check has no result yet.
   */
  public void refreshInputs() {
    services.checkPresumedServers();
    readCounters();
  }

  /** Requests the data plane's counters, which arrive before the next round of reconciliation. */
  public void readCounters() {
    if (plane.placement() != null) {
      out.add(
          new DirectorEffect.ReadCounters(
              services.activeTable().services().stream()
                  .map(ServiceTable.Service::key)
                  .collect(Collectors.toSet())));
    }
  }

  /** Records the data plane's counters. */
  public void on(DirectorInput.Counters input) {
    localPorts = input.localPorts();
    counters = new HashMap<>();
    input.services().forEach(service -> counters.put(service.key(), service));
    cachedReport = null;
  }

  /** Records which tunnels to other sites fail their probes. */
  public void on(DirectorInput.TunnelsProbed probed) {
    deadTunnels = probed.dead();
  }

  /** Returns the tunnels to other sites that fail their probes. */
  public List<DeadTunnel> deadTunnels() {
    return deadTunnels;
  }

  /** Returns a service's active connections to a server when the counters were read. */
  public long connectionsTo(ServerWithoutVip target) {
    return Stream.ofNullable(counters.get(target.service()))
        .flatMap(service -> service.reals().stream())
        .filter(real -> real.key().address().equals(target.server()))
        .mapToLong(DataPlane.RealCounters::active)
        .sum();
  }

  /**
   * Returns the source addresses and ports that this director used for full NAT when the counters
   * were read.
   */
  public List<DataPlane.LocalPorts> localPorts() {
    return localPorts;
  }

  /**
   * Returns the number of active connections of the matching services when the counters were read.
   */
  public long connections(Predicate<VirtualServer.Key> filter) {
    return matchingCounters(filter)
        .flatMap(s -> s.reals().stream())
        .mapToLong(DataPlane.RealCounters::active)
        .sum();
  }

  /**
   * Returns the number of packets that clients had sent to the matching services when the counters
   * were read.
   */
  public long packets(Predicate<VirtualServer.Key> filter) {
    return matchingCounters(filter).mapToLong(s -> s.counters().inPackets()).sum();
  }

  private Stream<DataPlane.ServiceCounters> matchingCounters(Predicate<VirtualServer.Key> filter) {
    return counters.values().stream().filter(s -> filter.test(s.key()));
  }

  /**
   * Returns whether all clients of a service are certain to fail here. That is stricter than "not
   * forwarded", because an older table or the data plane of a killed daemon may still serve such a
   * service.
   */
  public boolean failsAllClients(VirtualServer.Key service) {
    return plane.failsAllClients(service);
  }

  /** Returns the IDs of the peers' requests to which {@link #report} responds. */
  public Set<Long> peerRequestIds() {
    return peerRequestIds;
  }

  /**
   * Returns the health of all services of this director. The result is cached until the services or
   * the counters change.
   */
  public List<DirectorHealthReport.Service> report() {
    if (cachedReport == null || servicesVersion != services.version()) {
      servicesVersion = services.version();
      Map<VirtualServer.Key, ServicePool> pools = catalog.poolsByService();
      cachedReport =
          List.copyOf(
              services.table().services().stream()
                  .map(s -> serviceHealth(s, pools.get(s.key())))
                  .toList());
    }
    return cachedReport;
  }

  private DirectorHealthReport.Service serviceHealth(
      ServiceTable.Service service, @Nullable ServicePool pool) {
    VirtualServer.Key key = service.key();
    // Report the servers as up while ha_suspend suspends their checks. The checks give no
    // information then, and reporting the servers as down would block every handover.
    boolean checksSuspended = pool != null && addresses.suspendsChecks(pool.config());
    Map<RealKey, Boolean> up = new LinkedHashMap<>();
    Set<RealKey> presumed = new HashSet<>();
    Set<RealKey> scheduled = new HashSet<>();
    if (pool != null) {
      ServiceGroups groups = catalog.plan().groups();
      if (!checksSuspended) {
        pool.presumedServers()
            .forEach(server -> presumed.add(groups.serverEndpoint(pool.key(), key, server)));
      }
      pool.configuredServers()
          .forEach(r -> up.put(groups.serverEndpoint(pool.key(), key, r.key()), checksSuspended));
    }
    for (ServiceTable.Real real : service.reals()) {
      // The sorry server, a service's fallback, replaces the suspended servers only until they are
      // checked. It therefore does not count as scheduled, that is, as getting new clients.
      boolean sorryServer = checksSuspended && !up.containsKey(real.key());
      boolean keepsConnections = real.exclusion() == Exclusion.NONE || real.exclusion().isDrained();
      up.put(real.key(), (keepsConnections || checksSuspended) && plane.isLoaded(key, real.key()));
      if (real.weight() > 0 && !sorryServer) {
        scheduled.add(real.key());
      }
    }
    // A server is busy if it has live clients. The connection entries of a failed server do not
    // count, but those of a server that waits for a check do.
    Set<RealKey> busy = new HashSet<>();
    DataPlane.ServiceCounters serviceCounters = counters.get(key);
    if (serviceCounters != null) {
      serviceCounters.reals().stream()
          .filter(r -> r.active() > 0 && up.getOrDefault(r.key(), false))
          .forEach(r -> busy.add(r.key()));
    }
    Map<RealKey, Boolean> alive = new HashMap<>(up);
    if (pool != null && !checksSuspended) {
      pool.retainedServers()
          .forEach((server, passes) ->
              alive.merge(
                  catalog.plan().groups().serverEndpoint(pool.key(), key, server),
                  passes,
                  Boolean::logicalAnd));
      scheduled.removeAll(catalog.plan().groups().failedOpen(pool, key));
      // Servers that wait for a check appear as drained in the table, but a peer must not conclude
      // that they can serve.
      pool.serversOnProbation()
          .forEach(server ->
              up.put(catalog.plan().groups().serverEndpoint(pool.key(), key, server), false));
    }
    boolean quorum =
        pool == null
            ? service.reals().stream().anyMatch(real -> real.weight() > 0)
            : checksSuspended
                || pool.state() == ServiceState.UP
                || pool.state() == ServiceState.DEGRADED;
    return new DirectorHealthReport.Service(
        key,
        plane.unforwardedReason(key) == null,
        quorum,
        up.entrySet().stream()
            .map(e ->
                new DirectorHealthReport.Server(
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

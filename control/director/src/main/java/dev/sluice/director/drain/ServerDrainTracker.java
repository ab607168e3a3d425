package dev.sluice.director.drain;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.catalog.LeavingServers;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceSourceMerger;
import dev.sluice.director.cluster.PeerTracker;
import dev.sluice.director.override.CompactDrain;
import dev.sluice.director.override.CompactDrains;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.DrainedServerUsage.Admission;
import dev.sluice.sync.DrainedServerUsage.Row;
import dev.sluice.sync.DrainedServerUsage.ServerId;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a drained real server has any connections left on any director, and whether an
 * undrained server is up again. The status and the commands that wait for a server use the result.
 *
 * <p>A server is <em>watched</em> if it is drained on this director, if a command waits for it
 * here, if it is one of the {@link LeavingServers}, or if a peer has requested a report on it. For
 * the watched servers, this class polls the data plane's counters, reports them to the peers
 * ({@link #usageReport}), and combines them with the peers' reports into a {@link
 * ClusterConnectionCount}. It does no work while no server is watched.
 *
 * <p>{@code Director} calls it on the core thread.
 */
public final class ServerDrainTracker {
  /**
   * How long a server stays watched after a command has asked for it. A waiting command renews this
   * lease repeatedly. The lease must expire by itself, because the command may be killed without
   * notice.
   */
  private static final long LEASE_NANOS = 10 * ClockReading.SECOND;

  /**
   * The interval for polling the counters. The data plane sends no event when a connection closes.
   */
  private static final long POLL_INTERVAL_NANOS = ClockReading.SECOND / 4;

  /** With many watched servers, the polling interval is this time for each of them. */
  private static final long POLL_NANOS_PER_SERVER = 500_000;

  private final ServiceSourceMerger sources;
  private final ServiceCatalog catalog;
  private final VipOwnershipTable addresses;
  private final PlaneLoader loader;
  private final PlaneState plane;
  private final PeerTracker peers;
  private final EffectOutbox out;

  private final Map<ServerId, Long> leaseDeadlines = new LinkedHashMap<>();
  private Map<ServerId, ServerDrainProgress> watched = Map.of();
  private Set<ServerId> drainedServers = Set.of();
  private final CompactDrainQueue compactQueue = new CompactDrainQueue();
  private Set<ServerId> compactBatch = Set.of();
  private Set<ServerId> leavingServers = Set.of();
  private long seenLeavingVersion;

  /**
   * The start time of each operator's drain, by {@code SERVER of SERVICE}, or by the service's ID
   * if the whole service is drained.
   */
  private Map<String, String> drainedSince = Map.of();

  private @Nullable ServicePlan plan;
  private PeerServerUsageIndex peerReports = PeerServerUsageIndex.NONE;
  private DrainedServerUsage usageReport = DrainedServerUsage.NONE;

  /** The counters that have arrived and are not evaluated yet, or null if there are none. */
  private @Nullable List<DataPlane.ServiceCounters> counters;

  private boolean peersChanged;
  private boolean watchSetChanged;
  private boolean stale;
  private long seenAddressChanges;
  private long nextPollNanos;

  public ServerDrainTracker(
      ServiceSourceMerger sources,
      ServiceCatalog catalog,
      VipOwnershipTable addresses,
      PlaneLoader loader,
      PlaneState plane,
      PeerTracker peers,
      EffectOutbox out) {
    this.sources = sources;
    this.catalog = catalog;
    this.addresses = addresses;
    this.loader = loader;
    this.plane = plane;
    this.peers = peers;
    this.out = out;
  }

  /** Starts or renews the leases of the servers that a command waits for. */
  public void on(DirectorInput.ServersAwaited wait, ClockReading now) {
    for (ServerId id : wait.servers()) {
      watchSetChanged |= leaseDeadlines.put(id, now.nanos() + LEASE_NANOS) == null;
    }
  }

  /** Stores the data plane's counters for the next {@link #reconcile}. */
  public void on(DirectorInput.ServerCounters read) {
    counters = read.services();
  }

  /** Notes that the peers' reports may have changed. */
  public void peersChanged() {
    peersChanged = true;
  }

  /**
   * Updates the watched servers, and requests their counters when the polling interval is over.
   * Call this method after the data plane has its table, because a count from before the drain took
   * effect proves nothing.
   */
  public void reconcile(ClockReading now) {
    updateFromPlan();
    updateFromPeers();
    if (seenLeavingVersion != catalog.leaving().version()) {
      seenLeavingVersion = catalog.leaving().version();
      leavingServers = new LinkedHashSet<>();
      catalog.leaving().all().forEach(s -> leavingServers.add(new ServerId(s.service(), s.key())));
      watchSetChanged = true;
    }
    boolean shouldPoll = now.nanos() >= nextPollNanos;
    if (shouldPoll) {
      watchSetChanged |= leaseDeadlines.values().removeIf(end -> end <= now.nanos());
      // One batch for each poll, or forty of them would keep the core thread busy without a break.
      watchSetChanged |=
          compactQueue.removeFinished(
              compactBatch, id -> Objects.requireNonNull(watched.get(id)).isFinished(peerReports));
    }
    if (watchSetChanged) {
      watchSetChanged = false;
      rebuildWatchSet(now);
    }
    assert watched.keySet().containsAll(drainedServers) : "every drained server is watched";
    if (watched.isEmpty()) {
      usageReport = DrainedServerUsage.NONE;
      counters = null;
      return;
    }
    long changes = addresses.roleChanges() + addresses.hostChanges();
    if (stale || shouldPoll || counters != null || changes != seenAddressChanges) {
      stale = false;
      seenAddressChanges = changes;
      updateWatchedServers(now);
      catalog.leaving().removeIf(s -> isUnused(new ServerId(s.service(), s.key())));
    }
    if (now.nanos() >= nextPollNanos) {
      requestCounters(now);
    }
  }

  /**
   * Returns whether a server has no connections, not even idle ones, and gets none from a peer that
   * has yet to drop it.
   */
  private boolean isUnused(ServerId id) {
    ClusterConnectionCount count = Objects.requireNonNull(watched.get(id)).count;
    return count.empty()
        && count.idle() == 0
        && peerReports.reportingPeers().stream()
            .map(peer -> peer.row(id))
            .noneMatch(
                row -> row != null && row.servesClients() && row.admission() == Admission.READY);
  }

  @SuppressWarnings("ReferenceEquality") // a service without an override is the same object
  private void updateFromPlan() {
    if (plan == catalog.plan()) {
      return;
    }
    plan = catalog.plan();
    Map<VirtualServer.Key, VirtualServer> baseServices = sources.withoutOverrides().pools();
    drainedServers = new LinkedHashSet<>();
    drainedSince = new HashMap<>();
    Set<String> drainedServices = new HashSet<>();
    for (ServiceOverride o : sources.overrides().all()) {
      if (o.admin() != null) {
        drainedServices.add(o.service());
        drainedSince.put(
            o.real() == null ? o.service() : o.real() + " of " + o.service(), o.since());
      }
    }
    Collection<VirtualServer> candidates =
        drainedSince.isEmpty() ? List.of() : plan.changedSince(sources.withoutOverrides());
    for (VirtualServer pool : candidates == null ? plan.pools().values() : candidates) {
      if (pool != baseServices.get(pool.key()) && drainedServices.contains(pool.key().toString())) {
        pool.realServers().stream()
            .filter(server -> server.admin() != null)
            .map(server -> new ServerId(pool.key(), key(server)))
            .filter(id -> drainedSince(id) != null)
            .forEach(drainedServers::add);
      }
    }
    compactQueue.update(plan.pools(), sources.overrides().compact());
    peerReports = new PeerServerUsageIndex(peerReports.snapshot(), catalog::isConfigured);
    watchSetChanged = true;
  }

  /**
   * Returns when an operator drained the server, or null if no operator has. A drain by Kubernetes
   * does not count.
   */
  private @Nullable String drainedSince(ServerId id) {
    return drainedSince.getOrDefault(id.toString(), drainedSince.get(id.service().toString()));
  }

  private static RealKey key(RealServer server) {
    return new RealKey(server.address(), server.port());
  }

  private void updateFromPeers() {
    if (!peersChanged) {
      return;
    }
    peersChanged = false;
    PeerServerUsageIndex.Snapshot snapshot = PeerServerUsageIndex.Snapshot.from(peers);
    if (!snapshot.equals(peerReports.snapshot())) {
      Set<ServerId> before = peerReports.requestedServers();
      peerReports = new PeerServerUsageIndex(snapshot, catalog::isConfigured);
      watchSetChanged |= !before.equals(peerReports.requestedServers());
      stale = true;
    }
  }

  private void rebuildWatchSet(ClockReading now) {
    Map<ServerId, ServerDrainProgress> next = new LinkedHashMap<>();
    Map<VirtualServer.Key, Map<RealKey, RealServer>> configs = new HashMap<>();
    compactBatch = compactQueue.batch();
    for (Set<ServerId> ids :
        List.of(
            drainedServers,
            leavingServers,
            leaseDeadlines.keySet(),
            compactBatch,
            peerReports.requestedServers())) {
      for (ServerId id : ids) {
        ServerDrainProgress server =
            next.computeIfAbsent(
                id, _ -> watched.containsKey(id) ? watched.get(id) : new ServerDrainProgress(id));
        server.leaves = leavingServers.contains(id);
        server.configure(
            configs.computeIfAbsent(id.service(), this::configuredServers).get(id.server()));
      }
    }
    watched = next;
    counters = null;
    stale = true;
    nextPollNanos = now.nanos();
  }

  private Map<RealKey, RealServer> configuredServers(VirtualServer.Key service) {
    Map<RealKey, RealServer> servers = new HashMap<>();
    ServicePool pool = catalog.pool(service);
    if (pool != null) {
      pool.config().realServers().forEach(server -> servers.put(key(server), server));
    }
    catalog
        .leaving()
        .of(service)
        .forEach(s -> servers.put(s.key(), s.config().withAdminState(AdminState.DRAIN)));
    return servers;
  }

  private void requestCounters(ClockReading now) {
    Set<VirtualServer.Key> services = new HashSet<>();
    watched.values().stream()
        .filter(server -> server.needsCounting(peers.isSyncRunning()))
        .forEach(server -> services.addAll(catalog.plan().members(server.id.service())));
    // Poll less often if no command waits and no watched server has local connections left to
    // count.
    boolean settled =
        leaseDeadlines.isEmpty()
            && watched.values().stream().noneMatch(server -> server.needsCounting(false));
    nextPollNanos =
        now.nanos()
            + Math.max(
                settled ? ClockReading.SECOND : POLL_INTERVAL_NANOS,
                watched.size() * POLL_NANOS_PER_SERVER);
    if (!services.isEmpty() && loader.isOpen()) {
      out.add(new DirectorEffect.ReadServerCounters(services));
    } else if (!loader.isWanted()) {
      counters = List.of(); // without a data plane there are no connections
    }
  }

  private void updateWatchedServers(ClockReading now) {
    Set<InetAddress> hosts = new HashSet<>();
    watched.keySet().forEach(id -> hosts.add(id.server().address()));
    Map<ServerId, DataPlane.RealCounters> countersByServer = new HashMap<>();
    for (DataPlane.ServiceCounters service :
        counters == null ? List.<DataPlane.ServiceCounters>of() : counters) {
      for (DataPlane.RealCounters real : service.reals()) {
        if (hosts.contains(real.key().address())) {
          countersByServer.put(new ServerId(service.key(), real.key()), real);
        }
      }
    }
    Map<VirtualServer.Key, Map<RealKey, PoolStatus.Real>> states = new HashMap<>();
    var rows = new ArrayList<Row>(watched.size());
    for (ServerDrainProgress server : watched.values()) {
      ServerId id = server.id;
      ServicePool pool = catalog.pool(id.service());
      // Apply the sample before setServingDirectors can reset the activity tracker, because the
      // counters were requested earlier and may not cover the new situation. Skip the sample if the
      // data plane has rejected its table, because it may then still give the server clients.
      if (counters != null
          && pool != null
          && server.needsCounting(peers.isSyncRunning())
          && plane.tableRejection().isEmpty()) {
        long idle = pool.config().limits().drain().idleSeconds() * ClockReading.SECOND;
        server.activity.on(
            sample(pool, id, countersByServer),
            server.serves,
            server.admin() != null,
            idle,
            now.nanos());
      }
      server.setServingDirectors(
          pool != null && serves(id.service()), peerReports.servingPeers(id).keySet(), now);
      server.forwardingFailure = pool == null ? null : forwardingFailure(id.service());
      server.evaluateAdmission(
          () -> states.computeIfAbsent(id.service(), this::serverStates).get(id.server()),
          isSuspended(id),
          catalog.isEjected(id.service(), id.server())
              || catalog.paused(id.service()).containsKey(id.server())
              || catalog.isLooping(id.service(), id.server()),
          !plane.tableRejection().isEmpty());
      Row row =
          server.toRow(
              drainedServers.contains(id)
                  || compactBatch.contains(id)
                  || leavingServers.contains(id)
                  || leaseDeadlines.containsKey(id));
      server.updateCount(ClusterConnectionCount.of(row, peerReports, server.stranded), now);
      rows.add(row);
    }
    counters = null;
    if (!rows.equals(usageReport.rows())) {
      usageReport = new DrainedServerUsage(rows);
    }
  }

  private boolean serves(VirtualServer.Key pool) {
    return catalog.plan().members(pool).stream()
        .anyMatch(service -> !addresses.isServedByPeer(service));
  }

  private @Nullable String forwardingFailure(VirtualServer.Key pool) {
    return catalog.plan().members(pool).stream()
        .map(plane::unforwardedReason)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private boolean isSuspended(ServerId id) {
    ServicePool pool = catalog.pool(id.service());
    return pool != null && addresses.suspendsChecks(pool.config());
  }

  private Map<RealKey, PoolStatus.Real> serverStates(VirtualServer.Key service) {
    Map<RealKey, PoolStatus.Real> states = new HashMap<>();
    ServicePool pool = catalog.pool(service);
    if (pool != null) {
      pool.status().reals().forEach(real -> states.put(real.key(), real));
    }
    return states;
  }

  /**
   * Returns the server's counters, summed over all services of its pool, or null if the data plane
   * does not have the server.
   */
  private ClientActivityTracker.@Nullable Sample sample(
      ServicePool pool, ServerId id, Map<ServerId, DataPlane.RealCounters> countersByServer) {
    ClientActivityTracker.Sample sum = null;
    for (VirtualServer.Key service : catalog.plan().members(pool.key())) {
      DataPlane.RealCounters real =
          countersByServer.get(
              new ServerId(
                  service,
                  catalog.plan().groups().serverEndpoint(pool.key(), service, id.server())));
      if (real != null) {
        int entries = real.active() + real.inactive();
        // A drain waits for no UDP flows, because they move to other servers. The exception is
        // drain_udp, which keeps them.
        boolean flowsMoveAway = service.mark() == 0 && service.protocol() == Protocol.UDP;
        int connections =
            pool.config().keepsFlowsInDrain() ? entries : flowsMoveAway ? 0 : real.active();
        var serviceSample =
            new ClientActivityTracker.Sample(
                connections, entries, real.counters().inPackets() + real.counters().outPackets());
        sum = sum == null ? serviceSample : sum.plus(serviceSample);
      }
    }
    return sum;
  }

  /**
   * Returns the time at which {@link #reconcile} has work to do without a new input. The value 0
   * means at once.
   */
  public long nextDeadline() {
    if (watched.isEmpty()) {
      return ClockReading.NEVER;
    }
    return counters != null ? 0 : nextPollNanos;
  }

  /** Returns the report on the watched servers that the peers receive. */
  public DrainedServerUsage usageReport() {
    return usageReport;
  }

  /** Returns the progress of a server's drain, or null if no operator has drained the server. */
  public @Nullable ServerDrain drainStatus(VirtualServer.Key pool, RealKey key) {
    CompactDrains compact = sources.overrides().compact();
    if (drainedServers.isEmpty() && !compact.hasAddress(key.address())) {
      return null;
    }
    var id = new ServerId(pool, key);
    ServerDrainProgress server = watched.get(id);
    String began = drainedServers.contains(id) ? drainedSince(id) : null;
    if (began == null && compact.hasAddress(key.address())) {
      RealServer config = CompactDrainQueue.configuredServer(catalog.pool(pool), id);
      CompactDrain drain = config == null ? null : compact.find(pool, config);
      began = drain == null ? null : drain.override().since();
      if (server == null || !compactQueue.contains(id)) {
        server = compactQueue.unwatched(id, config);
      }
    }
    return server == null || server.admin() == null || began == null
        ? null
        : server.toStatus(began);
  }

  /**
   * Returns the progress of the servers that a command waits for. The command must have named them
   * in {@link DirectorInput.ServersAwaited}.
   */
  public ServerWaitAnswer buildWaitResponse(
      ServerWait.Until until, List<ServerId> ids, boolean sharesChanges) {
    List<ServerDrainProgress> servers =
        ids.stream()
            .map(id -> watched.containsKey(id) ? watched.get(id) : new ServerDrainProgress(id))
            .toList();
    return switch (until) {
      case DRAINED ->
          new ServerWaitResponseBuilder(peerReports, sources.names())
              .untilDrained(servers, sharesChanges);
      case UP ->
          new ServerWaitResponseBuilder(peerReports, sources.names())
              .untilUp(servers, this::isSuspended);
    };
  }

  /** Discards the cached results, so that the next round computes them from the inputs. */
  public void recompute() {
    plan = null;
    peersChanged = true;
  }
}

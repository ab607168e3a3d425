package dev.sluice.director.drain;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.override.DrainState;
import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.ServerUse;
import dev.sluice.sync.ServerUse.Row;
import dev.sluice.sync.ServerUse.ServerId;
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
 * Knows whether a drained server is empty in the whole cluster, and whether one that came back is
 * up. Each director reports on the servers that it drains and on those that a peer asks for; there
 * is no work while there are none.
 */
public final class ServerDrains {
  /** A waiting command asks again and again, and may be killed without notice. */
  private static final long LEASE_NANOS = 10 * Moment.SECOND;

  /** The plane reports no closed connection, so its counters are polled. */
  private static final long PERIOD_NANOS = Moment.SECOND / 4;

  /** The period where many services are read, for each of them. */
  private static final long NANOS_PER_SERVICE = 500_000;

  private final ServiceSources sources;
  private final ServiceCatalog catalog;
  private final AddressTable addresses;
  private final PlaneLoader loader;
  private final PlaneState plane;
  private final Peers peers;
  private final Outbox out;

  private final Map<ServerId, Long> leases = new LinkedHashMap<>();
  private Map<ServerId, WatchedServer> watched = Map.of();
  private Set<ServerId> drained = Set.of();
  private Map<String, String> since = Map.of();
  private @Nullable ServicePlan plan;
  private PeerUse peerUse = PeerUse.NONE;
  private ServerUse use = ServerUse.NONE;
  private @Nullable List<Plane.ServiceCounters> counters;
  private boolean peersChanged;
  private boolean membersChanged;
  private boolean stale;
  private long addressChanges;
  private long countAt;

  /** Connects the parts. */
  public ServerDrains(
      ServiceSources sources,
      ServiceCatalog catalog,
      AddressTable addresses,
      PlaneLoader loader,
      PlaneState plane,
      Peers peers,
      Outbox out) {
    this.sources = sources;
    this.catalog = catalog;
    this.addresses = addresses;
    this.loader = loader;
    this.plane = plane;
    this.peers = peers;
    this.out = out;
  }

  /** An operator waits for servers. */
  public void on(Input.Watched wait, Moment now) {
    for (ServerId id : wait.servers()) {
      membersChanged |= leases.put(id, now.nanos() + LEASE_NANOS) == null;
    }
  }

  /** Takes the plane's counters. */
  public void on(Input.ServerCounters read) {
    counters = read.services();
  }

  /** The state of the peers has changed. */
  public void peersChanged() {
    peersChanged = true;
  }

  /** To be called after the plane has its table: a count from before that proves nothing. */
  public void reconcile(Moment now) {
    followPlan();
    followPeers();
    boolean due = now.nanos() >= countAt;
    if (due) {
      membersChanged |= leases.values().removeIf(end -> end <= now.nanos());
    }
    if (membersChanged) {
      membersChanged = false;
      chooseServers(now);
    }
    if (watched.isEmpty()) {
      use = ServerUse.NONE;
      counters = null;
      return;
    }
    long changes = addresses.roleChanges() + addresses.hostChanges();
    if (stale || due || counters != null || changes != addressChanges) {
      stale = false;
      addressChanges = changes;
      refresh(now);
    }

    if (now.nanos() >= countAt) {
      count(now);
    }
  }

  @SuppressWarnings("ReferenceEquality") // a service without an override is the same object
  private void followPlan() {
    if (plan == catalog.plan()) {
      return;
    }
    plan = catalog.plan();
    Map<VirtualServer.Key, VirtualServer> written = sources.withoutOverrides().pools();
    drained = new LinkedHashSet<>();
    since = new HashMap<>();
    for (ServiceOverride o : sources.overrides().all()) {
      if (o.admin() != null) {
        since.put(o.real() == null ? o.service() : o.real() + " of " + o.service(), o.since());
      }
    }
    Collection<VirtualServer> candidates =
        since.isEmpty() ? List.of() : plan.changedSince(sources.withoutOverrides());
    for (VirtualServer pool : candidates == null ? plan.pools().values() : candidates) {
      if (pool != written.get(pool.key())) {
        pool.realServers().stream()
            .filter(server -> server.admin() != null)
            .map(server -> new ServerId(pool.key(), key(server)))
            .filter(id -> since(id) != null)
            .forEach(drained::add);
      }
    }
    peerUse = new PeerUse(peerUse.heard(), catalog::isConfigured);
    membersChanged = true;
  }

  /** When an operator took a server out; null: none has, though Kubernetes may drain it. */
  private @Nullable String since(ServerId id) {
    return since.getOrDefault(id.toString(), since.get(id.service().toString()));
  }

  private static RealKey key(RealServer server) {
    return new RealKey(server.address(), server.port());
  }

  private void followPeers() {
    if (!peersChanged) {
      return;
    }
    peersChanged = false;
    PeerUse.Heard heard = PeerUse.Heard.from(peers);
    if (!heard.equals(peerUse.heard())) {
      Set<ServerId> before = peerUse.asked();
      peerUse = new PeerUse(heard, catalog::isConfigured);
      membersChanged |= !before.equals(peerUse.asked());
      stale = true;
    }
  }

  private void chooseServers(Moment now) {
    Map<ServerId, WatchedServer> next = new LinkedHashMap<>();
    Map<VirtualServer.Key, Map<RealKey, RealServer>> configs = new HashMap<>();
    for (Set<ServerId> ids : List.of(drained, leases.keySet(), peerUse.asked())) {
      for (ServerId id : ids) {
        WatchedServer server =
            next.computeIfAbsent(
                id, _ -> watched.containsKey(id) ? watched.get(id) : new WatchedServer(id));
        server.configure(configs.computeIfAbsent(id.service(), this::servers).get(id.server()));
      }
    }
    watched = next;
    counters = null;
    stale = true;
    countAt = now.nanos();
  }

  private Map<RealKey, RealServer> servers(VirtualServer.Key service) {
    Map<RealKey, RealServer> servers = new HashMap<>();
    ServicePool pool = catalog.pool(service);
    if (pool != null) {
      pool.config().realServers().forEach(server -> servers.put(key(server), server));
    }
    return servers;
  }

  private void count(Moment now) {
    Set<VirtualServer.Key> services = new HashSet<>();
    watched.values().stream()
        .filter(server -> server.needsCounting(peers.runs()))
        .forEach(server -> services.addAll(catalog.plan().members(server.id.service())));
    boolean atRest =
        leases.isEmpty()
            && watched.values().stream().noneMatch(server -> server.needsCounting(false));
    countAt =
        now.nanos()
            + Math.max(atRest ? Moment.SECOND : PERIOD_NANOS, watched.size() * NANOS_PER_SERVICE);
    if (!services.isEmpty() && loader.isOpen()) {
      out.add(new Effect.ReadServerCounters(services));
    } else if (!loader.isWanted()) {
      counters = List.of(); // without a plane there is no connection
    }
  }

  private void refresh(Moment now) {
    Map<ServerId, Plane.RealCounters> read = new HashMap<>();
    for (Plane.ServiceCounters service :
        counters == null ? List.<Plane.ServiceCounters>of() : counters) {
      service.reals().forEach(real -> read.put(new ServerId(service.key(), real.key()), real));
    }
    Map<VirtualServer.Key, Map<RealKey, PoolStatus.Real>> states = new HashMap<>();
    var rows = new ArrayList<Row>(watched.size());
    for (WatchedServer server : watched.values()) {
      ServerId id = server.id;
      ServicePool pool = catalog.pool(id.service());
      // Before a restart of the watch, which the counters that were asked for may not cover.
      // A plane that refused its table may still give the server clients.
      if (counters != null
          && pool != null
          && server.needsCounting(peers.runs())
          && plane.refusal().isEmpty()) {
        long idle = pool.config().limits().drain().idleSeconds() * Moment.SECOND;
        server.traffic.on(
            sample(pool, id, read), server.serves, server.admin() != null, idle, now.nanos());
      }
      server.servedBy(pool != null && serves(id.service()), peerUse.serving(id).keySet(), now);
      server.unforwarded = pool == null ? null : unforwarded(id.service());
      server.judge(
          states.computeIfAbsent(id.service(), this::states).get(id.server()),
          isSuspended(id),
          catalog.isSilent(id.service(), id.server())
              || catalog.paused(id.service()).containsKey(id.server())
              || catalog.isLooping(id.service(), id.server()),
          !plane.refusal().isEmpty());
      Row row = server.row(drained.contains(id) || leases.containsKey(id));
      server.counted(ClusterCount.of(row, peerUse, server.stranded), now);
      rows.add(row);
    }
    counters = null;
    if (!rows.equals(use.rows())) {
      use = new ServerUse(rows);
    }
  }

  private boolean serves(VirtualServer.Key pool) {
    return catalog.plan().members(pool).stream()
        .anyMatch(service -> !addresses.isElsewhere(service));
  }

  private @Nullable String unforwarded(VirtualServer.Key pool) {
    return catalog.plan().members(pool).stream()
        .map(plane::unforwarded)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private boolean isSuspended(ServerId id) {
    ServicePool pool = catalog.pool(id.service());
    return pool != null && addresses.suspendsChecks(pool.config());
  }

  private Map<RealKey, PoolStatus.Real> states(VirtualServer.Key service) {
    Map<RealKey, PoolStatus.Real> states = new HashMap<>();
    ServicePool pool = catalog.pool(service);
    if (pool != null) {
      pool.status().reals().forEach(real -> states.put(real.key(), real));
    }
    return states;
  }

  /** Null: the plane does not have the server. */
  private TrafficWatch.@Nullable Sample sample(
      ServicePool pool, ServerId id, Map<ServerId, Plane.RealCounters> read) {
    TrafficWatch.Sample sum = null;
    for (VirtualServer.Key service : catalog.plan().members(pool.key())) {
      Plane.RealCounters c =
          read.get(
              new ServerId(
                  service, catalog.plan().groups().place(pool.key(), service, id.server())));
      if (c != null) {
        int entries = c.active() + c.inactive();
        boolean leave = service.mark() == 0 && service.protocol() == Protocol.UDP;
        int connections = pool.config().keepsFlowsInDrain() ? entries : leave ? 0 : c.active();
        var one =
            new TrafficWatch.Sample(
                connections, entries, c.counters().inPackets() + c.counters().outPackets());
        sum = sum == null ? one : sum.plus(one);
      }
    }
    return sum;
  }

  /** When there is something to do. */
  public long nextDeadline() {
    if (watched.isEmpty()) {
      return Moment.NEVER;
    }
    return counters != null ? 0 : countAt;
  }

  /** What the peers hear. */
  public ServerUse use() {
    return use;
  }

  /** How far the drain of a server is; null: no operator has taken it out. */
  public @Nullable ServerDrain drain(VirtualServer.Key pool, RealKey key) {
    WatchedServer server = drained.isEmpty() ? null : watched.get(new ServerId(pool, key));
    String began = server == null ? null : since(server.id);
    if (server == null || server.admin() == null || began == null) {
      return null;
    }
    DrainState state =
        server.admin() == AdminState.MAINTENANCE
            ? DrainState.MAINTENANCE
            : server.count.empty() ? DrainState.DRAINED : DrainState.DRAINING;
    return new ServerDrain(state, began, server.count.connections());
  }

  /** How far servers are that were named in {@link Input.Watched}. */
  public ServerWaitAnswer answer(
      ServerWait.Until until, List<ServerId> ids, boolean sharesChanges) {
    List<WatchedServer> servers =
        ids.stream()
            .map(id -> watched.containsKey(id) ? watched.get(id) : new WatchedServer(id))
            .toList();
    return switch (until) {
      case DRAINED -> new WaitAnswers(peerUse, sources.names()).drained(servers, sharesChanges);
      case UP -> new WaitAnswers(peerUse, sources.names()).up(servers, this::isSuspended);
    };
  }
}

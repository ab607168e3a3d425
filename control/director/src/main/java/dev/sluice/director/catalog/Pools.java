package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.CheckResult;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolEvent;
import dev.sluice.lvs.pool.PoolInput;
import dev.sluice.lvs.pool.ServicePool;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** A pool for each virtual server: each verdict goes to its pool. */
final class Pools {
  private final Outbox out;

  /** In the order of the configuration, which every list of services follows. */
  private final LinkedHashMap<VirtualServer.Key, ServicePool> pools = new LinkedHashMap<>();

  /** Pools with a server in slow start. */
  private final Set<VirtualServer.Key> growing = new LinkedHashSet<>();

  /** The servers that have begun to wait for a check, which has yet to be started. */
  private final Map<VirtualServer.Key, Set<RealKey>> toVerify = new HashMap<>();

  /** Removed servers whose checks still run. If one returns, its check has no news to report. */
  private final Map<VirtualServer.Key, Set<RealKey>> removed = new HashMap<>();

  private final BiFunction<ServicePool, VirtualServer, PoolInput> reconfiguration;

  private List<Net> drainedSites = List.of();

  private final Runnable changed;
  private final Runnable needsTable;

  /**
   * Begins without pools.
   *
   * @param changed runs when a pool has changed
   * @param needsTable runs when the plane's table may have to follow
   * @param reconfiguration makes the input that gives a pool another configuration
   */
  Pools(
      Outbox out,
      Runnable changed,
      Runnable needsTable,
      BiFunction<ServicePool, VirtualServer, PoolInput> reconfiguration) {
    this.reconfiguration = reconfiguration;
    this.out = out;
    this.changed = changed;
    this.needsTable = needsTable;
  }

  /** Applies the pools of a plan, and returns the new and the changed ones. */
  List<VirtualServer.Key> apply(ServicePlan plan, long now) {
    List<VirtualServer.Key> others = new ArrayList<>();
    for (VirtualServer.Key key : List.copyOf(pools.keySet())) {
      if (!plan.pools().containsKey(key)) {
        step(key, new PoolInput.Removed(), now);
        pools.remove(key);
        growing.remove(key);
      }
    }
    for (VirtualServer vs : plan.pools().values()) {
      ServicePool pool = pools.get(vs.key());
      if (pool == null) {
        others.add(vs.key());
        pools.put(vs.key(), ServicePool.of(vs, now));
        if (!drainedSites.isEmpty()) {
          step(vs.key(), new PoolInput.SitesDrained(drainedSites), now);
        }
        step(vs.key(), new PoolInput.Started(plan.announceInitial()), now);
        continue;
      }
      pools.putLast(vs.key(), pool);
      if (reconfigure(pool, vs, now)) {
        others.add(vs.key());
      }
    }
    return others;
  }

  /** Applies some pools of a plan that are there already, and returns the changed ones. */
  List<VirtualServer.Key> reconfigure(List<VirtualServer> some, long now) {
    List<VirtualServer.Key> others = new ArrayList<>();
    for (VirtualServer vs : some) {
      if (reconfigure(Objects.requireNonNull(pools.get(vs.key())), vs, now)) {
        others.add(vs.key());
      }
    }
    return others;
  }

  private boolean reconfigure(ServicePool pool, VirtualServer vs, long now) {
    boolean differs = !pool.config().equals(vs);
    if (differs) {
      step(vs.key(), reconfiguration.apply(pool, vs), now);
    }
    return differs;
  }

  /** Takes the networks of the other sites that are drained; returns whether they are news. */
  boolean drainedSites(List<Net> networks, long now) {
    if (networks.equals(drainedSites)) {
      return false;
    }
    drainedSites = networks;
    List.copyOf(pools.keySet())
        .forEach(key -> step(key, new PoolInput.SitesDrained(networks), now));
    return true;
  }

  /** Takes the state of a check. */
  void on(CheckResult result, long returnedNanos) {
    CheckId id = result.id();
    step(
        id.service(),
        new PoolInput.Verdict(
            new RealKey(id.address(), id.port()),
            id.index(),
            result.checker(),
            result.decided(),
            result.up(),
            result.turning(),
            result.dynamicWeight(),
            result.evidence(),
            result.verifiedNanos(),
            returnedNanos,
            result.refusing(),
            result.report()),
        result.atNanos());
  }

  /** Tells a pool which of its servers cannot be used, with the reason. */
  void unusable(ServicePool pool, Map<RealKey, Diagnosis> servers, long now) {
    if (!servers.isEmpty() || pool.hasUnusable()) {
      step(pool.key(), new PoolInput.Unusable(servers), now);
    }
  }

  /** Raises the share of servers in slow start; once a second. */
  void tick(long now) {
    for (VirtualServer.Key key : List.copyOf(growing)) {
      step(key, new PoolInput.Tick(), now);
    }
  }

  /** Ends all pools. */
  void stop(boolean flush, long now) {
    for (VirtualServer.Key key : List.copyOf(pools.keySet())) {
      step(key, new PoolInput.Stopping(flush), now);
    }
  }

  /** The servers that have begun to wait for a check since the last call. */
  Map<VirtualServer.Key, Set<RealKey>> takeToVerify() {
    var taken = Map.copyOf(toVerify);
    toVerify.clear();
    removed.clear();
    return taken;
  }

  void step(VirtualServer.Key key, PoolInput input, long now) {
    ServicePool pool = pools.get(key);
    if (pool == null) {
      return;
    }
    ServicePool.Step step = pool.on(input, now);
    pools.put(key, step.pool());
    if (step.pool().growing()) {
      growing.add(key);
    } else {
      growing.remove(key);
    }
    step.events()
        .forEach(event -> out.event(new JournalEvent.Pool(event, names(event, pool, step.pool()))));
    if (input instanceof PoolInput.Reconfigured
        || input instanceof PoolInput.Removed
        || input instanceof PoolInput.Started) {
      followServers(pool, step.pool());
    }
    boolean differs = step.pool() != pool;
    boolean waitingChanged = differs && followWaiting(pool, step.pool());
    if (waitingChanged
        || (differs && !pool.finishing().equals(step.pool().finishing()))
        || !step.events().isEmpty()
        || (differs && !pool.selfDrained().equals(step.pool().selfDrained()))
        || (differs && input instanceof PoolInput.Tick)) {
      needsTable.run();
    } else if (differs) {
      changed.run();
    }
  }

  private void followServers(ServicePool before, ServicePool after) {
    Set<RealKey> gone = removed.computeIfAbsent(after.key(), _ -> new HashSet<>());
    List<RealKey> servers = after.servers();
    servers.stream()
        .filter(gone::contains)
        .forEach(back -> toVerify.computeIfAbsent(after.key(), _ -> new HashSet<>()).add(back));
    if (!servers.equals(before.servers())) {
      gone.addAll(before.servers());
    }
    servers.forEach(gone::remove);
  }

  /** Returns whether other servers wait for a check than before. */
  private boolean followWaiting(ServicePool before, ServicePool after) {
    Set<RealKey> was = before.waiting();
    Set<RealKey> is = after.waiting();
    for (RealKey server : is) {
      if (!was.contains(server)) {
        toVerify.computeIfAbsent(after.key(), _ -> new HashSet<>()).add(server);
      }
    }
    return !was.equals(is);
  }

  /** A server that was just removed has its name only in the earlier pool. */
  @SuppressWarnings("ReferenceEquality") // only a new configuration is another object
  private static ServerNames names(PoolEvent event, ServicePool before, ServicePool after) {
    RealKey server =
        switch (event) {
          case PoolEvent.RealUp e -> e.real();
          case PoolEvent.RealDown e -> e.real();
          case PoolEvent.WeightChanged e -> e.real();
          default -> null;
        };
    ServerNames names = ServerNames.of(after.config(), server);
    return names.real() != null || before.config() == after.config()
        ? names
        : new ServerNames(names.service(), ServerNames.of(before.config(), server).real());
  }

  Collection<ServicePool> all() {
    return Collections.unmodifiableCollection(pools.values());
  }

  @Nullable ServicePool get(VirtualServer.Key key) {
    return pools.get(key);
  }
}

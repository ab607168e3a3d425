package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.CheckResult;
import dev.sluice.config.model.forwarding.ConnectionLimits.LostServer;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.VipOwnershipTable;
import dev.sluice.director.plan.ServiceGroups;
import dev.sluice.director.plan.ServiceTableApplyResult;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolInput;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Propagates changes in the services' configuration and health to the data plane and the health
 * checks.
 *
 * <p>The <em>plan</em> lists the virtual servers that should run, a <em>pool</em> tracks the health
 * of one virtual server's real servers, and the <em>table</em> is what the data plane forwards by.
 * {@code Director} first passes inputs to the {@code on…} methods, which update the pools in the
 * {@link ServiceCatalog} or set a flag. In each round of its reconciliation, it then calls these
 * steps, on the core thread:
 *
 * <ol>
 *   <li>{@link #applyPlan} applies a new service plan to the pools.
 *   <li>{@link #evaluateServers} finds the servers that cannot be used, and updates the list of
 *       checks.
 *   <li>{@link #readHandshakes} requests the counters for {@code passive_check}.
 *   <li>{@link #applyTable} gives the data plane a new table.
 *   <li>{@link #readPlacement} asks where the data plane is attached.
 * </ol>
 *
 * <p>Only the pools that have changed are evaluated, so that one change among ten thousand services
 * costs no more than building a table. After a table that took long to apply, the next table for a
 * health change waits for a backoff. An <em>iteration</em> is a series of rounds that ends when a
 * round has nothing more for the daemon to do.
 */
public final class ServiceReconciler {
  /** No backoff follows a table that took less than this time. */
  private static final long FAST_TABLE_NANOS = 5_000_000;

  /**
   * The backoff per pool after a change that needs no new table, but still makes other parts
   * evaluate all pools again.
   */
  private static final long BACKOFF_PER_POOL_NANOS = 20_000;

  private final ServiceCatalog catalog;
  private final VipOwnershipTable addresses;
  private final PlaneLoader loader;
  private final PlaneState plane;
  private final EffectOutbox out;
  private final HealthCheckPlanner checks;
  private final UnusableServerFinder unusable;
  private final MasterCheckResultAdopter masterHealth;
  private final LeavingServerFinder leavers;

  /** The servers of an adopted data plane's table, until the pools have them. */
  private Map<VirtualServer.Key, Map<RealKey, Boolean>> adoptedServers = Map.of();

  private ServiceTable activeTable = ServiceTable.empty();
  private ServiceTableApplyResult result = ServiceTableApplyResult.OK;

  /** Whether the next applied table is the first one for a new plan, so that its result is kept. */
  private boolean awaitsResult;

  private boolean planChanged;
  private boolean reloaded;

  /** Whether the next round must apply a table, regardless of the backoff. */
  private boolean tableDirty;

  private boolean shouldReadHandshakes;
  private boolean shouldReadPlacement;

  /**
   * The pools to evaluate again after the current iteration, when the checks are updated to the new
   * plan. Null if the checks are up to date.
   */
  private @Nullable Set<VirtualServer.Key> deferredPools;

  private boolean deferredWorkReady;
  private long seenRoleChanges;
  private long seenHostChanges;
  private long seenLeavingVersion;
  private long seenPoolVersion;
  private long seenTableVersion;
  private long roundNanos;
  private long tableStartNanos;
  private long backoffUntilNanos;
  private long version;

  public ServiceReconciler(
      ServiceSourceMerger sources,
      ServiceCatalog catalog,
      VipOwnershipTable addresses,
      PlaneLoader loader,
      PlaneState plane,
      EffectOutbox out) {
    this.catalog = catalog;
    this.addresses = addresses;
    this.loader = loader;
    this.plane = plane;
    this.out = out;
    this.checks = new HealthCheckPlanner(catalog, addresses, out);
    this.unusable = new UnusableServerFinder(sources, catalog, loader, out);
    this.masterHealth = new MasterCheckResultAdopter(catalog, addresses);
    this.leavers = new LeavingServerFinder(sources, catalog);
  }

  // --- inputs ---

  /** Notes that the sources have a new plan, which {@link #applyPlan} will apply. */
  public void planChanged(boolean byReload) {
    planChanged = true;
    reloaded |= byReload;
    result = ServiceTableApplyResult.OK;
    awaitsResult = true;
  }

  /** Makes the next round read the host's addresses, evaluate all servers and apply a table. */
  public void refresh() {
    addresses.requestRead();
    unusable.scheduleFullEvaluation();
    tableDirty = true;
    version++;
  }

  /** Handles a newly opened data plane, which may have been adopted with its servers. */
  public void on(DirectorInput.PlaneOpened opened) {
    adoptedServers = opened.adoptedServers();
    refresh();
  }

  /**
   * Handles the news that the last reload was a rollback, which leaves no server time to finish.
   */
  public void onRolledBack() {
    leavers.onRolledBack();
  }

  /** Ends the backoff, so that a pending table is applied in the next round. */
  public void cancelBackoff() {
    backoffUntilNanos = 0;
  }

  /** Handles a health check result. */
  public void on(CheckResult checked) {
    checks.on(checked);
    ServicePool pool = catalog.pool(checked.id().service());
    boolean graceful = pool != null && pool.config().limits().lostServer() == LostServer.GRACEFUL;
    if (!catalog.leaving().on(checked, graceful) && checks.shouldApplyToPool(checked)) {
      checks.logFailure(checked);
      checks.recheckIfLastServerFails(checked);
      unusable.onCheck(checked, masterHealth.rejoinedNanos());
      catalog.pools().on(checked, masterHealth.rejoinedNanos());
    }
  }

  /**
   * Notes that this director has rejoined the network: it may have been cut off until now, so its
   * check results are stale. See {@link MasterCheckResultAdopter}.
   *
   * @param afterStall whether the process itself was stalled
   */
  public void onRejoin(boolean afterStall, ClockReading now) {
    masterHealth.onRejoin(afterStall, now.nanos());
  }

  /** Returns the time at which this director last rejoined the network. */
  public long rejoinedNanos() {
    return masterHealth.rejoinedNanos();
  }

  /** Returns whether any server has not been checked since this director last rejoined. */
  public boolean needsMasterHealth() {
    return masterHealth.needsMasterHealth();
  }

  /** Returns whether {@code ha_suspend} currently suspends any checks. */
  public boolean hasSuspendedChecks() {
    return checks.hasSuspendedChecks();
  }

  /**
   * Adopts the master's check results for the servers that have not been checked since the last
   * rejoin.
   *
   * @param takingOver whether to adopt results also for the servers whose checks are suspended
   */
  public void adoptMasterHealth(
      List<DirectorHealthReport.Service> masterReport, boolean takingOver) {
    long before = catalog.tableVersion();
    masterHealth.adopt(masterReport, roundNanos);
    if (takingOver) {
      masterHealth.adoptForSuspended(masterReport, roundNanos);
    }
    if (catalog.tableVersion() != before) {
      cancelBackoff();
      checkWaitingServers();
    }
  }

  /**
   * Immediately checks the servers that get no new clients until a check has passed, because their
   * next regular check may be a whole {@code delay_loop} away. Does nothing until the checks are
   * updated to the plan, because the checks of a new server do not run before that.
   */
  private void checkWaitingServers() {
    if (deferredPools == null) {
      checks.checkNow(catalog.pools().takeServersToCheck());
    }
  }

  /** Sets the networks of the other sites that are drained. */
  public void setDrainedNetworks(List<Net> networks, ClockReading now) {
    tableDirty |= catalog.pools().drainedNetworks(networks, now.nanos());
  }

  /** Handles the state of a BFD session, for {@code BFD_CHECK}. */
  public void on(DirectorInput.BfdSession session) {
    unusable.on(session);
    if (Boolean.FALSE.equals(session.up())) {
      catalog
          .leaving()
          .removeIf(s ->
              s.config().bfdChecks().stream()
                  .anyMatch(c -> c.bfdInstance().equals(session.name())));
    }
  }

  /** Handles the state of the peer directors, which may also be real servers. */
  public void on(DirectorInput.Peers peers) {
    unusable.onPeers(peers.peers());
  }

  /** Returns the addresses under which a peer may be a real server. */
  Stream<InetAddress> addressesOf(Peer peer) {
    return unusable.addressesOf(peer);
  }

  /** Returns the service's servers whose BFD session is down, each with the reason. */
  public Map<RealKey, Diagnosis> serversDownByBfd(VirtualServer service) {
    return unusable.serversDownByBfd(service);
  }

  /** Handles the data plane's list of servers that it cannot reach. */
  public void on(DirectorInput.Unusable found, ClockReading now) {
    unusable.on(found.servers(), now.nanos());
  }

  /** Handles the handshake counters for {@code passive_check}. */
  public void on(DirectorInput.Handshakes counters, ClockReading now) {
    tableDirty |= catalog.onHandshakes(counters, now.nanos());
  }

  /** Handles the list of servers that send forwarded packets back to this director. */
  public void on(DirectorInput.LoopingServers found) {
    catalog.looping(found.servers());
    tableDirty = true;
  }

  /**
   * Handles the result of applying a table, and starts a backoff of three times the time that the
   * table took. If many servers fail one after the other, the director thus spends a quarter of its
   * time on tables, and stays responsive to commands.
   */
  public void on(DirectorInput.TableApplied applied, ClockReading now) {
    ServiceTableApplyResult tableResult = plane.on(applied, catalog.names());
    if (awaitsResult) {
      result = tableResult;
      awaitsResult = false;
    }
    startBackoff(3 * (now.nanos() - tableStartNanos), now);
    shouldReadPlacement = true;
  }

  private void startBackoff(long nanos, ClockReading now) {
    backoffUntilNanos = nanos < 3 * FAST_TABLE_NANOS ? 0 : now.nanos() + nanos;
  }

  /**
   * Advances slow start, schedules the periodic reads, and retries the table if the data plane has
   * faults. Called once a second.
   */
  public void tick(ClockReading now) {
    addresses.requestRead();
    catalog.pools().tick(now.nanos());
    catalog.leaving().removeIf(server -> server.deadlineNanos() <= now.nanos());
    // Without the backoff, a refusal that takes a second would make the next retry due at once.
    tableDirty |= plane.hasFaults() && now.nanos() >= backoffUntilNanos;
    shouldReadHandshakes = true;
    shouldReadPlacement = true;
  }

  /** Notifies the pools that the daemon is stopping. */
  public void stop(boolean flush, ClockReading now) {
    catalog.pools().stop(flush, now.nanos());
  }

  // --- reconcile steps, in the order in which they run ---

  /**
   * Applies the sources' plan to the pools if it has changed. Updating the checks is deferred until
   * the iteration has ended.
   */
  public void applyPlan(ClockReading now) {
    roundNanos = now.nanos();
    if (!planChanged) {
      return;
    }
    planChanged = false;
    ServiceGroups before = catalog.plan().groups();
    leavers.beforePlanApplied(reloaded, now);
    Set<VirtualServer.Key> changed = new LinkedHashSet<>(catalog.apply(now.nanos()));
    leavers.afterPlanApplied();
    unusable.scheduleEvaluation(changed);
    if (masterHealth.rejoinedNanos() == CheckResult.NEVER) {
      onRejoin(false, now);
    }
    if (reloaded) {
      reloaded = false;
      addresses.requestRead();
      List<VirtualServer.Key> all = catalog.all().stream().map(ServicePool::key).toList();
      ServiceGroups after = catalog.plan().groups();
      unusable.scheduleEvaluation(
          all.stream()
              .filter(p -> !before.hasSingleService(p) || !after.hasSingleService(p))
              .toList());
      changed.addAll(all);
    }
    if (deferredPools != null) {
      changed.addAll(deferredPools);
    }
    deferredPools = changed;
    deferredWorkReady = false;
    tableDirty = true;
    version++;
  }

  /**
   * In a cluster, lets the servers of an adopted table keep their clients until their first check
   * has ended. keepalived's files keep keepalived's meaning of {@code alpha}.
   */
  public void applyAdoptedTable(ClockReading now) {
    if (catalog.plan().inCluster()) {
      adoptedServers.forEach((key, servers) -> {
        ServicePool pool = catalog.pool(key);
        if (pool != null) {
          var input = new PoolInput.Adopted(servers, !addresses.suspendsChecks(pool.config()));
          catalog.pools().applyInput(key, input, now.nanos());
          leavers.onAdopted(pool, servers.keySet(), now);
        }
      });
      if (!adoptedServers.isEmpty()) {
        checkWaitingServers();
      }
    }
    adoptedServers = Map.of();
  }

  /** Learns from the peers which servers were leaving when this daemon started. */
  public void inheritLeavingServers(List<Peer> peers, ClockReading now) {
    if (catalog.plan().inCluster()) {
      peers.forEach(peer -> leavers.onPeer(peer, now));
    }
  }

  /**
   * Finds the servers that cannot be used. Also updates the checks after a change of the host's
   * addresses, or when a deferred update is ready.
   */
  public void evaluateServers(ClockReading now) {
    if (seenHostChanges != addresses.hostChanges()) {
      seenHostChanges = addresses.hostChanges();
      unusable.scheduleFullEvaluation();
      checks.onAddressesChanged();
      tableDirty = true;
      version++;
    }
    if (deferredPools == null && seenLeavingVersion != catalog.leaving().version()) {
      deferredPools = Set.of();
    }
    if (deferredWorkReady && deferredPools != null) {
      seenLeavingVersion = catalog.leaving().version();
      checks.apply(catalog.planWithLeavingServers());
      unusable.scheduleEvaluation(deferredPools);
      deferredPools = null;
      deferredWorkReady = false;
      checkWaitingServers();
    }
    unusable.reconcile(now.nanos());
  }

  /** Requests the handshake counters for {@code passive_check}, once after each tick. */
  public void readHandshakes() {
    if (shouldReadHandshakes && loader.isOpen() && !catalog.passive().services().isEmpty()) {
      out.add(new DirectorEffect.ReadHandshakes(catalog.passive().services()));
    }
    shouldReadHandshakes = false;
  }

  /**
   * Gives the data plane a new table if one is needed. A table for changes in the pools' health
   * waits until the backoff is over.
   *
   * @param before gets the table, and may emit effects that must precede it
   */
  public void applyTable(ClockReading now, Consumer<ServiceTable> before) {
    boolean rolesChanged = seenRoleChanges != addresses.roleChanges();
    boolean backoffOver = now.nanos() >= backoffUntilNanos;
    boolean changed = backoffOver && seenTableVersion != catalog.tableVersion();
    if (rolesChanged) {
      seenRoleChanges = addresses.roleChanges();
      checks.onAddressesChanged();
    }
    if (tableDirty || rolesChanged || changed) {
      seenTableVersion = catalog.tableVersion();
      seenPoolVersion = catalog.poolVersion();
      version++;
      ServiceTable table = loader.isOpen() ? catalog.buildTable() : null;
      if (table != null && (tableDirty || changed || !table.equals(activeTable))) {
        activeTable = table;
        tableStartNanos = now.nanos();
        before.accept(table);
        out.add(new DirectorEffect.ApplyTable(table));
      }
      tableDirty = false;
    } else if (backoffOver && seenPoolVersion != catalog.poolVersion()) {
      seenPoolVersion = catalog.poolVersion();
      version++;
      startBackoff(catalog.all().size() * BACKOFF_PER_POOL_NANOS, now);
    }
  }

  /** Asks at which interfaces the data plane is attached, after each table and each tick. */
  public void readPlacement() {
    if (shouldReadPlacement && loader.isOpen()) {
      out.add(new DirectorEffect.ReadPlacement());
    }
    shouldReadPlacement = false;
  }

  /**
   * Notes that the director has nothing more to do in this iteration, so that the deferred update
   * of the checks may run. Comparing a hundred thousand checks takes time, and the command that
   * changed a server should not wait for that.
   */
  public void onIterationEnd() {
    deferredWorkReady = deferredPools != null;
    awaitsResult = false;
  }

  /**
   * Returns the time at which the steps have work to do without a new input. The value 0 means at
   * once.
   */
  public long nextDeadline() {
    if (deferredPools != null) {
      return 0;
    }
    boolean hasPendingChanges =
        seenTableVersion != catalog.tableVersion() || seenPoolVersion != catalog.poolVersion();
    return hasPendingChanges ? backoffUntilNanos : ClockReading.NEVER;
  }

  // --- queries ---

  /**
   * Returns whether the data plane has yet to get the table for the current pools. Services that it
   * will never accept are a fault of the {@link PlaneState} instead.
   */
  public boolean isTablePending() {
    if (!loader.isOpen()) {
      return loader.isWanted();
    }
    return tableDirty
        || seenTableVersion != catalog.tableVersion()
        || plane.isGrowing()
        || !plane.tableRejection().isEmpty();
  }

  /**
   * Returns a counter that increases whenever the pools, the table, the data plane or the addresses
   * change. Other parts use it to invalidate their caches.
   */
  public long version() {
    return version + plane.version();
  }

  /**
   * Makes the servers that start as down ({@code alpha}) be checked without their warmup delay.
   * Otherwise the director would take over the peers' connections while their servers still wait
   * for a first check.
   */
  public void skipAlphaWarmup() {
    checks.skipAlphaWarmup();
  }

  /**
   * Immediately checks the servers that are only presumed alive because their first check has not
   * finished.
   */
  public void checkPresumedServers() {
    checks.checkPresumedServers();
  }

  /**
   * Immediately checks the pool's servers that are down and that a passed check would bring back.
   */
  void checkRecoverable(ServicePool pool) {
    checks.checkNow(Map.of(pool.key(), pool.recoverableServers()));
  }

  /**
   * Returns the checks that {@code ha_suspend} has resumed since the last call and whose servers
   * count as down.
   */
  public Set<CheckId> takeResumedChecks() {
    return checks.takeResumedChecks();
  }

  /** Returns the table that was last given to the data plane. */
  public ServiceTable activeTable() {
    return activeTable;
  }

  /** Returns the active table or, if no data plane is loaded, the table that it would get. */
  public ServiceTable table() {
    return loader.isOpen() ? activeTable : catalog.buildTable();
  }

  /** Returns the result of applying the table for the latest change of the plan. */
  public ServiceTableApplyResult result() {
    return result;
  }

  /**
   * Discards the cached results. The new {@link #version} discards those of the later parts too.
   */
  public void recompute() {
    checks.recompute();
    seenRoleChanges = -1;
    refresh();
  }
}

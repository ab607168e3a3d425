package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.CheckResult;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.plan.ServiceGroups;
import dev.sluice.director.plan.TableResult;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.sync.ServiceHealth;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Carries changes from the sources through the catalog to the plane and the checks. Only what has
 * changed is judged, so that one change among ten thousand services takes no longer than a table.
 */
public final class ServiceFlow {
  /** A table that takes less time needs no rest behind it. */
  private static final long QUICK_NANOS = 5_000_000;

  /** The rest for each pool, after a change that takes no table and yet has all judged again. */
  private static final long REST_PER_POOL_NANOS = 20_000;

  private final ServiceCatalog catalog;
  private final AddressTable addresses;
  private final PlaneLoader loader;
  private final PlaneState plane;
  private final Outbox out;
  private final CheckPlan checks;
  private final UnusableServers unusable;
  private final MasterVerdicts verdicts;

  private ServiceTable inForce = ServiceTable.empty();
  private TableResult result = TableResult.FINE;
  private boolean resultWanted;
  private boolean planChanged;
  private boolean reloaded;
  private boolean tableDue;
  private boolean handshakesDue;
  private boolean placementDue;

  /** Pools that are judged again after the turn, when the checks follow the plan; null: none is. */
  private @Nullable Set<VirtualServer.Key> followUp;

  private boolean followUpDue;
  private long roleChanges;
  private long hostChanges;
  private long poolChanges;
  private long tableChanges;
  private long roundNanos;
  private long tableBegun;
  private long restUntil;
  private long version;

  /** Connects the parts. */
  public ServiceFlow(
      ServiceSources sources,
      ServiceCatalog catalog,
      AddressTable addresses,
      PlaneLoader loader,
      PlaneState plane,
      Outbox out) {
    this.catalog = catalog;
    this.addresses = addresses;
    this.loader = loader;
    this.plane = plane;
    this.out = out;
    this.checks = new CheckPlan(catalog, addresses, out);
    this.unusable = new UnusableServers(sources, catalog, loader, out);
    this.verdicts = new MasterVerdicts(catalog, addresses);
  }

  // --- facts
  // --------------------------------------------------------------------------------------

  /** The sources have another plan. */
  public void planChanged(boolean byReload) {
    planChanged = true;
    reloaded |= byReload;
    result = TableResult.FINE;
    resultWanted = true;
  }

  /** Has everything judged again, and the plane get a table. */
  public void refresh() {
    addresses.reread();
    unusable.judgeAll();
    tableDue = true;
    version++;
  }

  /** Has a table that waits for the end of a rest applied at once. */
  public void hurry() {
    restUntil = 0;
  }

  /** Takes the state of a check. */
  public void on(CheckResult checked) {
    checks.on(checked);
    if (checks.counts(checked)) {
      checks.logFailure(checked);
      checks.onFailureOfLast(checked);
      unusable.onCheck(checked, verdicts.returnedNanos());
      catalog.pools().on(checked, verdicts.returnedNanos());
    }
  }

  /**
   * This director may have been cut off until now.
   *
   * @param woke its process stood still
   */
  public void onReturn(boolean woke, Moment now) {
    verdicts.onReturn(woke, now.nanos());
  }

  /** When this director last returned. */
  public long returnedNanos() {
    return verdicts.returnedNanos();
  }

  /** Whether a server has not been checked since this director returned. */
  public boolean wantsVerdicts() {
    return verdicts.areWanted();
  }

  /** Whether {@code ha_suspend} suspends any checks. */
  public boolean suspendsChecks() {
    return checks.suspendsAny();
  }

  /**
   * Takes the master's verdicts on the servers that have not been checked since the return.
   *
   * @param takingOver also on those whose checks are suspended
   */
  public void adoptVerdicts(List<ServiceHealth.Service> ofMaster, boolean takingOver) {
    long before = catalog.tableChanges();
    verdicts.adopt(ofMaster, roundNanos);
    if (takingOver) {
      verdicts.adoptForSuspended(ofMaster, roundNanos);
    }
    if (catalog.tableChanges() != before) {
      hurry();
      verifyWaiting();
    }
  }

  /**
   * A server that waits for a check gets no clients, and its next one may be a {@code delay_loop}
   * away. Not before the checks follow the plan: those of a new server do not run yet.
   */
  private void verifyWaiting() {
    if (followUp == null) {
      checks.verify(catalog.pools().takeToVerify());
    }
  }

  /** Takes the networks of the other sites that are drained. */
  public void drainedSites(List<Net> networks, Moment now) {
    tableDue |= catalog.pools().drainedSites(networks, now.nanos());
  }

  /** Takes the state of a BFD session, for {@code BFD_CHECK}. */
  public void on(Input.BfdSession session) {
    unusable.on(session);
  }

  /** Takes the state of the other directors, which may be real servers. */
  public void on(Input.Peers heard) {
    unusable.onPeers(heard.peers());
  }

  /** A service's servers whose BFD session is down, with the reason. */
  public Map<RealKey, Diagnosis> lostToBfd(VirtualServer service) {
    return unusable.lostToBfd(service);
  }

  /** Takes the servers that the plane cannot reach. */
  public void on(Input.Unusable found, Moment now) {
    unusable.on(found.servers(), now.nanos());
  }

  /** Takes the counters of {@code passive_check}. */
  public void on(Input.Handshakes counted, Moment now) {
    tableDue |= catalog.onHandshakes(counted, now.nanos());
  }

  /** Takes the servers that send their packets back. */
  public void on(Input.Looping found) {
    catalog.looping(found.servers());
    tableDue = true;
  }

  /**
   * Takes what came of a table. If many servers fail one after the other, the director makes tables
   * for a quarter of its time, and has the rest for commands.
   */
  public void on(Input.TableApplied applied, Moment now) {
    TableResult news = plane.on(applied, catalog.names());
    if (resultWanted) {
      result = news;
      resultWanted = false;
    }
    rest(3 * (now.nanos() - tableBegun), now);
    placementDue = true;
  }

  private void rest(long nanos, Moment now) {
    restUntil = nanos < 3 * QUICK_NANOS ? 0 : now.nanos() + nanos;
  }

  /** Once a second. */
  public void tick(Moment now) {
    addresses.reread();
    catalog.pools().tick(now.nanos());
    tableDue |= plane.hasFaults();
    handshakesDue = true;
    placementDue = true;
  }

  /** Ends the pools. */
  public void stop(boolean flush, Moment now) {
    catalog.pools().stop(flush, now.nanos());
  }

  // --- steps, in their order
  // ----------------------------------------------------------------------

  /** Gives the pools a new plan. */
  public void applyPlan(Moment now) {
    roundNanos = now.nanos();
    if (!planChanged) {
      return;
    }
    planChanged = false;
    ServiceGroups before = catalog.plan().groups();
    Set<VirtualServer.Key> changed = new LinkedHashSet<>(catalog.apply(now.nanos()));
    unusable.judge(changed);
    if (verdicts.returnedNanos() == CheckResult.NEVER) {
      onReturn(false, now);
    }
    if (reloaded) {
      reloaded = false;
      addresses.reread();
      List<VirtualServer.Key> all = catalog.all().stream().map(ServicePool::key).toList();
      ServiceGroups after = catalog.plan().groups();
      unusable.judge(all.stream().filter(p -> !before.isAlone(p) || !after.isAlone(p)).toList());
      changed.addAll(all);
    }
    if (followUp != null) {
      changed.addAll(followUp);
    }
    followUp = changed;
    followUpDue = false;
    tableDue = true;
    version++;
  }

  /** Finds the servers that cannot be used. */
  public void judgeServers(Moment now) {
    if (hostChanges != addresses.hostChanges()) {
      hostChanges = addresses.hostChanges();
      unusable.judgeAll();
      checks.addressesChanged();
      tableDue = true;
      version++;
    }
    if (followUpDue && followUp != null) {
      checks.apply(catalog.plan());
      unusable.judge(followUp);
      followUp = null;
      followUpDue = false;
      verifyWaiting();
    }
    unusable.reconcile(now.nanos());
  }

  /** Reads the counters of {@code passive_check}. */
  public void readHandshakes() {
    if (handshakesDue && loader.isOpen() && !catalog.passive().services().isEmpty()) {
      out.add(new Effect.ReadHandshakes(catalog.passive().services()));
    }
    handshakesDue = false;
  }

  /** Gives the plane its table. */
  public void applyTable(Moment now) {
    boolean roles = roleChanges != addresses.roleChanges();
    boolean rested = now.nanos() >= restUntil;
    boolean changed = rested && tableChanges != catalog.tableChanges();
    if (roles) {
      roleChanges = addresses.roleChanges();
      checks.addressesChanged();
    }
    if (tableDue || roles || changed) {
      tableChanges = catalog.tableChanges();
      poolChanges = catalog.changes();
      version++;
      ServiceTable table = loader.isOpen() ? catalog.table() : null;
      if (table != null && (tableDue || changed || !table.equals(inForce))) {
        inForce = table;
        tableBegun = now.nanos();
        out.add(new Effect.ApplyTable(table));
      }
      tableDue = false;
    } else if (rested && poolChanges != catalog.changes()) {
      poolChanges = catalog.changes();
      version++;
      rest(catalog.all().size() * REST_PER_POOL_NANOS, now);
    }
  }

  /** Asks where the plane is attached. */
  public void readPlacement() {
    if (placementDue && loader.isOpen()) {
      out.add(new Effect.ReadPlacement());
    }
    placementDue = false;
  }

  /**
   * The director has nothing more to do in this turn. Comparing a hundred thousand checks takes
   * time, which the command that changed a server shall not wait for.
   */
  public void turnEnded() {
    followUpDue = followUp != null;
    resultWanted = false;
  }

  /** When there is something to do. */
  public long nextDeadline() {
    if (followUp != null) {
      return 0;
    }
    boolean waits = tableChanges != catalog.tableChanges() || poolChanges != catalog.changes();
    return waits ? restUntil : Moment.NEVER;
  }

  // --- results
  // ------------------------------------------------------------------------------------

  /** Grows when pools, table, plane or addresses have changed: what follows from them is stale. */
  public long version() {
    return version + plane.version();
  }

  /**
   * Has the servers that start down ({@code alpha}) tried at once. Otherwise the director would
   * take over the peers' connections while their servers still wait for a first check.
   */
  public void skipAlphaWarmup() {
    checks.skipAlphaWarmup();
  }

  /** Has the servers that are only presumed alive tried at once. */
  public void tryPresumed() {
    checks.tryPresumed();
  }

  /** Has a pool's servers that are down checked at once. */
  void checkRecoverable(ServicePool pool) {
    checks.verify(Map.of(pool.key(), pool.recoverable()));
  }

  /** The checks that {@code ha_suspend} has just resumed, of servers that count as down. */
  public Set<CheckId> takeResumedChecks() {
    return checks.takeResumed();
  }

  /** The plane's last table. */
  public ServiceTable inForce() {
    return inForce;
  }

  /** The same; without a plane the one that it would get. */
  public ServiceTable table() {
    return loader.isOpen() ? inForce : catalog.table();
  }

  /** What the plane made of the last change of the sources. */
  public TableResult result() {
    return result;
  }
}

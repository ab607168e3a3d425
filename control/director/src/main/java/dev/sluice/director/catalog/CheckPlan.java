package dev.sluice.director.catalog;

import dev.sluice.check.CheckId;
import dev.sluice.check.CheckOutcome;
import dev.sluice.check.CheckResult;
import dev.sluice.check.CheckTarget;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Outbox;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The checks that are to run. {@code ha_suspend} suspends those of a service while its address is
 * not on this machine; its servers keep their state.
 */
final class CheckPlan {
  private final ServiceCatalog catalog;
  private final AddressTable addresses;
  private final Outbox out;
  private final Map<CheckId, Long> failuresLogged = new HashMap<>();
  private Map<VirtualServer.Key, Targets> byPool = Map.of();
  private List<CheckTarget> all = List.of();
  private @Nullable ServicePlan applied;

  /** The services with {@code ha_suspend}. */
  private Map<VirtualServer.Key, VirtualServer> suspendable = Map.of();

  private Set<VirtualServer.Key> suspended = Set.of();
  private final Set<CheckId> resumed = new HashSet<>();

  /**
   * Started at once, and without a verdict since. Another start would discard the try under way.
   */
  private final Set<CheckId> hurried = new HashSet<>();

  private boolean skipsAlphaWarmup;

  /** A service's checks: the same objects until it changes, so that many are compared quickly. */
  private record Targets(
      VirtualServer service, ServicePlan.Scripts scripts, List<CheckTarget> checks) {
    static Targets of(VirtualServer vs, ServicePlan.Scripts scripts) {
      var checks = new ArrayList<CheckTarget>();
      for (RealServer rs : vs.realServers()) {
        for (int i = 0; i < rs.checkers().size(); i++) {
          checks.add(
              new CheckTarget(
                  new CheckId(vs.key(), rs.address(), rs.port(), i),
                  rs.checkers().get(i),
                  scripts.user(),
                  scripts.supplementaryGroups()));
        }
      }
      return new Targets(vs, scripts, List.copyOf(checks));
    }
  }

  CheckPlan(ServiceCatalog catalog, AddressTable addresses, Outbox out) {
    this.catalog = catalog;
    this.addresses = addresses;
    this.out = out;
  }

  /** The first plan's checks with {@code alpha} are treated as resumed ones. */
  void skipAlphaWarmup() {
    skipsAlphaWarmup = true;
  }

  /** Runs the checks of a plan. */
  void apply(ServicePlan plan) {
    List<VirtualServer> changed = plan.changedSince(applied);
    applied = plan;
    if (changed == null || !changed.stream().allMatch(vs -> hasSameChecks(vs, plan))) {
      collect(plan);
    }
    run(toSuspend());
  }

  private boolean hasSameChecks(VirtualServer vs, ServicePlan plan) {
    Targets known = Objects.requireNonNull(byPool.get(vs.key()));
    return known.service.pool().equals(vs.pool())
        && known.checks.equals(Targets.of(vs, plan.scripts()).checks);
  }

  private void collect(ServicePlan plan) {
    Map<VirtualServer.Key, Targets> next = HashMap.newHashMap(plan.pools().size());
    var targets = new ArrayList<CheckTarget>();
    suspendable = new HashMap<>();
    for (VirtualServer vs : plan.pools().values()) {
      VirtualServer.Key key = vs.key();
      Targets known = byPool.get(key);
      Targets its =
          known != null && known.service.equals(vs) && known.scripts.equals(plan.scripts())
              ? known
              : Targets.of(vs, plan.scripts());
      next.put(key, its);
      targets.addAll(its.checks());
      if (vs.pool().haSuspend() && key.mark() == 0) {
        suspendable.put(key, vs);
      }
    }
    byPool = next;
    all = List.copyOf(targets);
    if (!failuresLogged.isEmpty()) {
      failuresLogged
          .keySet()
          .retainAll(all.stream().map(CheckTarget::id).collect(Collectors.toSet()));
    }
  }

  boolean suspendsAny() {
    return !suspended.isEmpty();
  }

  /** Suspends or resumes checks, after an address has come or gone. */
  void addressesChanged() {
    Set<VirtualServer.Key> now = toSuspend();
    if (!now.equals(suspended)) {
      run(now);
    }
  }

  private Set<VirtualServer.Key> toSuspend() {
    return suspendable.values().stream()
        .filter(addresses::suspendsChecks)
        .map(VirtualServer::key)
        .collect(Collectors.toSet());
  }

  private void run(Set<VirtualServer.Key> without) {
    suspended.stream().filter(key -> !without.contains(key)).forEach(this::resume);
    suspended = without;
    hurried.clear();
    if (skipsAlphaWarmup) {
      skipsAlphaWarmup = false;
      all.stream()
          .filter(t -> t.checker().pace().alpha() && !without.contains(t.id().service()))
          .forEach(t -> resumed.add(t.id()));
    }
    out.add(
        new Effect.RunChecks(
            without.isEmpty()
                ? all
                : all.stream().filter(t -> !without.contains(t.id().service())).toList()));
  }

  private void resume(VirtualServer.Key service) {
    ServicePool pool = catalog.poolOf(service);
    Targets targets = byPool.get(service);
    if (pool == null || targets == null) {
      return;
    }
    Set<RealKey> waiting = pool.waiting();
    Set<RealKey> down =
        pool.status().reals().stream()
            .filter(server -> !server.alive() || waiting.contains(server.key()))
            .map(PoolStatus.Real::key)
            .collect(Collectors.toSet());
    targets.checks().stream()
        .map(CheckTarget::id)
        .filter(id -> down.contains(new RealKey(id.address(), id.port())))
        .forEach(resumed::add);
  }

  /** Has the servers that are only presumed alive tried at once, without their warmup. */
  void tryPresumed() {
    verify(
        catalog.all().stream()
            .collect(Collectors.toMap(ServicePool::key, pool -> Set.copyOf(pool.presumed()))),
        hurried);
  }

  /**
   * When the last server begins to fail, and again at its verdict, those that are down are checked
   * at once: one may be back. To be called before the pool has the result.
   */
  void onFailureOfLast(CheckResult result) {
    if (!(result.up() ? result.failures() == 1 : result.changed())) {
      return;
    }
    CheckId id = result.id();
    ServicePool pool = catalog.pool(id.service());
    if (pool != null && pool.isLast(new RealKey(id.address(), id.port()))) {
      verify(Map.of(pool.key(), pool.recoverable()));
    }
  }

  /** Starts the checks of some servers of some pools at once. */
  void verify(Map<VirtualServer.Key, Set<RealKey>> byService) {
    verify(byService, Set.of());
  }

  private void verify(Map<VirtualServer.Key, Set<RealKey>> byService, Set<CheckId> except) {
    Set<CheckId> due = new HashSet<>();
    byService.forEach((pool, servers) -> {
      Targets targets = byPool.get(pool);
      if (targets != null && !servers.isEmpty() && !suspended.contains(pool)) {
        targets.checks().stream()
            .map(CheckTarget::id)
            .filter(id -> servers.contains(new RealKey(id.address(), id.port())))
            .filter(id -> !except.contains(id))
            .forEach(due::add);
      }
    });
    if (!due.isEmpty()) {
      hurried.addAll(due);
      out.add(new Effect.Recheck(0, due));
    }
  }

  /** The checks that have resumed since the last call, of servers that count as down. */
  Set<CheckId> takeResumed() {
    Set<CheckId> taken = Set.copyOf(resumed);
    hurried.addAll(taken);
    resumed.clear();
    return taken;
  }

  void on(CheckResult result) {
    if (result.decided()) {
      hurried.remove(result.id());
    }
  }

  /** Whether a result is for its pool: a check that resumes knows less than the pool does. */
  boolean counts(CheckResult result) {
    return result.decided() || !suspendable.containsKey(result.id().service());
  }

  /** Reports a failure that decides nothing, for {@code log_all_failures}. */
  void logFailure(CheckResult result) {
    CheckOutcome outcome = result.outcome();
    if (outcome == null
        || outcome.passed()
        || result.changed()
        || !result.checker().pace().logAllFailures()) {
      return;
    }
    CheckId id = result.id();
    // A reload reports the state of a check again.
    Long before = failuresLogged.put(id, result.atNanos());
    if (before == null || before != result.atNanos()) {
      var server = new RealKey(id.address(), id.port());
      out.event(
          new JournalEvent.CheckFailed(
              id.service(),
              server,
              outcome.evidence(),
              result.failures(),
              result.checker().pace().retry(),
              ServerNames.of(catalog.plan().pools().get(id.service()), server)));
    }
  }
}

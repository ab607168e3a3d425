package dev.sluice.lvs.pool;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that decides which real servers of one virtual service get traffic, and with
 * what weight. The basic rules are keepalived's. A server is <em>alive</em> while packets can reach
 * it and its health checks pass, and the alive servers get the traffic. If their total weight falls
 * below the service's <em>quorum</em>, a fallback called the <em>sorry server</em> takes the
 * traffic, if one is configured.
 *
 * <p>A pool is an immutable value without a clock or I/O. The director keeps one for each {@code
 * virtual_server}, and uses it on the core thread. {@link #on} takes a {@link PoolInput}, and
 * returns the next pool with the {@link PoolEvent}s to report; this is one <em>step</em>. {@link
 * #desiredService} returns the service as the data plane should forward it.
 *
 * <p>The inputs have these effects:
 *
 * <ul>
 *   <li>{@link PoolInput.Started}: with {@code alpha}, a server is down until its first check
 *       passes. Without it, every server counts as alive at once, and gets {@code RealUp} only with
 *       {@code rs_init_notifies}. Then the quorum is evaluated. The result is {@code QuorumGained},
 *       or with a sorry server {@code SorryServerIn} and {@code QuorumLost}. Without a sorry
 *       server, a missing quorum causes no event.
 *   <li>{@link PoolInput.CheckUpdate}: a server that becomes alive or stops being alive causes
 *       {@code RealUp} or {@code RealDown}, and a new weight causes {@code WeightChanged}. A failed
 *       first check of a server with {@code alpha} also causes {@code RealDown}. Then the quorum is
 *       evaluated.
 *   <li>{@link PoolInput.Unusable}, which lists the servers that packets cannot reach: the same,
 *       for all servers at once.
 *   <li>{@link PoolInput.MasterResults}: a server that is up on the VRRP master is presumed alive,
 *       with {@code RealUp} if that is new. A server that is down on the master goes on probation
 *       (see below).
 *   <li>{@link PoolInput.Adopted}: likewise for the servers of an adopted table, by whether they
 *       get new clients there. The other servers count as new.
 *   <li>{@link PoolInput.Reconfigured}: removed servers that were alive cause {@code RealDown}, and
 *       remaining servers keep their check results. The rest is as for {@code Started}.
 *   <li>{@link PoolInput.Removed}: every alive server causes {@code RealDown}, followed by {@code
 *       QuorumLost} if the quorum was up.
 *   <li>{@link PoolInput.Stopping}: with {@code omega}, keepalived's option to run the notify
 *       scripts at shutdown, every alive server causes {@code RealDown} unless the table is
 *       flushed, followed by {@code QuorumLost}. Without {@code omega} there is no event.
 * </ul>
 *
 * <p>These rules apply across the inputs:
 *
 * <ul>
 *   <li>Probation: a server has weight 0 until a new check has finished, which causes no events
 *       except those of the quorum. Probation also follows a drain or maintenance, and applies to a
 *       server that an operator adds. It applies to all new servers in a cluster, and to new
 *       Kubernetes nodes ({@link NewServerProbationRule}).
 *   <li>Quorum ({@link QuorumState}): if the alive weight falls below quorum - hysteresis, or to 0,
 *       the events are {@code SorryServerIn} (if one is configured and not active yet) and {@code
 *       QuorumLost}. When the alive weight reaches quorum + hysteresis, they are {@code
 *       SorryServerOut} (if it was active) and {@code QuorumGained}.
 *   <li>{@code slow_start} ({@link SlowStartRule}): a server that begins to get clients has a tenth
 *       of its weight, and more with each {@link PoolInput.Tick}. All weights are multiplied by ten
 *       meanwhile.
 *   <li>{@code fail_open}: if fewer servers than its first number are alive, and all others are
 *       known to have failed, all servers go into the table ({@code FailOpenBegan}). This ends when
 *       its second number of servers is alive ({@code FailOpenEnded}).
 *   <li>{@code advisory} checks always leave one server alive ({@link KeepLastServerRule}).
 *   <li>A check whose program is missing keeps its last result ({@link DisabledCheckRule}).
 *   <li>With {@code lb_algo fo} and {@code expected_servers 1}, the server that has the clients
 *       keeps them ({@link PrimaryServerRule}).
 *   <li>The server of a drained machine serves when all others have failed ({@link
 *       LastResortRule}).
 *   <li>Servers can report their own weights through agent checks and HTTP headers, but these
 *       reports never withdraw all servers ({@link ReportedWeightRule}).
 *   <li>Sites (data centers): with fewer local servers than {@code borrow_below}, the servers of
 *       other sites get their weights ({@code BorrowingBegan}). Otherwise they have weight 0
 *       ({@code BorrowingEnded}).
 * </ul>
 *
 * <p>{@link DesiredServiceBuilder} turns the resulting state into the data plane's table entry.
 */
public final class ServicePool {

  /** The result of an input: the next pool, and the events to report. */
  public record Step(ServicePool pool, List<PoolEvent> events) {
    public Step {
      events = List.copyOf(events);
    }
  }

  private final VirtualServer config;
  private final List<PoolMember> members;
  private final QuorumState quorum;
  private final @Nullable RealKey primary;
  private final boolean started;
  private final boolean terminated;
  private final long sinceNanos;

  /** The cached result of {@link #desiredService()}, or null before the first call. */
  private ServiceTable.@Nullable Service desiredService;

  /** The cached result of {@link #state()}, which is read for all pools every few seconds. */
  private @Nullable ServiceState state;

  private ServicePool(
      VirtualServer config,
      List<PoolMember> members,
      QuorumState quorum,
      @Nullable RealKey primary,
      boolean started,
      boolean terminated,
      long sinceNanos) {
    this.config = config;
    this.members = List.copyOf(members);
    this.quorum = quorum;
    this.primary = primary;
    this.started = started;
    this.terminated = terminated;
    this.sinceNanos = sinceNanos;
  }

  /** Creates a pool that has not started yet. It starts with {@link PoolInput.Started}. */
  public static ServicePool of(VirtualServer config, long nowNanos) {
    var members = new ArrayList<PoolMember>();
    for (RealServer r : config.realServers()) {
      members.add(PoolMember.create(r, nowNanos));
    }
    return new ServicePool(
        config,
        members,
        QuorumState.NONE,
        null,
        /* started= */ false,
        /* terminated= */ false,
        nowNanos);
  }

  public VirtualServer config() {
    return config;
  }

  public VirtualServer.Key key() {
    return config.key();
  }

  /**
   * Applies an input, and returns the next pool with the resulting events. A pool that was removed
   * or stopped ignores all inputs.
   */
  public Step on(PoolInput input, long nowNanos) {
    if (terminated) {
      return new Step(this, List.of());
    }
    return switch (input) {
      case PoolInput.Started(boolean notifyInitial) ->
          applyRules(
              config,
              members,
              notifyInitial && !started ? initialUpEvents(members) : new ArrayList<>(),
              !started,
              nowNanos);
      case PoolInput.CheckUpdate update -> onCheckUpdate(update, nowNanos);
      case PoolInput.Unusable(Map<RealKey, Diagnosis> reasons) ->
          updateAllMembers(
              m -> m.withUnusableReason(reasons.get(m.key()), nowNanos),
              "packets can reach it now",
              nowNanos);
      case PoolInput.MasterResults(Map<RealKey, Boolean> up, long rejoinedNanos) ->
          updateAllMembers(
              m ->
                  up.containsKey(m.key())
                      ? m.withMasterResult(up.get(m.key()), rejoinedNanos, nowNanos)
                      : m,
              "up on the master",
              nowNanos);
      case PoolInput.PrimaryChosen(RealKey server) -> new Step(withPrimary(server), List.of());
      case PoolInput.Adopted table -> onAdopted(table, nowNanos);
      case PoolInput.SitesDrained(List<Net> networks) -> {
        var updated =
            new ServicePool(
                config,
                members,
                quorum.withDrainedSites(networks),
                primary,
                started,
                terminated,
                sinceNanos);
        yield started
            ? updated.applyRules(config, members, new ArrayList<>(), false, nowNanos)
            : new Step(updated, List.of());
      }
      case PoolInput.Tick() -> advanceSlowStart(nowNanos);
      case PoolInput.Reconfigured change -> onReconfigured(change, nowNanos);
      case PoolInput.Removed() -> onRemoved(nowNanos);
      case PoolInput.Stopping(boolean flush) -> onStopping(flush, nowNanos);
    };
  }

  /**
   * Returns the service as the data plane should currently have it. The result is the same object
   * until the pool changes, so that ten thousand services can be compared quickly. Must not be
   * called after {@link PoolInput.Removed} or {@link PoolInput.Stopping}.
   */
  public ServiceTable.Service desiredService() {
    ServiceTable.Service cached = desiredService;
    if (cached == null) {
      cached = DesiredServiceBuilder.build(config, members, quorum, primary);
      desiredService = cached;
    }
    return cached;
  }

  /**
   * Returns a table entry for every configured server with its configured weight, regardless of its
   * health.
   */
  public List<Real> configuredServers() {
    return members.stream().map(m -> DesiredServiceBuilder.toReal(m, m.config().weight())).toList();
  }

  /**
   * Returns the state of the servers in the director's own site, or null if the director belongs to
   * no site.
   */
  public @Nullable LocalSiteServers localSiteServers() {
    return quorum.localServers();
  }

  /**
   * Returns, for each server in the director's own site, whether it is alive and has a weight above
   * 0.
   */
  public Map<RealKey, Boolean> localServingByServer() {
    return LocalSiteServers.serving(config, members);
  }

  /** Counts the servers that any site would have left if these were taken out or removed. */
  public LocalSiteServers.Count count(Site.Tiers site, Set<RealKey> leaving, Set<RealKey> removed) {
    return LocalSiteServers.Count.of(site, members, leaving, removed);
  }

  /** Returns the keys of all servers, alive or not, in the same order as {@link #status}. */
  public List<RealKey> servers() {
    var keys = new ArrayList<RealKey>(members.size());
    for (PoolMember m : members) {
      keys.add(m.key());
    }
    return keys;
  }

  /**
   * Returns whether packets cannot reach some server, according to the last {@link
   * PoolInput.Unusable}.
   */
  public boolean hasUnusable() {
    for (PoolMember m : members) {
      if (m.unusableReason() != null) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether clients go to at least one server that is not merely presumed alive: the server
   * has passed all of its checks, or has none.
   */
  public boolean hasProvenServer() {
    Set<RealKey> serving = serversWithWeight();
    return members.stream()
        .filter(m -> serving.contains(m.key()))
        .anyMatch(m -> m.checks().stream().allMatch(c -> !c.isPending() && c.isUp()));
  }

  /** Returns the servers that count as alive only because their first checks have no result yet. */
  public List<RealKey> presumedServers() {
    return members.stream().filter(PoolMember::isPresumedAlive).map(PoolMember::key).toList();
  }

  /**
   * Returns the servers on probation, which keep their connections but get no new ones until a
   * check has passed.
   */
  public Set<RealKey> serversOnProbation() {
    return members.stream()
        .filter(PoolMember::isOnProbation)
        .map(PoolMember::key)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the servers that have drained themselves by their own report, and keep their
   * connections.
   */
  public Set<RealKey> selfDrainedServers() {
    return members.stream()
        .filter(PoolMember::isSelfDrained)
        .map(PoolMember::key)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the servers that are down, and that stay in the table only because {@code lost_server
   * graceful} lets them finish their connections.
   */
  public Set<RealKey> finishingServers() {
    return !DesiredServiceBuilder.isGraceful(config)
        ? Set.of()
        : members.stream()
            .filter(m -> m.isRefusingConnections() && !m.config().inhibitOnFailure())
            .map(PoolMember::key)
            .collect(Collectors.toSet());
  }

  /** Returns the servers that have failed, and that a passed check would put back into service. */
  public Set<RealKey> recoverableServers() {
    return members.stream()
        .filter(PoolMember::isRecoverable)
        .map(PoolMember::key)
        .collect(Collectors.toSet());
  }

  /** Returns whether the given server is alive and no other server can take new clients. */
  public boolean isLastServer(RealKey server) {
    return members.stream()
        .allMatch(
            m -> m.key().equals(server) ? m.isAlive() : !m.isAlive() || m.effectiveWeight() == 0);
  }

  /**
   * Returns the servers that stay in the table regardless of their checks, such as drained ones.
   * The value for each server says whether its checks pass.
   */
  public Map<RealKey, Boolean> retainedServers() {
    return members.stream()
        .filter(m ->
            m.isOnProbation()
                || m.isSelfDrained()
                || m.config().admin() != null
                || m.selection() == Selection.AVOIDED)
        .collect(
            Collectors.toMap(
                PoolMember::key,
                m ->
                    m.isAlive()
                        && (!m.isOnProbation()
                            || m.checks().stream().noneMatch(ServerCheckState::isPending)),
                Boolean::logicalAnd));
  }

  /**
   * Returns whether some server has a checker that has not finished a check which began at the
   * given time or later.
   */
  public boolean hasUnverified(long nanos) {
    return members.stream().anyMatch(m -> m.isUnverifiedSince(nanos));
  }

  /** Returns whether {@code fail_open} sends new clients to a server that is not alive. */
  public boolean failsOpen() {
    return !failOpenServers().isEmpty();
  }

  /** Returns the servers that are not alive, but get new clients because of {@code fail_open}. */
  public List<RealKey> failOpenServers() {
    if (!quorum.failOpen()
        && (quorum.up() || members.stream().noneMatch(m -> m.selection() == Selection.CHOSEN))) {
      return List.of();
    }
    Set<RealKey> serving = serversWithWeight();
    return members.stream()
        .filter(m -> !m.isAlive())
        .map(PoolMember::key)
        .filter(serving::contains)
        .toList();
  }

  /** Returns whether the sorry server takes all traffic. */
  public boolean isSorryServerActive() {
    return quorum.activeSorryServer() != null;
  }

  private Set<RealKey> serversWithWeight() {
    Set<RealKey> serving = new HashSet<>();
    desiredService().reals().stream()
        .filter(r -> r.weight() > 0)
        .forEach(r -> serving.add(r.key()));
    return serving;
  }

  /**
   * Returns whether some server is in slow start, in which case the pool needs {@link
   * PoolInput.Tick} inputs.
   */
  public boolean isInSlowStart() {
    for (PoolMember m : members) {
      if (m.isInSlowStart()) {
        return true;
      }
    }
    return false;
  }

  private Step advanceSlowStart(long nowNanos) {
    PoolPolicy policy = config.pool().policy();
    long slowStart = policy == null ? 0 : policy.slowStart().toNanos();
    var next = new ArrayList<PoolMember>();
    boolean same = true;
    for (PoolMember m : members) {
      PoolMember advanced = m.advanceSlowStart(slowStart, nowNanos);
      same &= advanced.equals(m);
      next.add(advanced);
    }
    return new Step(
        same
            ? this
            : new ServicePool(config, next, quorum, primary, started, terminated, sinceNanos),
        List.of());
  }

  /** Returns a snapshot of the service and its servers for status reports. */
  public PoolStatus status() {
    List<Real> table = desiredService().reals();
    boolean aligned = isAlignedWithMembers(table);
    Map<RealKey, Real> byKey = new HashMap<>();
    if (!aligned) {
      table.forEach(r -> byKey.put(r.key(), r));
    }
    int scale = DesiredServiceBuilder.weightScale(members);
    var reals = new ArrayList<PoolStatus.Real>(members.size());
    for (int i = 0; i < members.size(); i++) {
      PoolMember m = members.get(i);
      Real entry = aligned ? table.get(i) : byKey.get(m.key());
      reals.add(
          new PoolStatus.Real(
              m.key(),
              m.state(),
              m.stateSinceNanos(),
              m.isAlive(),
              entry == null ? 0 : Math.ceilDiv(entry.weight(), scale),
              m.effectiveWeight(),
              m.checkedWeight(),
              primary != null && !primary.equals(m.key()) && m.takesClients()
                  ? "standby, while " + primary + " has the clients"
                  : ReportedWeightRule.describeWeightSource(m),
              m.config().weight(),
              m.config().forwarding().method(),
              entry != null,
              m.evidence(),
              m.unusableReason() == null ? DisabledCheckRule.describe(m) : m.unusableReason(),
              quorum.isInReserve(config, m, primary),
              ReportedWeightRule.isKeptServing(m)));
    }
    return new PoolStatus(
        key(),
        state(),
        sinceNanos,
        quorum.up(),
        QuorumState.aliveWeight(members),
        config.pool().quorum(),
        config.pool().hysteresis(),
        QuorumState.configuredSorryServer(config),
        isSorryServerActive(),
        reals);
  }

  /**
   * Returns whether the table has exactly the pool's members in the same order, so that entries can
   * be matched by index.
   */
  private boolean isAlignedWithMembers(List<Real> table) {
    boolean aligned = table.size() == members.size();
    for (int i = 0; aligned && i < table.size(); i++) {
      aligned = table.get(i).key().equals(members.get(i).key());
    }
    return aligned;
  }

  /** Returns the overall health of the service. */
  public ServiceState state() {
    ServiceState cached = state;
    if (cached == null) {
      cached = computeState();
      state = cached;
    }
    return cached;
  }

  private ServiceState computeState() {
    if (!quorum.up()) {
      return QuorumState.aliveWeight(members) > 0 ? ServiceState.BELOW_QUORUM : ServiceState.DOWN;
    }
    Integer expected = config.expectedServers();
    if (expected != null) {
      // A server that is unchecked or is retrying a failure counts for "enough", but not for "too
      // many", so that neither a start nor a planned change of the primary raises a problem.
      long alive = members.stream().filter(PoolMember::isAlive).count();
      long passing = members.stream().filter(m -> m.state() == RealServerHealthState.UP).count();
      return alive < expected || passing > expected ? ServiceState.DEGRADED : ServiceState.UP;
    }
    for (PoolMember m : members) {
      if ((!m.isAlive() && m.selection() != Selection.AVOIDED) || m.isKubeProxyDown()) {
        return ServiceState.DEGRADED;
      }
    }
    return ServiceState.UP;
  }

  /** Returns the only server that may get clients, or null; see {@link PrimaryServerRule}. */
  public @Nullable RealKey primary() {
    return primary;
  }

  /** Returns this pool with another primary, or the same object if that server cannot be one. */
  private ServicePool withPrimary(RealKey server) {
    return server.equals(primary) || !PrimaryServerRule.isCandidate(config, members, quorum, server)
        ? this
        : new ServicePool(config, members, quorum, server, started, terminated, sinceNanos);
  }

  private Step onAdopted(PoolInput.Adopted table, long nowNanos) {
    // The table is more recent than a stored choice of the primary.
    List<RealKey> serving =
        servers().stream().filter(server -> table.servers().getOrDefault(server, false)).toList();
    return (serving.size() == 1 ? withPrimary(serving.getFirst()) : this)
        .updateAllMembers(
            m ->
                DisabledCheckRule.adopt(
                        config, m, table.servers().get(m.key()), serving.size(), nowNanos)
                    .adopted(
                        table.servers().getOrDefault(m.key(), false),
                        table.checksRunning(),
                        nowNanos),
            "it had clients before the restart",
            nowNanos);
  }

  private Step onCheckUpdate(PoolInput.CheckUpdate update, long nowNanos) {
    for (int i = 0; i < members.size(); i++) {
      PoolMember before = members.get(i);
      if (!before.key().equals(update.real())) {
        continue;
      }
      PoolMember after = before.withCheckResult(update, nowNanos);
      if (after == null || after.equals(before)) {
        break;
      }
      var next = new ArrayList<>(members);
      next.set(i, after);
      var events = new ArrayList<PoolEvent>();
      if (before.isAlive() != after.isAlive()) {
        events.add(
            after.isAlive()
                ? upEvent(after, update.evidence())
                : downEvent(after, update.evidence()));
      } else if (!before.isAlive() && !before.hasFailed() && after.hasFailed()) {
        events.add(downEvent(after, update.evidence()));
      }
      if (before.effectiveWeight() != after.effectiveWeight() && !before.isOnProbation()) {
        events.add(
            new PoolEvent.WeightChanged(
                key(), after.key(), before.effectiveWeight(), after.effectiveWeight(), null));
      }
      if (!started) {
        return new Step(
            new ServicePool(
                config,
                next,
                quorum,
                primary,
                /* started= */ false,
                /* terminated= */ false,
                sinceNanos),
            events);
      }
      Step step = applyRules(config, next, events, false, nowNanos);
      boolean same =
          before.isSameToClients(after) && before.isSameToClients(step.pool.members.get(i));
      if (same
          && quorum.equals(step.pool.quorum)
          && Objects.equals(primary, step.pool.primary)
          && events.isEmpty()) {
        // Nothing changes for clients, so the next pool reuses the cached service object.
        assert desiredService == null || desiredService.equals(step.pool.desiredService())
            : "the cached service equals the computed one";
        step.pool.desiredService = desiredService;
      }
      return step;
    }
    return new Step(this, List.of());
  }

  private Step updateAllMembers(UnaryOperator<PoolMember> change, String upCause, long nowNanos) {
    var next = new ArrayList<PoolMember>();
    var events = new ArrayList<PoolEvent>();
    for (PoolMember before : members) {
      PoolMember after = change.apply(before);
      next.add(after);
      if (before.isAlive() != after.isAlive()) {
        events.add(after.isAlive() ? upEvent(after, upCause) : downEvent(after, after.evidence()));
      }
    }
    return next.equals(members)
        ? new Step(this, List.of())
        : applyRules(config, next, events, !started, nowNanos);
  }

  private List<PoolEvent> initialUpEvents(List<PoolMember> members) {
    List<PoolEvent> events = new ArrayList<>();
    for (PoolMember m : members) {
      if (m.isAlive()) {
        events.add(upEvent(m, "assumed to be up until its checks say otherwise"));
      }
    }
    return events;
  }

  private Step onReconfigured(PoolInput.Reconfigured change, long nowNanos) {
    VirtualServer desired = change.desired();
    if (!desired.key().equals(key())) {
      throw new IllegalArgumentException(
          "a pool keeps its service: this one is " + key() + ", not " + desired.key());
    }
    var events = new ArrayList<PoolEvent>();
    Set<RealKey> wanted = new HashSet<>();
    for (RealServer r : desired.realServers()) {
      wanted.add(new RealKey(r.address(), r.port()));
    }
    var oldMembers = new HashMap<RealKey, PoolMember>();
    for (PoolMember m : members) {
      oldMembers.put(m.key(), m);
      if (m.isAlive() && !wanted.contains(m.key())) {
        events.add(downEvent(m, "removed from the configuration"));
      }
    }
    var next = new ArrayList<PoolMember>();
    for (RealServer r : desired.realServers()) {
      PoolMember old = oldMembers.get(new RealKey(r.address(), r.port()));
      if (old == null) {
        PoolMember newMember = PoolMember.create(r, nowNanos);
        next.add(withProbationIfNeeded(newMember, change, nowNanos));
        if (change.notifyInitial()) {
          events.addAll(initialUpEvents(List.of(newMember)));
        }
        continue;
      }
      PoolMember m = old.reconfigured(r, change.checksRunning(), nowNanos);
      boolean inMaintenance =
          old.config().admin() == AdminState.MAINTENANCE || r.admin() == AdminState.MAINTENANCE;
      if (m.isAlive() != old.isAlive() && !inMaintenance) {
        String cause = "the checks were changed in the configuration";
        events.add(m.isAlive() ? upEvent(m, cause) : downEvent(m, cause));
      }
      next.add(m);
    }
    return applyRules(desired, next, events, !started, nowNanos);
  }

  private static PoolMember withProbationIfNeeded(
      PoolMember newMember, PoolInput.Reconfigured change, long nowNanos) {
    if (change.checksRunning() && change.added().contains(newMember.key())) {
      return newMember.beginProbation(PoolMember.Probation.Reason.OPERATOR, nowNanos);
    }
    PoolPolicy policy = change.desired().pool().policy();
    boolean isNode = policy != null && policy.nodes() != null;
    return change.checksRunning() && (change.inCluster() || isNode)
        ? newMember.beginProbation(PoolMember.Probation.Reason.NEW, nowNanos)
        : newMember;
  }

  /**
   * Finishes a step. Applies the rules that span several servers, then evaluates the quorum, and
   * builds the next pool.
   */
  private Step applyRules(
      VirtualServer newConfig,
      List<PoolMember> checked,
      List<PoolEvent> events,
      boolean initial,
      long nowNanos) {
    List<PoolMember> weighed =
        ReportedWeightRule.apply(
            newConfig,
            correctResults(newConfig, LastResortRule.undo(checked, nowNanos), events, nowNanos),
            events,
            nowNanos);
    List<PoolMember> chosen =
        KubernetesNodeRule.apply(
            newConfig,
            NewServerProbationRule.releaseIfNeeded(newConfig, weighed, nowNanos),
            events,
            nowNanos);
    List<PoolMember> serving = LastResortRule.apply(key(), members, chosen, events, nowNanos);
    List<PoolMember> next = SlowStartRule.apply(newConfig, members, serving, nowNanos);
    QuorumState newQuorum = quorum.evaluate(newConfig, next, initial, events);
    RealKey newPrimary = PrimaryServerRule.choose(newConfig, next, newQuorum, primary);
    var pool =
        new ServicePool(
            newConfig,
            next,
            newQuorum,
            newPrimary,
            /* started= */ true,
            /* terminated= */ false,
            sinceNanos);
    if (pool.state() != state() || !started) {
      pool =
          new ServicePool(
              newConfig,
              pool.members,
              newQuorum,
              newPrimary,
              /* started= */ true,
              /* terminated= */ false,
              nowNanos);
    }
    return new Step(pool, events);
  }

  /**
   * Applies {@link DisabledCheckRule} and {@link KeepLastServerRule}. If that undoes a server's up
   * or down transition of this step, the transition's event is removed.
   */
  @SuppressWarnings("ReferenceEquality") // most pools get the same list back
  private List<PoolMember> correctResults(
      VirtualServer newConfig, List<PoolMember> checked, List<PoolEvent> events, long nowNanos) {
    List<PoolMember> next =
        KeepLastServerRule.apply(
            members, DisabledCheckRule.apply(newConfig, checked, nowNanos), nowNanos);
    for (int i = 0; next != checked && i < next.size(); i++) {
      PoolMember m = next.get(i);
      if (m.isAlive() != checked.get(i).isAlive()
          && !events.removeIf(e -> isUpOrDown(e, m.key()))) {
        events.add(m.isAlive() ? upEvent(m, m.evidence()) : downEvent(m, m.evidence()));
      }
    }
    return next;
  }

  private static boolean isUpOrDown(PoolEvent event, RealKey server) {
    return (event instanceof PoolEvent.RealUp up && up.real().equals(server))
        || (event instanceof PoolEvent.RealDown down && down.real().equals(server));
  }

  private Step onRemoved(long nowNanos) {
    String cause = "service removed";
    var events = new ArrayList<PoolEvent>();
    for (PoolMember m : members) {
      if (m.isAlive()) {
        events.add(downEvent(m, cause));
      }
    }
    if (quorum.up()) {
      events.add(QuorumState.endedEvent(config, PoolEvent.QuorumLost.Kind.SERVICE_REMOVED));
    }
    return new Step(terminatedPool(nowNanos), events);
  }

  private Step onStopping(boolean flush, long nowNanos) {
    String cause = "stopping";
    var events = new ArrayList<PoolEvent>();
    if (config.pool().omega()) {
      for (PoolMember m : members) {
        if (m.isAlive() && !flush) {
          events.add(downEvent(m, cause));
        }
      }
      events.add(QuorumState.endedEvent(config, PoolEvent.QuorumLost.Kind.STOPPING));
    }
    return new Step(terminatedPool(nowNanos), events);
  }

  private ServicePool terminatedPool(long nowNanos) {
    return new ServicePool(config, List.of(), QuorumState.NONE, null, started, true, nowNanos);
  }

  private PoolEvent upEvent(PoolMember m, String cause) {
    return new PoolEvent.RealUp(key(), m.key(), cause, m.config().notification().up());
  }

  private PoolEvent downEvent(PoolMember m, String cause) {
    return new PoolEvent.RealDown(key(), m.key(), cause, m.config().notification().down());
  }
}

package dev.sluice.lvs.pool;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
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
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The pool of one virtual service: which of its real servers take traffic. An immutable value; each
 * step answers the next one. The rules are keepalived's:
 *
 * <pre>
 *   Started       alpha off: every server counts as alive at once, without a notification (with
 *                 rs_init_notifies: RealUp);
 *                 then the quorum is looked at: QuorumGained, or with a sorry server
 *                 SorryServerIn + QuorumLost; without one a missing quorum is silent
 *   Verdict       alive changes        RealUp / RealDown, then the quorum
 *                 first one, not alive RealDown (an alpha server that did not come up)
 *                 weight changes       WeightChanged, then the quorum
 *   Unusable      as Verdict, for all servers
 *   Adopted       up on the master     presumed alive, RealUp where that is new
 *                 down on the master   on probation
 *   probation     also after a drain or maintenance, and when an operator adds a server: weight 0
 *                 until a later check has ended; no event but those of the quorum. In a cluster
 *                 also for other added servers: {@link NewServers}
 *   quorum        up and alive weight &lt; quorum - hysteresis, or 0:
 *                   SorryServerIn (where configured and out), QuorumLost
 *                 down and alive weight &gt;= quorum + hysteresis:
 *                   SorryServerOut (where in), QuorumGained
 *   slow_start    a server that begins to get clients ({@link SlowStart}) has a tenth of its weight,
 *                 and more with every Tick; all weights are multiplied by ten meanwhile
 *   fail_open     fewer alive than its first number, each other one seen failed: FailOpenBegan,
 *                 all servers are in the table; as many as its second one: FailOpenEnded
 *   advisory      such checks leave one server alive: {@link LastServer}
 *   reports       of agents and headers set weights, and leave a server: {@link ReportedWeights}
 *   site          fewer own servers than borrow_below: BorrowingBegan, those of other sites have
 *                 their weights; else BorrowingEnded, they have weight 0
 *   Reconfigured  removed servers that were alive: RealDown; kept servers keep their verdicts;
 *                 then as Started
 *   Removed       every alive server: RealDown; QuorumLost when it was up
 *   Stopping      omega: every alive server: RealDown, unless flushed; then QuorumLost; else nothing
 * </pre>
 *
 * <p>{@link Quorum} has the rules of the quorum, {@link DesiredService} what the table gets.
 */
public final class ServicePool {

  /** The next pool and what it has to tell. */
  public record Step(ServicePool pool, List<PoolEvent> events) {
    public Step {
      events = List.copyOf(events);
    }
  }

  private final VirtualServer config;
  private final List<Member> members;
  private final Quorum quorum;
  private final boolean started;
  private final boolean gone;
  private final long sinceNanos;

  /** The answer of {@link #desired}, once it was asked for. */
  private ServiceTable.@Nullable Service desired;

  /** The same for {@link #state}, which is read of all pools every few seconds. */
  private @Nullable ServiceState state;

  private ServicePool(
      VirtualServer config,
      List<Member> members,
      Quorum quorum,
      boolean started,
      boolean gone,
      long sinceNanos) {
    this.config = config;
    this.members = List.copyOf(members);
    this.quorum = quorum;
    this.started = started;
    this.gone = gone;
    this.sinceNanos = sinceNanos;
  }

  /** A pool that has not begun; its first input is {@link PoolInput.Started}. */
  public static ServicePool of(VirtualServer config, long nowNanos) {
    var members = new ArrayList<Member>();
    for (RealServer r : config.realServers()) {
      members.add(Member.fresh(r, nowNanos));
    }
    return new ServicePool(
        config, members, Quorum.NONE, /* started= */ false, /* gone= */ false, nowNanos);
  }

  /** The configuration it follows. */
  public VirtualServer config() {
    return config;
  }

  /** Identifies the service. */
  public VirtualServer.Key key() {
    return config.key();
  }

  /** Takes an input, and answers with the changes that follow. */
  public Step on(PoolInput input, long nowNanos) {
    if (gone) {
      return new Step(this, List.of());
    }
    return switch (input) {
      case PoolInput.Started(boolean announce) ->
          settle(
              config,
              members,
              announce && !started ? initially(members) : new ArrayList<>(),
              !started,
              nowNanos);
      case PoolInput.Verdict verdict -> verdict(verdict, nowNanos);
      case PoolInput.Unusable(Map<RealKey, Diagnosis> reasons) ->
          changeAll(
              m -> m.reached(reasons.get(m.key()), nowNanos), "packets can reach it now", nowNanos);
      case PoolInput.Adopted(Map<RealKey, Boolean> up, long returned) ->
          changeAll(
              m -> up.containsKey(m.key()) ? m.adopted(up.get(m.key()), returned, nowNanos) : m,
              "up on the master",
              nowNanos);
      case PoolInput.SitesDrained(List<Net> networks) -> {
        var told =
            new ServicePool(config, members, quorum.with(networks), started, gone, sinceNanos);
        yield started
            ? told.settle(config, members, new ArrayList<>(), false, nowNanos)
            : new Step(told, List.of());
      }
      case PoolInput.Tick() -> grown(nowNanos);
      case PoolInput.Reconfigured change -> reconfigured(change, nowNanos);
      case PoolInput.Removed() -> removed(nowNanos);
      case PoolInput.Stopping(boolean flush) -> stopping(flush, nowNanos);
    };
  }

  /**
   * The service as the plane shall have it now. It is the same object until the pool changes, so
   * that ten thousand services are compared quickly. Not to be asked after Removed or Stopping.
   */
  public ServiceTable.Service desired() {
    ServiceTable.Service known = desired;
    if (known == null) {
      known = DesiredService.of(config, members, quorum);
      desired = known;
    }
    return known;
  }

  /** Every server as it would be if it served. */
  public List<Real> configured() {
    var reals = new ArrayList<Real>(members.size());
    for (Member m : members) {
      reals.add(DesiredService.real(m, m.config().weight()));
    }
    return reals;
  }

  /** How the servers of the director's own site stand; null: it has no site. */
  public @Nullable OwnServers ownServers() {
    return quorum.own();
  }

  /** The servers of the director's own site, and whether each is alive and has a weight. */
  public Map<RealKey, Boolean> ownServing() {
    return OwnServers.serving(config, members);
  }

  /** The servers, alive or not, in the order of {@link #status}. */
  public List<RealKey> servers() {
    var keys = new ArrayList<RealKey>(members.size());
    for (Member m : members) {
      keys.add(m.key());
    }
    return keys;
  }

  /** Whether no packet can reach one of the servers, as {@link PoolInput.Unusable} said. */
  public boolean hasUnusable() {
    for (Member m : members) {
      if (m.unusable() != null) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a server gets clients that is more than presumed alive: it has passed its checks, or
   * has none.
   */
  public boolean proven() {
    Set<RealKey> serving = serving();
    return members.stream()
        .filter(m -> serving.contains(m.key()))
        .anyMatch(m -> m.checks().stream().allMatch(c -> !c.pending() && c.up()));
  }

  /** The servers that are alive only because their first checks have no verdict yet. */
  public List<RealKey> presumed() {
    return members.stream().filter(Member::presumed).map(Member::key).toList();
  }

  /** The servers that keep their connections, and get no new ones until a check has passed. */
  public Set<RealKey> waiting() {
    return members.stream().filter(Member::waiting).map(Member::key).collect(Collectors.toSet());
  }

  /** The servers that have drained themselves, and keep their connections. */
  public Set<RealKey> selfDrained() {
    return members.stream()
        .filter(Member::drainsItself)
        .map(Member::key)
        .collect(Collectors.toSet());
  }

  /** The servers that are down, and that only {@code lost_server graceful} keeps in the table. */
  public Set<RealKey> finishing() {
    return !DesiredService.letsFinish(config)
        ? Set.of()
        : members.stream()
            .filter(m -> m.refuses() && !m.config().inhibitOnFailure())
            .map(Member::key)
            .collect(Collectors.toSet());
  }

  /** The servers that have failed, and that a passed check would bring back. */
  public Set<RealKey> recoverable() {
    return members.stream()
        .filter(Member::recoverable)
        .map(Member::key)
        .collect(Collectors.toSet());
  }

  /** Whether this server is alive, and no other one is fit for new clients. */
  public boolean isLast(RealKey server) {
    return members.stream()
        .allMatch(m -> m.key().equals(server) ? m.alive() : !m.alive() || m.effectiveWeight() == 0);
  }

  /** The servers that stay in the table whatever their checks say, and whether those pass. */
  public Map<RealKey, Boolean> kept() {
    return members.stream()
        .filter(m ->
            m.waiting()
                || m.drainsItself()
                || m.config().admin() != null
                || m.use() == NodeChoice.Use.AVOIDED)
        .collect(
            Collectors.toMap(
                Member::key,
                m -> m.alive() && (!m.waiting() || m.checks().stream().noneMatch(Check::pending)),
                Boolean::logicalAnd));
  }

  /** Whether a server has not ended a check that began at this time or later. */
  public boolean hasUnverified(long nanos) {
    return members.stream().anyMatch(m -> m.unverifiedSince(nanos));
  }

  /** Whether {@code fail_open} sends new clients to a server that is not alive. */
  public boolean failsOpen() {
    return !failedOpen().isEmpty();
  }

  /** The servers that are not alive, and get new clients by {@code fail_open}. */
  public List<RealKey> failedOpen() {
    if (!quorum.failOpen()
        && (quorum.up() || members.stream().noneMatch(m -> m.use() == NodeChoice.Use.CHOSEN))) {
      return List.of();
    }
    Set<RealKey> serving = serving();
    return members.stream()
        .filter(m -> !m.alive())
        .map(Member::key)
        .filter(serving::contains)
        .toList();
  }

  /** Whether the sorry server takes all traffic. */
  public boolean sorryActive() {
    return quorum.sorry() != null;
  }

  private Set<RealKey> serving() {
    Set<RealKey> serving = new HashSet<>();
    desired().reals().stream().filter(r -> r.weight() > 0).forEach(r -> serving.add(r.key()));
    return serving;
  }

  /** Whether a weight grows, so that {@link PoolInput.Tick} is wanted. */
  public boolean growing() {
    for (Member m : members) {
      if (m.growing()) {
        return true;
      }
    }
    return false;
  }

  private Step grown(long nowNanos) {
    PoolPolicy policy = config.pool().policy();
    long slowStart = policy == null ? 0 : policy.slowStart().toNanos();
    var next = new ArrayList<Member>();
    boolean same = true;
    for (Member m : members) {
      Member now = m.grown(slowStart, nowNanos);
      same &= now.equals(m);
      next.add(now);
    }
    return new Step(
        same ? this : new ServicePool(config, next, quorum, started, gone, sinceNanos), List.of());
  }

  /** The service for people. */
  public PoolStatus status() {
    List<Real> table = desired().reals();
    boolean whole = isWhole(table);
    Map<RealKey, Real> byKey = new HashMap<>();
    if (!whole) {
      table.forEach(r -> byKey.put(r.key(), r));
    }
    var reals = new ArrayList<PoolStatus.Real>(members.size());
    for (int i = 0; i < members.size(); i++) {
      Member m = members.get(i);
      Real entry = whole ? table.get(i) : byKey.get(m.key());
      reals.add(
          new PoolStatus.Real(
              m.key(),
              m.state(),
              m.sinceNanos(),
              m.alive(),
              entry == null ? 0 : entry.weight(),
              m.effectiveWeight(),
              m.checkedWeight(),
              ReportedWeights.source(m),
              m.config().weight(),
              m.config().forwarding().method(),
              entry != null,
              m.evidence(),
              m.unusable(),
              quorum.reserves(config, m)));
    }
    return new PoolStatus(
        key(),
        state(),
        sinceNanos,
        quorum.up(),
        Quorum.aliveWeight(members),
        config.pool().quorum(),
        config.pool().hysteresis(),
        Quorum.sorryServer(config),
        sorryActive(),
        reals);
  }

  /** Whether the table has each server, and nothing else: then they are in the same order. */
  private boolean isWhole(List<Real> table) {
    boolean whole = table.size() == members.size();
    for (int i = 0; whole && i < table.size(); i++) {
      whole = table.get(i).key().equals(members.get(i).key());
    }
    return whole;
  }

  /** The service in one word. */
  public ServiceState state() {
    ServiceState known = state;
    if (known == null) {
      known = computeState();
      state = known;
    }
    return known;
  }

  private ServiceState computeState() {
    if (!quorum.up()) {
      return Quorum.aliveWeight(members) > 0 ? ServiceState.BELOW_QUORUM : ServiceState.DOWN;
    }
    for (Member m : members) {
      if ((!m.alive() && m.use() != NodeChoice.Use.AVOIDED) || m.lacksProxy()) {
        return ServiceState.DEGRADED;
      }
    }
    return ServiceState.UP;
  }

  private Step verdict(PoolInput.Verdict verdict, long nowNanos) {
    for (int i = 0; i < members.size(); i++) {
      Member before = members.get(i);
      if (!before.key().equals(verdict.real())) {
        continue;
      }
      Member after = before.with(verdict, nowNanos);
      if (after == null || after.equals(before)) {
        break;
      }
      var next = new ArrayList<>(members);
      next.set(i, after);
      var events = new ArrayList<PoolEvent>();
      if (before.alive() != after.alive()) {
        events.add(after.alive() ? up(after, verdict.evidence()) : down(after, verdict.evidence()));
      } else if (!before.alive() && !before.failed() && after.failed()) {
        events.add(down(after, verdict.evidence()));
      }
      if (before.effectiveWeight() != after.effectiveWeight() && !before.waiting()) {
        events.add(
            new PoolEvent.WeightChanged(
                key(), after.key(), before.effectiveWeight(), after.effectiveWeight(), null));
      }
      if (!started) {
        return new Step(
            new ServicePool(
                config, next, quorum, /* started= */ false, /* gone= */ false, sinceNanos),
            events);
      }
      Step step = settle(config, next, events, false, nowNanos);
      boolean same =
          before.isSameToClients(after) && before.isSameToClients(step.pool.members.get(i));
      if (same && quorum.equals(step.pool.quorum) && events.isEmpty()) {
        step.pool.desired = desired;
      }
      return step;
    }
    return new Step(this, List.of());
  }

  private Step changeAll(UnaryOperator<Member> change, String whyUp, long nowNanos) {
    var next = new ArrayList<Member>();
    var events = new ArrayList<PoolEvent>();
    for (Member before : members) {
      Member after = change.apply(before);
      next.add(after);
      if (before.alive() != after.alive()) {
        events.add(after.alive() ? up(after, whyUp) : down(after, after.evidence()));
      }
    }
    return next.equals(members)
        ? new Step(this, List.of())
        : settle(config, next, events, !started, nowNanos);
  }

  private List<PoolEvent> initially(List<Member> members) {
    List<PoolEvent> events = new ArrayList<>();
    for (Member m : members) {
      if (m.alive()) {
        events.add(up(m, "assumed to be up until its checks say otherwise"));
      }
    }
    return events;
  }

  private Step reconfigured(PoolInput.Reconfigured change, long nowNanos) {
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
    var known = new HashMap<RealKey, Member>();
    for (Member m : members) {
      known.put(m.key(), m);
      if (m.alive() && !wanted.contains(m.key())) {
        events.add(down(m, "removed from the configuration"));
      }
    }
    var next = new ArrayList<Member>();
    for (RealServer r : desired.realServers()) {
      Member old = known.get(new RealKey(r.address(), r.port()));
      if (old == null) {
        Member fresh = Member.fresh(r, nowNanos);
        next.add(added(fresh, change, nowNanos));
        if (change.announce()) {
          events.addAll(initially(List.of(fresh)));
        }
        continue;
      }
      Member m = old.reconfigured(r, change.checked(), nowNanos);
      boolean worksOn =
          old.config().admin() == AdminState.MAINTENANCE || r.admin() == AdminState.MAINTENANCE;
      if (m.alive() != old.alive() && !worksOn) {
        String cause = "the checks were changed in the configuration";
        events.add(m.alive() ? up(m, cause) : down(m, cause));
      }
      next.add(m);
    }
    return settle(desired, next, events, !started, nowNanos);
  }

  private static Member added(Member fresh, PoolInput.Reconfigured change, long nowNanos) {
    if (change.checked() && change.added().contains(fresh.key())) {
      return fresh.onProbation(Member.Probation.Reason.OPERATOR, nowNanos);
    }
    return change.checked() && change.inCluster()
        ? fresh.onProbation(Member.Probation.Reason.NEW, nowNanos)
        : fresh;
  }

  /** Looks at the quorum after everything else of a step is known. */
  private Step settle(
      VirtualServer now,
      List<Member> checked,
      List<PoolEvent> events,
      boolean initial,
      long nowNanos) {
    List<Member> weighed =
        ReportedWeights.apply(now, spare(checked, events, nowNanos), events, nowNanos);
    List<Member> chosen =
        NodeChoice.apply(now, NewServers.releaseIfNeeded(now, weighed, nowNanos), events, nowNanos);
    List<Member> next = SlowStart.apply(now, members, chosen, nowNanos);
    Quorum settled = quorum.settle(now, next, initial, events);
    var pool =
        new ServicePool(now, next, settled, /* started= */ true, /* gone= */ false, sinceNanos);
    if (pool.state() != state() || !started) {
      pool =
          new ServicePool(
              now, pool.members, settled, /* started= */ true, /* gone= */ false, nowNanos);
    }
    return new Step(pool, events);
  }

  /** Applies {@link LastServer}. A change that it undoes is not reported. */
  @SuppressWarnings("ReferenceEquality") // most pools get their own list back
  private List<Member> spare(List<Member> checked, List<PoolEvent> events, long nowNanos) {
    List<Member> next = LastServer.apply(members, checked, nowNanos);
    for (int i = 0; next != checked && i < next.size(); i++) {
      Member m = next.get(i);
      if (m.alive() != checked.get(i).alive() && !events.removeIf(e -> isUpOrDown(e, m.key()))) {
        events.add(m.alive() ? up(m, m.evidence()) : down(m, m.evidence()));
      }
    }
    return next;
  }

  private static boolean isUpOrDown(PoolEvent event, RealKey server) {
    return (event instanceof PoolEvent.RealUp up && up.real().equals(server))
        || (event instanceof PoolEvent.RealDown down && down.real().equals(server));
  }

  private Step removed(long nowNanos) {
    String cause = "service removed";
    var events = new ArrayList<PoolEvent>();
    for (Member m : members) {
      if (m.alive()) {
        events.add(down(m, cause));
      }
    }
    if (quorum.up()) {
      events.add(lost(cause));
    }
    return new Step(ended(nowNanos), events);
  }

  private Step stopping(boolean flush, long nowNanos) {
    String cause = "stopping";
    var events = new ArrayList<PoolEvent>();
    if (config.pool().omega()) {
      for (Member m : members) {
        if (m.alive() && !flush) {
          events.add(down(m, cause));
        }
      }
      events.add(lost(cause));
    }
    return new Step(ended(nowNanos), events);
  }

  private PoolEvent lost(String cause) {
    return new PoolEvent.QuorumLost(
        key(),
        false,
        0,
        (long) config.pool().quorum() - config.pool().hysteresis(),
        cause,
        config.notification().down());
  }

  private ServicePool ended(long nowNanos) {
    return new ServicePool(config, List.of(), Quorum.NONE, started, true, nowNanos);
  }

  private PoolEvent up(Member m, String cause) {
    return new PoolEvent.RealUp(key(), m.key(), cause, m.config().notification().up());
  }

  private PoolEvent down(Member m, String cause) {
    return new PoolEvent.RealDown(key(), m.key(), cause, m.config().notification().down());
  }
}

package dev.sluice.director.handover;

import dev.sluice.announce.AnnounceCondition;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorOptions;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DirectorHealthReport.Service;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this director from taking clients away from a peer that serves them better. For example, a
 * restarted director with the higher VRRP priority stays BACKUP while it cannot reach servers that
 * the master uses. The manual calls this the <em>readiness check</em>.
 *
 * <p>Two kinds of takeover happen without a command: a VRRP backup preempts the master, and a
 * director starts to announce a route to an address. Each pending takeover is an {@link
 * AutomaticTakeover}, here called a <em>claim</em>. While there is a claim, the guard requests
 * health reports (lists of working services and servers) from the peers, and compares them with the
 * local state. The claim's {@link VipMovePolicy} finds the blockers. A blocker either
 * <em>stops</em> the claim for as long as it lasts, or <em>delays</em> the claim, normally for at
 * most {@code sync_wait}. In both cases the guard puts a <em>hold</em> on the instance or the
 * announcement.
 *
 * <p>A hold only makes VRRP leave a live master in place, so it never delays the takeover from a
 * dead one. The guard also passes the peers' check results to the local services if their own
 * results are missing or stale. The director calls {@link #reconcile} in each round, on the core
 * thread.
 */
public final class PreemptionGuard {
  /**
   * The request gets a new ID at this interval. A report says which servers have connections, and a
   * peer reads its connection counters only when it sees a new ID.
   */
  private static final long REQUEST_INTERVAL_NANOS = 15 * ClockReading.SECOND;

  /**
   * A claim counts as a problem only after a blocker has stopped it for this long. First checks,
   * and a reload of all directors, cause brief differences.
   */
  private static final long GRACE_PERIOD_NANOS = 5 * ClockReading.SECOND;

  /**
   * How long a peer's daemon may take to restart and get back in sync. The peer's routes stay
   * announced during such a restart.
   */
  private static final long PEER_RESTART_TIMEOUT_NANOS = 30 * ClockReading.SECOND;

  /**
   * Reports older than this are discarded, so that they stop blocking a claim. A master whose sync
   * link is down may have stopped serving since its last report. It does not hand over by itself,
   * because it sees no successor without that link.
   */
  private static final long MAX_REPORT_AGE_NANOS = 120 * ClockReading.SECOND;

  private final HandoverContext context;
  private final InitialSyncProgressTracker snapshots;
  private final boolean forwardingEnabled;
  private long lastRequestId;

  /** The ID of the open health request, or 0 if there is none. */
  private long requestId;

  private long requestedAt;

  /**
   * The last health report of each peer. It is kept when the sync link breaks, as it does while the
   * peer's daemon restarts.
   */
  private final Map<InetAddress, ReceivedReport> lastReports = new HashMap<>();

  private @Nullable EvaluationInputs lastInputs;
  private Map<AutomaticTakeover, Evaluation> evaluations = Map.of();

  /** The time since which each instance or address has had a stopped claim. */
  private final Map<Subject, Long> stoppedSince = new HashMap<>();

  private List<Problem> problems = List.of();

  /**
   * A peer's state, including its health report, and the last time at which that report was
   * current.
   */
  private record ReceivedReport(Peer peer, long nanos) {}

  /** The blockers of a claim, and the time at which their kinds last changed. */
  private record Evaluation(VipMoveBlockers blockers, long since) {}

  /**
   * Everything that {@link #evaluations} depends on. The claims are evaluated again only when this
   * changes.
   *
   * @param returnedNanos when this director last regained contact with the network
   */
  private record EvaluationInputs(
      long servicesVersion,
      long returnedNanos,
      KnownRevisions revisions,
      List<AutomaticTakeover> claims,
      List<PeerInputs> peers) {}

  /**
   * One peer's part of {@link EvaluationInputs}.
   *
   * @param report the peer's state with its last health report, or null if there is none
   * @param current whether the peer's state has not changed since that report
   * @param syncShortfall why the peer's connections do not all arrive here, or null if sync keeps
   *     up
   */
  private record PeerInputs(
      @Nullable DirectorSummary report, boolean current, @Nullable String syncShortfall) {}

  /**
   * Creates a guard with no open request.
   *
   * @param seed the seed that {@link Handover} gets. The guard flips its top bit, so that their
   *     request IDs differ
   */
  public PreemptionGuard(HandoverContext context, DirectorOptions options, long seed) {
    this.context = context;
    this.snapshots = new InitialSyncProgressTracker(context.peers());
    this.forwardingEnabled =
        options.services() && options.plane() != DirectorOptions.PlanePolicy.NEVER;
    this.lastRequestId = seed ^ Long.MIN_VALUE;
  }

  /**
   * Evaluates the current claims and holds back those that would harm clients. The guard has no
   * deadline of its own, because the director's tick of one second is precise enough for its
   * timeouts.
   *
   * @param handoverRequestId the ID of a handover's health request, which the peers receive in
   *     place of the guard's, or 0 if there is none
   */
  public void reconcile(long handoverRequestId, ClockReading now) {
    snapshots.update(now);
    boolean enabled = forwardingEnabled && context.peers().isSyncRunning();
    List<AutomaticTakeover> claims =
        enabled ? withClaimsOnSilentPeers(AutomaticTakeover.findAll(context), now) : List.of();
    // With ha_suspend, a backup runs no checks. It needs the peers' check results before addresses
    // come here, whether by a claim or by a command.
    boolean lacksCheckResults =
        context.services().hasSuspendedChecks() && (!claims.isEmpty() || handoverRequestId != 0);
    boolean adoptsCheckResults = lacksCheckResults || context.services().needsMasterHealth();
    boolean needsReports =
        !claims.isEmpty()
            || (enabled
                && (adoptsCheckResults || FloatingIpHandoverRules.needsHealthReports(context)));
    if (!needsReports && requestId == 0) {
      return;
    }
    collectReports(handoverRequestId != 0 ? handoverRequestId : requestId, now);
    updateRequest(needsReports, now);
    if (evaluations.isEmpty() && !claims.isEmpty()) {
      // At the first claim, check at once the servers that count as up only because their first
      // check has no result yet.
      context.services().checkPresumedServers();
    }
    List<PeerInputs> peers =
        context.peers().all().stream()
            .map(peer ->
                new PeerInputs(
                    lastReport(peer), isReportCurrent(peer), peer.inbound().describeShortfall()))
            .toList();
    var inputs =
        new EvaluationInputs(
            context.services().version(),
            context.services().rejoinedNanos(),
            context.revisions().known(),
            claims,
            peers);
    if (!inputs.equals(lastInputs)) {
      lastInputs = inputs;
      if (adoptsCheckResults) {
        context.services().adoptMasterHealth(servicesServedBySitePeers(), lacksCheckResults);
      }
      evaluate(claims, now);
    }
    publishHolds(now);
  }

  /**
   * Adds the claims for announced addresses that a blocker has stopped, and whose peer has recently
   * fallen silent. That peer may only be restarting, and still serves its clients. Keeping the
   * claim is safe if the peer is dead: a stopped claim still has a less preferred route, which then
   * attracts the clients.
   */
  private List<AutomaticTakeover> withClaimsOnSilentPeers(
      List<AutomaticTakeover> current, ClockReading now) {
    Set<AutomaticTakeover> claims = new LinkedHashSet<>(current);
    evaluations.forEach((claim, evaluation) -> {
      ReceivedReport last = lastReports.get(claim.peer());
      if (claim.group() == null
          && !evaluation.blockers.stops().isEmpty()
          && isPastGracePeriod(claim, now)
          && last != null
          && now.nanos() - last.nanos < PEER_RESTART_TIMEOUT_NANOS
          && !isInSync(claim.peer())) {
        claims.add(claim);
      }
    });
    return claims.stream().filter(claim -> context.findPeer(claim.peer()).isPresent()).toList();
  }

  private boolean isInSync(InetAddress address) {
    return context
        .findPeer(address)
        .filter(peer -> peer.inbound().stage() == Stage.IN_STEP)
        .isPresent();
  }

  private @Nullable DirectorSummary lastReport(Peer peer) {
    ReceivedReport last = lastReports.get(peer.address());
    return last == null ? null : last.peer.summary();
  }

  /** Returns whether the stored report still matches the peer's current state. */
  private boolean isReportCurrent(Peer peer) {
    ReceivedReport last = lastReports.get(peer.address());
    return last != null && last.peer.equals(peer);
  }

  /** Stores the reports that respond to the given request, and discards those that are too old. */
  private void collectReports(long expectedRequestId, ClockReading now) {
    for (Peer peer : context.peers().all()) {
      // A peer that is not in sync may still be loading its data plane, so its report is ignored.
      if (HealthReportComparer.requestsServedBy(peer).contains(expectedRequestId)
          && peer.inbound().stage() == Stage.IN_STEP) {
        lastReports.put(peer.address(), new ReceivedReport(peer, now.nanos()));
      }
    }
    lastReports.values().removeIf(last -> now.nanos() - last.nanos >= MAX_REPORT_AGE_NANOS);
  }

  /** Opens, renews or closes the health request. */
  private void updateRequest(boolean needsReports, ClockReading now) {
    if (!needsReports) {
      requestId = 0;
      lastReports.clear();
    } else if (requestId == 0 || now.nanos() - requestedAt >= REQUEST_INTERVAL_NANOS) {
      lastRequestId = HealthReportComparer.nextRequestId(lastRequestId);
      requestId = lastRequestId;
      requestedAt = now.nanos();
    }
  }

  /**
   * Returns the services whose clients go to a peer in this site. Peers in other sites are
   * excluded, because they may reach different servers.
   */
  private List<Service> servicesServedBySitePeers() {
    List<Service> served = new ArrayList<>();
    for (Peer peer : context.peers().all()) {
      DirectorSummary summary = isReportCurrent(peer) ? peer.summary() : null;
      if (summary != null
          && summary.health() != null
          && Objects.equals(summary.site(), context.drains().siteName())) {
        Set<InetAddress> addresses = new HashSet<>(summary.announced());
        context.groups().stream()
            .filter(group -> group.isMasteredBy(peer))
            .forEach(group -> addresses.addAll(group.addresses()));
        Predicate<VirtualServer.Key> servedByPeer = context.servicesOf(addresses);
        summary.health().services().stream()
            .filter(service -> service.forwarded() && servedByPeer.test(service.key()))
            .forEach(served::add);
      }
    }
    return served;
  }

  private void evaluate(List<AutomaticTakeover> claims, ClockReading now) {
    var reports = new HealthReportComparer(context, this::lastReport);
    Map<AutomaticTakeover, Evaluation> next = new LinkedHashMap<>();
    for (AutomaticTakeover claim : claims) {
      Peer peer = context.findPeer(claim.peer()).orElseThrow();
      // Otherwise a reboot would take the clients from a director that an operator has left out.
      VipMoveBlockers blockers =
          claim.group() == null && context.revisions().wasSkippedFor(peer)
              ? claim.rule().blockers(reports.compareCommonServices(peer, claim.addresses()))
              : claim.blockers(reports, peer);
      Evaluation last = evaluations.get(claim);
      boolean sameKinds = last != null && last.blockers.kinds().equals(blockers.kinds());
      next.put(
          claim, new Evaluation(blockers, last != null && sameKinds ? last.since : now.nanos()));
    }
    evaluations = next;
  }

  /** Turns the evaluations into holds on instances and announcements, and into problems. */
  private void publishHolds(ClockReading now) {
    Map<String, String> instanceHolds = new HashMap<>();
    Map<InetAddress, AnnounceCondition> addressHolds = new HashMap<>();
    Set<Subject> stoppedSubjects = new HashSet<>();
    problems = new ArrayList<>();
    evaluations.forEach((claim, evaluation) -> {
      boolean stopped = !evaluation.blockers.stops().isEmpty();
      if (stopped) {
        stoppedSubjects.add(claim.subject());
        stoppedSince.putIfAbsent(claim.subject(), now.nanos());
      }
      AnnounceCondition hold =
          stopped ? holdForStop(claim, evaluation, now) : holdForDelay(claim, evaluation, now);
      VrrpFailoverGroup group = claim.group();
      if (hold != null && group == null) {
        addressHolds.putIfAbsent(claim.announcedAddress(), hold);
      } else if (hold != null && group != null) {
        group.names().forEach(name -> instanceHolds.put(name, hold.text()));
        // An announcement with a weakened route, and an instance that cannot forward, raise their
        // own problems.
        if (hold.effect() == AnnounceCondition.Effect.DEGRADED && !context.cannotForward(group)) {
          String master = context.findPeer(claim.peer()).orElseThrow().label();
          String summary =
              "%s does not preempt %s: %s"
                  .formatted(String.join(", ", group.names()), master, hold.text());
          problems.add(
              ProblemCode.DIRECTOR_UNFIT.of(
                  claim.subject(), new Diagnosis(summary, hold.remedy())));
        }
      }
    });
    stoppedSince.keySet().retainAll(stoppedSubjects);
    context.instances().setGuardHolds(instanceHolds);
    context.announcements().setGuardConditions(addressHolds);
  }

  /** Returns the hold for a claim that a blocker stops. */
  private AnnounceCondition holdForStop(
      AutomaticTakeover claim, Evaluation evaluation, ClockReading now) {
    // After the grace period, an address is announced with a less preferred route, as a last resort
    // in case the peer dies. An existing route is weakened at once. A merely pending condition
    // would leave its hold_up timer running, which counts toward the route's full preference.
    boolean weakens =
        isPastGracePeriod(claim, now)
            || (claim.group() == null
                && context.announcements().hasRoute(claim.announcedAddress()));
    return new AnnounceCondition(
        "fitness",
        weakens ? AnnounceCondition.Effect.DEGRADED : AnnounceCondition.Effect.PENDING,
        evaluation.blockers.text(),
        remedy(claim, evaluation));
  }

  private Advice remedy(AutomaticTakeover claim, Evaluation evaluation) {
    KnownRevisions.OfDirector peerRevision =
        context.findPeer(claim.peer()).map(context.revisions()::revisionOf).orElse(null);
    if (peerRevision != null && evaluation.blockers.has(Kind.REVISION)) {
      return Advice.of("run '{%s}' here", peerRevision.command());
    }
    return evaluation.blockers.has(Kind.CONNECTIONS)
        ? Advice.plain("fix the connection_sync problem that 'sluice status' shows")
        : ProblemCode.DIRECTOR_UNFIT.remedy();
  }

  /**
   * Returns the hold for a claim that nothing stops but that still has to wait, or null if the
   * takeover may happen.
   */
  private @Nullable AnnounceCondition holdForDelay(
      AutomaticTakeover claim, Evaluation evaluation, ClockReading now) {
    String peer = Addresses.text(claim.peer());
    List<SuccessorShortcoming> delays = evaluation.blockers.delays();
    String text;
    // A peer sends its report only between rounds of sync, and the initial copy of its connections
    // (the snapshot) is one long round. The wait therefore continues after the snapshot's last page
    // until the report has arrived.
    if (snapshots.hasAdvancedRecently(claim, now)
        && !(isInSync(claim.peer()) && lastReports.containsKey(claim.peer()))) {
      text = "the connections of " + peer + " are still being copied";
    } else if (delays.isEmpty()
        || now.nanos() - evaluation.since >= context.peers().syncWait().toNanos()) {
      return null;
    } else if (delays.getFirst().kind() == Kind.NO_REPORT) {
      text = "the services of " + peer + " have not been compared with ours yet";
    } else {
      text = delays.getFirst().text();
    }
    return new AnnounceCondition("fitness", AnnounceCondition.Effect.PENDING, text);
  }

  private boolean isPastGracePeriod(AutomaticTakeover claim, ClockReading now) {
    return now.nanos() - stoppedSince.getOrDefault(claim.subject(), now.nanos())
        >= GRACE_PERIOD_NANOS;
  }

  /** Returns the ID of the health request to publish to the peers, or 0 if no report is needed. */
  public long healthRequestId() {
    return requestId;
  }

  /** Returns a problem for each group that stays BACKUP because preempting would harm clients. */
  public List<Problem> problems() {
    return problems;
  }

  /** Discards the cached results, so that the next round computes them from the inputs. */
  public void recompute() {
    lastInputs = null;
  }
}

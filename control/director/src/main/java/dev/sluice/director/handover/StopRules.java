package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.port.Moment;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Makes a stop a handover where {@code drain director} would be accepted. It is never refused, and
 * stores nothing. Instances are not told to leave, as they would become BACKUP and run its notify
 * scripts: the end of VRRP moves them, once the peers are prepared.
 *
 * <pre>
 * REQUESTED  there are clients here, and a peer to ask ........... PREPARING; else LEAVING
 * PREPARING  {@link Handover} has ended, no successor or no time is left . LEAVING
 * LEAVING    floating addresses move; VRRP ends; the peers get the last connections
 * </pre>
 */
public final class StopRules {
  /** The longest that a stop waits for providers. The systemd unit allows 60 s for all of it. */
  public static final Duration PROVIDER_LIMIT = Duration.ofSeconds(45);

  /** The most that the handover adds to a stop. */
  public static final Duration HANDOVER_LIMIT = Duration.ofSeconds(3);

  /** The part of it for the peers' answers, and for the routers. */
  public static final Duration PREPARATION_LIMIT = Duration.ofSeconds(2);

  /** The part of it that is kept for the last connections, which sync only finds by scanning. */
  private static final long LAST_SCANS_NANOS = Moment.SECOND * 3 / 10;

  /** Gateways take a moment to follow the successor, and the daemon to notice an end. */
  private static final long MOMENT_NANOS = Moment.SECOND / 10;

  private static final DirectorOrder DRAIN = new DirectorOrder(false, false, true, false);

  private enum Phase {
    RUNNING,
    REQUESTED,
    PREPARING,
    LEAVING
  }

  private final Situation now;
  private Phase phase = Phase.RUNNING;
  private long requestedAt;
  private boolean mayHandOver;
  private boolean handsOver;
  private boolean mayStop;

  /** What the preparation has left of {@link #HANDOVER_LIMIT}. */
  private long remainingNanos;

  private long releasedAt = Moment.NEVER;
  private long sendsUntil = Moment.NEVER;
  private boolean sent;

  /** Begins with a daemon that runs. */
  public StopRules(Situation now) {
    this.now = now;
  }

  /** The daemon is to stop as soon as {@link #mayStop}. */
  public void request(boolean mayHandOver, Moment time) {
    phase = Phase.REQUESTED;
    requestedAt = time.nanos();
    this.mayHandOver = mayHandOver;
    now.instances().freezeStoredSwitchovers();
    // While a provider may deliver clients here, a former master stands in for a lost successor.
    if (now.floating().instances().isEmpty()) {
      now.instances().forbidTakeovers();
    }
  }

  public boolean isRequested() {
    return phase != Phase.RUNNING;
  }

  /** {@link Handover} is free; returns whether it has to ask the peers for this stop. */
  boolean advance(Moment time) {
    if (phase == Phase.REQUESTED && mayHandOver && !now.heard().isEmpty() && hasClients()) {
      phase = Phase.PREPARING;
    } else if (phase == Phase.REQUESTED || phase == Phase.PREPARING) {
      phase = Phase.LEAVING;
      remainingNanos = requestedAt + HANDOVER_LIMIT.toNanos() - MOMENT_NANOS - time.nanos();
    }
    return isPreparing();
  }

  private boolean hasClients() {
    AnnounceReports routes = now.announcements().reports();
    return now.groups().stream().anyMatch(Group::hasMaster)
        || (routes != null
            && routes.addresses().stream()
                .anyMatch(one -> one.announced() != null && one.announced().wantsClients()));
  }

  boolean isPreparing() {
    return phase == Phase.PREPARING;
  }

  /** Whether the preparation has to end, wherever it stands. */
  public boolean endsPreparation(Moment time) {
    return isPreparing()
        && (time.nanos() >= nextDeadline() || (handsOver && hasClients() && !hasSuccessor()));
  }

  /** The peers that were fit at the signal may have failed since, or begun to stop, too. */
  private boolean hasSuccessor() {
    AnnounceReports routes = now.announcements().reports();
    List<Router> serving =
        now.groups().stream().filter(Group::hasMaster).flatMap(g -> g.routers().stream()).toList();
    return now.peers().ofElection().stream()
            .flatMap(peer -> Stream.ofNullable(peer.summary()))
            .anyMatch(peer -> peer.routers().stream().anyMatch(r -> mayTake(r, serving)))
        || (routes != null
            && routes.addresses().stream().anyMatch(a -> !routes.others(a.address()).isEmpty()));
  }

  private static boolean mayTake(Router theirs, List<Router> serving) {
    return (theirs.state() == State.BACKUP || theirs.state() == State.MASTER)
        && serving.stream().anyMatch(theirs::isSame);
  }

  Verdict judge(Inquiry inquiry) {
    Verdict verdict = new DirectorRules(now, inquiry, DRAIN, now.groups()).judge();
    // An operator's drain also waits for an obstacle to pass; a stop only waits for the answers.
    if (verdict instanceof Verdict.Wait(Verdict.End refusal)
        && now.peers().all().stream().noneMatch(inquiry::awaits)) {
      return refusal;
    }
    if (!(verdict instanceof Verdict.Go(Plan plan))) {
      return verdict; // a wait ends with PREPARATION_LIMIT
    }
    handsOver = true;
    Plan.Drain drain = plan.drain() instanceof Plan.NoDrain ? plan.drain() : new Plan.ForStop();
    return new Verdict.Go(
        new Plan(
            plan.direction(), plan.preparation(), List.of(), List.of(), drain, null, List.of()));
  }

  /** Whether this stop is a handover; then it stays one until the daemon has ended. */
  boolean handsOver() {
    return handsOver;
  }

  /**
   * Decides whether VRRP may end.
   *
   * @param moved whether no handover runs, and no provider is awaited
   */
  public void reconcile(boolean moved, Moment time) {
    boolean before = mayStop;
    mayStop =
        phase == Phase.LEAVING && (moved || time.nanos() >= requestedAt + PROVIDER_LIMIT.toNanos());
    if (mayStop && !before) {
      now.floating().warnOfStop();
    }
  }

  public boolean mayStop() {
    return mayStop;
  }

  /** How long masters keep their addresses after priority 0, unless a successor speaks. */
  public Duration successorWait() {
    return handsOver && hasSuccessor()
        ? Duration.ofNanos(Math.max(0, remainingNanos - LAST_SCANS_NANOS))
        : Duration.ZERO;
  }

  /** VRRP and the announcements end now. */
  public void onStopping(Moment time) {
    phase = isRequested() ? Phase.LEAVING : phase;
    sendsUntil = handsOver ? time.nanos() + remainingNanos : Moment.NEVER;
  }

  /** No address is left on this machine. */
  public void onReleased(Moment time) {
    releasedAt = time.nanos();
  }

  /** Finds out whether the peers have the connections that began here until the end. */
  public void reconcileSending(Moment time) {
    sent |=
        time.nanos() >= sendsUntil
            || (releasedAt != Moment.NEVER && now.peers().all().stream().allMatch(this::hasAll));
  }

  private boolean hasAll(Peer peer) {
    return peer.giving().stage() != SyncSnapshot.Stage.IN_STEP
        || now.peers().isKnownAfter(peer.giving(), releasedAt + MOMENT_NANOS);
  }

  /** Whether sync may end. */
  public boolean hasSentAll() {
    return !handsOver || sent;
  }

  /** For the providers' limit, the director's tick of each second is soon enough. */
  public long nextDeadline() {
    if (isPreparing()) {
      return requestedAt + PREPARATION_LIMIT.toNanos();
    }
    return sent ? Moment.NEVER : sendsUntil;
  }
}

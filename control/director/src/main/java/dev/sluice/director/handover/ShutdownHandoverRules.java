package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.port.ClockReading;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Hands this director's VIPs to a peer without breaking connections when the daemon is asked to
 * stop. That happens only if the command {@code drain director} would be accepted at that moment;
 * otherwise the daemon only sends its last connections.
 *
 * <p>Unlike a drain, a stop is never refused and stores nothing. It also does not ask the VRRP
 * instances to leave, because they would become BACKUP and run the notify scripts of that state.
 * Instead the peers <em>prepare</em> first, by no longer resetting connections that they do not
 * know yet, and the shutdown of VRRP then moves the addresses. A stop has these phases:
 *
 * <ol>
 *   <li>RUNNING changes to REQUESTED on {@link #request}.
 *   <li>REQUESTED changes to PREPARING if this director has clients and a peer to ask, and to
 *       LEAVING otherwise.
 *   <li>PREPARING changes to LEAVING when {@link Handover} has finished, the successors are gone,
 *       or the time is up.
 *   <li>In LEAVING, cloud providers move the floating addresses, VRRP ends, and the peers receive
 *       the last connections.
 * </ol>
 *
 * <p>The director and {@link Handover} call this class on the core thread.
 */
public final class ShutdownHandoverRules {
  /**
   * The maximum time that a stop waits for the providers of floating addresses. The systemd unit
   * allows 60 s for the whole stop.
   */
  public static final Duration PROVIDER_TIMEOUT = Duration.ofSeconds(45);

  /** The maximum time that the handover adds to a stop. */
  public static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(3);

  /** The part of {@link #HANDOVER_TIMEOUT} for waiting on the peers and the routers. */
  public static final Duration PREPARATION_TIMEOUT = Duration.ofSeconds(2);

  private static final long OTHER_SITES_NANOS = PREPARATION_TIMEOUT.toNanos() / 2;

  /**
   * The part of {@link #HANDOVER_TIMEOUT} that is reserved for the last connections, which sync
   * finds only by scanning the table.
   */
  private static final long FINAL_SCAN_RESERVE_NANOS = ClockReading.SECOND * 3 / 10;

  /**
   * The time that gateways need to switch to the successor, and that the daemon needs to notice the
   * end of a wait.
   */
  private static final long MARGIN_NANOS = ClockReading.SECOND / 10;

  /** A {@code drain director} without options. A stop is evaluated as if it were this command. */
  private static final DirectorOrder PLAIN_DRAIN =
      new DirectorOrder(
          /* back= */ false, /* force= */ false, /* waits= */ true, /* dryRun= */ false);

  private enum Phase {
    RUNNING,
    REQUESTED,
    PREPARING,
    LEAVING
  }

  private final HandoverContext context;
  private Phase phase = Phase.RUNNING;
  private long requestedAt;
  private boolean mayHandOver;

  /** Whether the stop began with clients and a peer, which then gets the last connections. */
  private boolean hasFinalSync;

  private boolean handoverAccepted;
  private boolean otherSitesTimedOut;
  private boolean mayStop;

  /** The part of {@link #HANDOVER_TIMEOUT} that is left after the preparation. */
  private long remainingNanos;

  private long addressesReleasedAt = ClockReading.NEVER;
  private long finalSyncDeadline = ClockReading.NEVER;
  private boolean finalSyncDone;

  public ShutdownHandoverRules(HandoverContext context) {
    this.context = context;
  }

  /**
   * Begins a stop. The daemon continues with it as soon as {@link #mayStop()} returns true.
   *
   * @param mayHandOver whether the stop may wait for the peers to prepare
   */
  public void request(boolean mayHandOver, ClockReading now) {
    phase = Phase.REQUESTED;
    requestedAt = now.nanos();
    this.mayHandOver = mayHandOver;
    context.instances().freezeStoredSwitchovers();
    // With floating addresses, takeovers stay allowed. The provider may still deliver clients here,
    // so this director has to take over again if its successor fails.
    if (context.floating().instances().isEmpty()) {
      context.instances().forbidTakeovers();
    }
  }

  public boolean isRequested() {
    return phase != Phase.RUNNING;
  }

  /**
   * Advances a requested stop to its next phase. {@link Handover} calls this whenever no handover
   * is running.
   */
  void onHandoverIdle(ClockReading now) {
    boolean hasPeer =
        phase == Phase.REQUESTED && mayHandOver && !context.reportingPeers().isEmpty();
    // Without VRRP, a router may send clients by a static route.
    hasFinalSync |= hasPeer && (hasClients() || context.groups().isEmpty());
    if (hasPeer && hasClients()) {
      phase = Phase.PREPARING;
    } else if (phase == Phase.REQUESTED || phase == Phase.PREPARING) {
      phase = Phase.LEAVING;
      remainingNanos = requestedAt + HANDOVER_TIMEOUT.toNanos() - MARGIN_NANOS - now.nanos();
    }
  }

  /** Returns whether this director is a VRRP master or announces a route that attracts clients. */
  private boolean hasClients() {
    AnnounceReporter routes = context.announcements().reporter();
    return context.groups().stream().anyMatch(VrrpFailoverGroup::hasMaster)
        || (routes != null
            && routes.addresses().stream()
                .anyMatch(a -> a.announced() != null && a.announced().wantsClients()));
  }

  boolean isPreparing() {
    return phase == Phase.PREPARING;
  }

  /**
   * Returns whether a move within the site may still wait for other sites. A stop has so little
   * time that a site that has just failed would use it all.
   */
  boolean awaitsAllSites(ClockReading now) {
    return !isPreparing() || now.nanos() < requestedAt + OTHER_SITES_NANOS;
  }

  /**
   * Returns whether the preparation must be cut short, because its time is up or no successor is
   * left.
   */
  public boolean shouldAbortPreparation(ClockReading now) {
    return isPreparing()
        && (now.nanos() >= requestedAt + PREPARATION_TIMEOUT.toNanos()
            || (handoverAccepted && hasClients() && !hasSuccessor()));
  }

  /**
   * Returns whether any peer can still take over. Peers that were ready when the stop began may
   * have failed or begun to stop since.
   */
  private boolean hasSuccessor() {
    AnnounceReporter routes = context.announcements().reporter();
    List<Router> localMasters =
        context.groups().stream()
            .filter(VrrpFailoverGroup::hasMaster)
            .flatMap(g -> g.routers().stream())
            .toList();
    return context.peers().electionPeers().stream()
            .flatMap(peer -> Stream.ofNullable(peer.summary()))
            .anyMatch(peer -> peer.routers().stream().anyMatch(r -> canTakeOver(r, localMasters)))
        || (routes != null
            && routes.addresses().stream()
                .anyMatch(a -> !routes.announcingPeers(a.address()).isEmpty()));
  }

  private static boolean canTakeOver(Router peerRouter, List<Router> localMasters) {
    return (peerRouter.state() == State.BACKUP || peerRouter.state() == State.MASTER)
        && localMasters.stream().anyMatch(peerRouter::isSameVirtualRouter);
  }

  /**
   * Evaluates the stop as a drain. If the drain is accepted, records that and returns its plan
   * without the VRRP groups.
   */
  HandoverDecision evaluate(HealthReportComparer reports) {
    HandoverDecision decision =
        new DirectorDrainRules(context, reports, PLAIN_DRAIN, context.groups()).evaluateStop();
    // An operator's drain also waits for a blocker to clear. A stop waits only for missing reports.
    if (decision instanceof HandoverDecision.Wait(HandoverDecision.Finish refusal)
        && context.peers().all().stream().noneMatch(reports::isPending)) {
      return refusal;
    }
    if (!(decision instanceof HandoverDecision.Proceed(HandoverPlan plan))) {
      // If this is a wait, the timeout of the preparation ends it.
      return decision;
    }
    handoverAccepted = true;
    HandoverPlan.Drain drain =
        plan.drain() instanceof HandoverPlan.NoDrain ? plan.drain() : new HandoverPlan.StopDrain();
    return new HandoverDecision.Proceed(
        new HandoverPlan(
            plan.direction(),
            plan.preparation(),
            List.of(),
            List.of(),
            drain,
            /* impact= */ null,
            List.of()));
  }

  /**
   * Returns whether this stop has been accepted as a handover. Once true, it stays true until the
   * daemon exits.
   */
  boolean isHandover() {
    return handoverAccepted;
  }

  /**
   * Decides whether VRRP may end.
   *
   * @param movesComplete whether no handover is running and no provider is being waited for
   */
  public void reconcile(boolean movesComplete, ClockReading now) {
    boolean couldStop = mayStop;
    otherSitesTimedOut = !awaitsAllSites(now);
    mayStop =
        phase == Phase.LEAVING
            && (movesComplete || now.nanos() >= requestedAt + PROVIDER_TIMEOUT.toNanos());
    if (mayStop && !couldStop) {
      context.floating().warnOfStop();
    }
  }

  /** Returns whether the wait for peers and providers is over, so that the daemon may end VRRP. */
  public boolean mayStop() {
    return mayStop;
  }

  /**
   * Returns how long masters keep their addresses after advertising priority 0, unless a
   * successor's advert arrives earlier.
   */
  public Duration successorTimeout() {
    return handoverAccepted && hasSuccessor()
        ? Duration.ofNanos(Math.max(0, remainingNanos - FINAL_SCAN_RESERVE_NANOS))
        : Duration.ZERO;
  }

  /**
   * Records that VRRP and the announcements are ending, and starts the timeout for sending the last
   * connections.
   */
  public void onStopping(ClockReading now) {
    phase = isRequested() ? Phase.LEAVING : phase;
    finalSyncDeadline = hasFinalSync ? now.nanos() + remainingNanos : ClockReading.NEVER;
  }

  /** Records that no VIP is left on this host. */
  public void onAddressesReleased(ClockReading now) {
    addressesReleasedAt = now.nanos();
  }

  /**
   * Ends the final sync once the peers have every connection that began here, or its deadline has
   * passed.
   */
  public void reconcileFinalSync(ClockReading now) {
    finalSyncDone |=
        now.nanos() >= finalSyncDeadline
            || (addressesReleasedAt != ClockReading.NEVER
                && context.peers().all().stream().allMatch(this::isFinalSyncDoneFor));
  }

  /**
   * Returns whether a peer has all connections up to the release of the VIPs. A peer that is not in
   * sync is not waited for.
   */
  private boolean isFinalSyncDoneFor(Peer peer) {
    return peer.outbound().stage() != Stage.IN_STEP
        || context.peers().isSyncedPast(peer.outbound(), addressesReleasedAt + MARGIN_NANOS);
  }

  /** Returns whether connection sync may end. */
  public boolean isFinalSyncDone() {
    return !hasFinalSync || finalSyncDone;
  }

  /**
   * Returns the end of the current wait. {@link #PROVIDER_TIMEOUT} is left out, because the
   * director's tick of one second is precise enough for it.
   */
  public long nextDeadline() {
    if (isPreparing()) {
      return requestedAt + (otherSitesTimedOut ? PREPARATION_TIMEOUT.toNanos() : OTHER_SITES_NANOS);
    }
    return finalSyncDone ? ClockReading.NEVER : finalSyncDeadline;
  }
}

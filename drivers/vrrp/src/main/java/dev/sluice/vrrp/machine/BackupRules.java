package dev.sluice.vrrp.machine;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.VrrpPhase.BfdLoss;
import dev.sluice.vrrp.machine.VrrpPhase.LastAdvert;
import dev.sluice.vrrp.machine.VrrpPhase.PreemptDecision;
import dev.sluice.vrrp.machine.VrrpPhase.PreemptDelays;
import dev.sluice.vrrp.machine.VrrpPhase.StallCheck;
import dev.sluice.vrrp.machine.VrrpPhase.Takeover;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;

/**
 * The rules of the VRRP state machine for an instance in BACKUP (RFC 9568 6.4.2). {@link
 * VrrpMachine} calls them on the VRRP thread. Each method takes the current state, returns the next
 * one, and appends any actions to {@code out}.
 *
 * <p>A backup takes over when its Master_Down_Timer ("the timer") expires. It follows a master by
 * restarting the timer at each advert, and preempts a master by not restarting it. The skew is a
 * delay that is shorter for higher priorities, so that the best backup takes over first.
 *
 * <p>When an advert arrives:
 *
 * <ul>
 *   <li>If its priority is not lower than the local one, the backup learns the master's interval
 *       and restarts the timer.
 *   <li>If its priority is lower, the backup does the same as long as it must not preempt: with
 *       {@code nopreempt}, during the preempt delay, on standby, while it waits for the master's
 *       connections, while it would serve the clients worse, or while it is ineligible because this
 *       director cannot forward. An ineligible backup computes all timers with priority 1. When
 *       such a condition begins while the timer runs, the last advert is evaluated again.
 *   <li>Otherwise a lower priority leaves the timer running. If {@code fast_release} is explicitly
 *       on and the master has only just become lower, the timer is cut to a skew of at most 50 ms.
 *   <li>The first advert of a router that is lower than the live master never shortens the timer.
 *   <li>Priority 0 from the current master, or while no master is known, sets the timer to the
 *       skew. With {@code fast_release} and a known master, the timer expires at once.
 *   <li>Priority 0 from another router is counted and ignored. In strict mode it sets the timer to
 *       the skew.
 *   <li>The first advert long after this router has left MASTER is answered with priority 0, which
 *       shows the sender that there was a second master.
 * </ul>
 *
 * <p>When the timer expires, the instance becomes MASTER, or asks its sync group for promotion. If
 * the data plane is still loading, this happens as soon as the load ends. If the daemon is about to
 * stop, the timer restarts instead.
 *
 * <p>Two events shorten the timer. If the master of another sync group member resigns, the timer
 * expires after the skew at the latest. If BFD loses the master, the timer is set to 10 ms plus a
 * short skew, or to 10 ms in a pair; an advert of that master restores the previous timer.
 *
 * <p>The backup also guards against its own stalls. Suppose that the host freezes for 40 ms, and
 * continues just before the timer expires. The timer then fires on time, although the backup could
 * not receive anything, and a master on the same physical host may not have sent anything. So once
 * an advert is half an interval overdue, the backup checks every half interval whether it runs on
 * time itself. After a stall or packet loss, it waits at least one more interval plus the skew.
 * Being late by a quarter of an interval counts as a stall. Unless the delay exceeds a whole
 * interval, it counts only {@link #MAX_SHORT_STALLS} times per silence, because a backup that is
 * always late must still take over.
 */
final class BackupRules {
  /** How many stalls of at most one advert interval may postpone the takeover in one silence. */
  private static final int MAX_SHORT_STALLS = 3;

  /** How long a master that BFD has lost gets to prove by an advert that it is alive. */
  private static final long BFD_RESPONSE_TIMEOUT_NANOS = 10_000_000L;

  /**
   * The interval from which the short skew is computed, as if adverts came as often as BFD packets.
   * The short skew applies after BFD has lost the master, and to the fast preemption of a live
   * master.
   */
  private static final long SHORT_INTERVAL_NANOS = 50_000_000L;

  private final InstanceSettings settings;
  private final MasterTransitions transitions;

  BackupRules(InstanceSettings settings, MasterTransitions transitions) {
    this.settings = settings;
    this.transitions = transitions;
  }

  /** Handles a valid advert, and decides whether to follow or to preempt its sender. */
  InstanceState onAdvert(
      InstanceState state,
      VrrpPhase.Backup before,
      VrrpMachineEvent.AdvertReceived advert,
      long now,
      List<VrrpAction> out) {
    InetAddress source = advert.source();
    int remotePriority = advert.priority();
    if (source.equals(state.sourceAddress())) {
      return state;
    }
    if (remotePriority == 0) {
      return onPriorityZero(state, before, source, now, out);
    }
    if (state.leftMasterUnnoticedBefore(now - 2 * before.masterIntervalNanos())) {
      // This router left MASTER together with its sync group while this link was split, so clients
      // may still send here. Priority 0 shows the master that there was a second master, and makes
      // it repeat its gratuitous ARP.
      out.add(new VrrpAction.SendAdvert(0));
    }
    boolean sameMaster = source.equals(before.master());
    boolean masterChanged = !sameMaster || remotePriority != before.masterPriority();
    if (masterChanged) {
      out.add(new VrrpAction.MasterSeen(source, remotePriority));
    }
    VrrpPhase.Backup backup =
        before.yieldsToOwner(
            before.yieldsToOwner() && sameMaster && remotePriority == EffectivePriority.OWNER);
    BfdLoss loss = before.bfdLoss();
    boolean respondedAfterBfdLoss = loss != null && source.equals(loss.master());
    if (loss != null && respondedAfterBfdLoss) {
      backup = backup.withBfdLoss(null).withDownAt(loss.originalDownAtNanos());
    }
    int localPriority = localPriority(state, backup);
    PreemptDelays delays =
        startConnectionsWait(state, backup.delays(), remotePriority < localPriority, now);
    PreemptDecision decision = decidePreemption(state, delays, remotePriority, localPriority, now);
    backup =
        backup.withLastAdvert(new LastAdvert(source, remotePriority, now, decision)).with(delays);
    if (decision == PreemptDecision.PREEMPT) {
      // Preempt by leaving the timer running.
      if (settings.fastPreempt()
          && sameMaster
          && remotePriority < before.masterPriority()
          && masterOutrankedUs(before)) {
        backup =
            backup
                .with(backup.takeover().withFastPreempt(true))
                .withDownAt(Math.min(backup.downAtNanos(), now + shortSkewNanos(state, backup)));
      }
    } else {
      // This may be the last advert of a router that is yielding to the current master. That master
      // may have a longer interval, so such an advert must not shorten the timer.
      boolean fromYieldingRouter =
          !sameMaster && remotePriority < before.masterPriority() && now < before.downAtNanos();
      backup =
          restartMasterDownTimer(
              backup,
              transitions.learnMasterInterval(advert),
              remotePriority < localPriority,
              timerPriority(state, backup),
              fromYieldingRouter,
              now);
    }
    InstanceState next = state.withPhase(backup);
    if (respondedAfterBfdLoss) {
      next =
          recordDecision(
              next,
              now,
              "still sends adverts although its BFD session is down, so it stays master",
              backup);
    }
    // The decision can also change without a change of the master, when the local priority has
    // changed or a delay has ended. That is recorded too.
    return masterChanged || respondedAfterBfdLoss || decision != before.preemptDecision()
        ? recordDecision(next, now, describe(state, decision), backup)
        : next;
  }

  private static String describe(InstanceState state, PreemptDecision decision) {
    return switch (decision) {
      case INELIGIBLE -> decision.description + state.holds().ineligibilityReason();
      case BLOCKED -> decision.description + state.holds().preemptionBlocker();
      default -> decision.description;
    };
  }

  /**
   * Evaluates the last advert again after a hold has begun. If that advert had left the timer
   * running in order to preempt, the timer is restarted from the advert's arrival. It could
   * otherwise expire, or have expired already, and cause a preemption before the next advert.
   */
  InstanceState reevaluateLastAdvert(InstanceState state, VrrpPhase.Backup before, long now) {
    LastAdvert lastAdvert = before.lastAdvert();
    int localPriority = localPriority(state, before);
    if (lastAdvert == null
        || before.masterResigned()
        || before.bfdLoss() != null
        || lastAdvert.priority() >= localPriority) {
      return state;
    }
    long interval = before.masterIntervalNanos();
    int priority = timerPriority(state, before);
    if (lastAdvert.atNanos() + transitions.masterDownNanos(priority, interval) <= now) {
      return state; // The master has fallen silent.
    }
    PreemptDelays delays = startConnectionsWait(state, before.delays(), true, now);
    PreemptDecision decision =
        decidePreemption(state, delays, lastAdvert.priority(), localPriority, now);
    if (decision == PreemptDecision.PREEMPT) {
      return state;
    }
    VrrpPhase.Backup backup =
        before
            .withLastAdvert(
                new LastAdvert(
                    lastAdvert.address(), lastAdvert.priority(), lastAdvert.atNanos(), decision))
            .with(delays);
    if (before.preemptDecision() == PreemptDecision.PREEMPT) {
      backup =
          backup
              .with(Takeover.NONE)
              .withDownAt(lastAdvert.atNanos() + transitions.masterDownNanos(priority, interval));
    }
    return recordDecision(state.withPhase(backup), now, describe(state, decision), backup);
  }

  /**
   * Extends the timer to that of priority 1 when the instance becomes ineligible, so that every
   * backup that can forward takes over first.
   *
   * @param previous the state before the instance became ineligible
   */
  InstanceState onBecameIneligible(
      InstanceState previous, InstanceState state, VrrpPhase.Backup backup, long now) {
    LastAdvert lastAdvert = backup.lastAdvert();
    if (backup.bfdLoss() != null) {
      long previousSkew = settings.fastRelease() ? 0 : shortSkewNanos(previous, backup);
      return state.withPhase(
          backup.withDownAt(backup.downAtNanos() + shortSkewNanos(state, backup) - previousSkew));
    }
    // Without any advert, the silence began with the last decision, which made the instance BACKUP.
    long silentSince =
        lastAdvert == null ? state.decisions().getLast().atNanos() : lastAdvert.atNanos();
    long downAt =
        silentSince
            + (backup.masterResigned()
                ? skewNanos(state, backup)
                : transitions.masterDownNanos(1, backup.masterIntervalNanos()));
    return downAt <= now ? state : state.withPhase(backup.with(Takeover.NONE).withDownAt(downAt));
  }

  /** Returns whether the master's last advert had at least the local priority. */
  private static boolean masterOutrankedUs(VrrpPhase.Backup backup) {
    return backup.preemptDecision() == PreemptDecision.HIGHER
        || backup.preemptDecision() == PreemptDecision.EQUAL;
  }

  /**
   * Keeps following the master: restarts the timer, starts the preempt delay if the master is
   * lower, and cancels any pending takeover.
   */
  private VrrpPhase.Backup restartMasterDownTimer(
      VrrpPhase.Backup backup,
      long interval,
      boolean masterIsLower,
      int timerPriority,
      boolean fromYieldingRouter,
      long now) {
    PreemptDelays delays = backup.delays();
    if (!masterIsLower) {
      delays = PreemptDelays.NONE;
    } else if (delays.preemptAtNanos() == VrrpTimers.NONE && settings.preemptDelayNanos() > 0) {
      delays =
          new PreemptDelays(
              now + settings.preemptDelayNanos(),
              delays.connectionsAtNanos(),
              delays.caughtUpAtNanos());
    }
    long downAt = now + transitions.masterDownNanos(timerPriority, interval);
    VrrpPhase.Backup next = backup;
    if (!fromYieldingRouter || downAt > backup.downAtNanos()) {
      next = next.withMasterInterval(interval).withDownAt(downAt);
    }
    long listenUntil = backup.stallCheck().listenUntilNanos();
    return next.with(delays)
        .with(new StallCheck(listenUntil, now + interval + interval / 2, 0))
        .with(Takeover.NONE)
        .withBfdLoss(null);
  }

  /**
   * Starts the wait for the connections of a master with a lower priority. The wait begins at the
   * first lower advert. It begins again with each advert for as long as the data plane is loading,
   * the instance is ineligible, or its preemption is blocked.
   */
  private PreemptDelays startConnectionsWait(
      InstanceState state, PreemptDelays delays, boolean masterIsLower, long now) {
    return masterIsLower
            && settings.preempt()
            && state.awaitsConnections()
            && (delays.connectionsAtNanos() == VrrpTimers.NONE
                || state.awaitsPlane()
                || state.isIneligible()
                || state.holds().preemptionBlocker() != null)
        ? new PreemptDelays(
            delays.preemptAtNanos(), now + state.connectionsWaitNanos(), delays.caughtUpAtNanos())
        : delays;
  }

  /** Decides whether to preempt a master with the given priority and, if not, why it stays. */
  private PreemptDecision decidePreemption(
      InstanceState state, PreemptDelays delays, int remotePriority, int localPriority, long now) {
    if (remotePriority >= localPriority) {
      return remotePriority == localPriority ? PreemptDecision.EQUAL : PreemptDecision.HIGHER;
    }
    if (state.isStandby()) {
      return PreemptDecision.STANDBY;
    }
    if (state.isIneligible()) {
      return PreemptDecision.INELIGIBLE;
    }
    if (!settings.preempt()) {
      return PreemptDecision.NOPREEMPT;
    }
    if (settings.preemptDelayNanos() > 0
        && (delays.preemptAtNanos() == VrrpTimers.NONE || now < delays.preemptAtNanos())) {
      return PreemptDecision.DELAYED;
    }
    if (delays.isCatchingUp(now)
        || (state.awaitsConnections() && now < delays.connectionsAtNanos())) {
      return PreemptDecision.AWAITING_SYNC;
    }
    return state.holds().preemptionBlocker() != null
        ? PreemptDecision.BLOCKED
        : PreemptDecision.PREEMPT;
  }

  private InstanceState recordDecision(
      InstanceState state, long now, String reason, VrrpPhase.Backup backup) {
    InetAddress master = Objects.requireNonNull(backup.master());
    return state.withDecision(
        new ElectionDecision(
            now,
            VrrpState.BACKUP,
            Addresses.text(master) + " " + reason,
            state.effectivePriority(),
            state.priority().describe(),
            master,
            backup.masterPriority()));
  }

  private static int localPriority(InstanceState state, VrrpPhase.Backup backup) {
    return backup.yieldsToOwner() ? 254 : state.priority().value();
  }

  private static int timerPriority(InstanceState state, VrrpPhase.Backup backup) {
    return state.isIneligible() ? 1 : localPriority(state, backup);
  }

  /**
   * Returns whether the skew is skipped. An ineligible instance never skips it, because a backup
   * that can forward must take over first.
   */
  private boolean usesFastRelease(InstanceState state) {
    return settings.fastRelease() && !state.isIneligible();
  }

  /** Handles an advert with priority 0, by which a master resigns. */
  private InstanceState onPriorityZero(
      InstanceState state,
      VrrpPhase.Backup before,
      InetAddress source,
      long now,
      List<VrrpAction> out) {
    InetAddress master = before.master();
    boolean fromCurrentMaster = master == null || source.equals(master);
    if (!fromCurrentMaster && !settings.strict()) {
      out.add(new VrrpAction.Count(VrrpCounter.PRIORITY_ZERO_IGNORED, 1));
      return state;
    }
    VrrpPhase.Backup backup =
        before
            .withLastAdvert(new LastAdvert(source, 0, now, null))
            .with(before.takeover().withFastPreempt(false))
            .with(before.stallCheck().withNextCheckAt(VrrpTimers.NONE))
            .withBfdLoss(null)
            .yieldsToOwner(false);
    // If no master is known yet, the resignation may be meant for another backup, so the skew
    // applies even with fast_release.
    long downAt =
        master == null
            ? now + skewNanos(state, backup)
            : takeoverTimeAfterResign(state, backup, now);
    // keepalived sends priority 0 twice. The second advert must not restart the timer.
    boolean repeated = fromCurrentMaster && before.masterResigned();
    backup = backup.withDownAt(repeated ? Math.min(before.downAtNanos(), downAt) : downAt);
    if (settings.inSyncGroup()) {
      out.add(new VrrpAction.MasterResigned(source));
    }
    return recordDecision(state.withPhase(backup), now, "left (priority 0)", backup);
  }

  /**
   * Handles the timeout of a BFD session. If the neighbor is the master, and has sent no advert
   * since the timeout, it gets a short time to respond. A short skew after that time keeps several
   * backups from becoming MASTER together.
   *
   * @param now the time at which the BFD session timed out
   */
  InstanceState onNeighborLost(
      InstanceState state, VrrpPhase.Backup backup, VrrpMachineEvent.NeighborLost event, long now) {
    LastAdvert lastAdvert = backup.lastAdvert();
    if (lastAdvert == null
        || !event.neighbor().equals(lastAdvert.address())
        || lastAdvert.priority() == 0
        || lastAdvert.atNanos() > now) {
      return state;
    }
    long skew = usesFastRelease(state) ? 0 : shortSkewNanos(state, backup);
    long downAt = now + BFD_RESPONSE_TIMEOUT_NANOS + skew;
    if (backup.bfdLoss() != null || downAt >= backup.downAtNanos()) {
      return state;
    }
    BfdLoss loss = new BfdLoss(event.neighbor(), now - event.silenceNanos(), backup.downAtNanos());
    return state.withPhase(backup.withBfdLoss(loss).withDownAt(downAt));
  }

  /**
   * Shortens the timer because the master of another sync group member has resigned. This
   * instance's master is assumed to resign with it.
   */
  InstanceState onGroupMasterResigned(InstanceState state, VrrpPhase.Backup backup, long now) {
    long downAt =
        backup.master() == null
            ? now + skewNanos(state, backup)
            : takeoverTimeAfterResign(state, backup, now);
    return state.withPhase(backup.withDownAt(Math.min(backup.downAtNanos(), downAt)));
  }

  /**
   * Handles a stall of this router that lasted {@code lateNanos}, and during which adverts may have
   * been lost. A stall of at most one interval counts toward {@link #MAX_SHORT_STALLS}.
   */
  InstanceState onStall(
      InstanceState state,
      VrrpPhase.Backup backup,
      long lateNanos,
      long now,
      List<VrrpAction> out) {
    StallCheck before = backup.stallCheck();
    int shortStalls = before.shortStalls() + (lateNanos <= backup.masterIntervalNanos() ? 1 : 0);
    return extendSilenceTimeout(
        state,
        backup.with(
            new StallCheck(before.listenUntilNanos(), before.nextCheckAtNanos(), shortStalls)),
        VrrpCounter.OVERSLEPT,
        now,
        out);
  }

  /**
   * Postpones the takeover because adverts may have been lost, so that the silence so far proves
   * nothing. A live master sends an advert within one interval, and the added skew lets a better
   * backup take over first.
   */
  InstanceState extendSilenceTimeout(
      InstanceState state,
      VrrpPhase.Backup backup,
      VrrpCounter counter,
      long now,
      List<VrrpAction> out) {
    long interval = backup.masterIntervalNanos();
    out.add(new VrrpAction.Count(counter, 1));
    return state.withPhase(
        backup
            .with(
                new StallCheck(
                    now + interval + skewNanos(state, backup),
                    now + interval / 2,
                    backup.stallCheck().shortStalls()))
            .with(backup.takeover().withAwaitsGroup(false)));
  }

  /**
   * Returns whether a timer that is this late counts as a stall, after which the master's silence
   * proves nothing.
   */
  static boolean countsAsStall(VrrpPhase.Backup backup, long lateNanos) {
    long interval = backup.masterIntervalNanos();
    return lateNanos > interval
        || (lateNanos > interval / 4 && backup.stallCheck().shortStalls() < MAX_SHORT_STALLS);
  }

  /**
   * Schedules the next stall check in half an interval. Called when an advert is overdue and this
   * router is running on time.
   */
  InstanceState scheduleStallCheck(InstanceState state, VrrpPhase.Backup backup, long now) {
    long next = now + backup.masterIntervalNanos() / 2;
    return state.withPhase(
        backup.with(
            backup
                .stallCheck()
                .withNextCheckAt(next < backup.silenceEndsNanos() ? next : VrrpTimers.NONE)));
  }

  private long takeoverTimeAfterResign(InstanceState state, VrrpPhase.Backup backup, long now) {
    return usesFastRelease(state) ? now : now + skewNanos(state, backup);
  }

  private long skewNanos(InstanceState state, VrrpPhase.Backup backup) {
    return VrrpTimers.skewNanos(
        settings.version(), timerPriority(state, backup), backup.masterIntervalNanos());
  }

  /**
   * Returns a skew of at most 50 ms. It keeps several backups from becoming MASTER together in
   * cases where the RFC's skew would be too long.
   */
  private static long shortSkewNanos(InstanceState state, VrrpPhase.Backup backup) {
    return VrrpTimers.skewNanos(3, timerPriority(state, backup), SHORT_INTERVAL_NANOS);
  }

  /**
   * Handles the expiry of the Master_Down_Timer: takes over, or waits for the data plane or the
   * sync group.
   */
  InstanceState onMasterDownTimer(
      InstanceState state, VrrpPhase.Backup backup, long now, List<VrrpAction> out) {
    if (state.holds().stopping()) {
      return state.withPhase(rearmTimer(state, backup, now));
    }
    if (state.awaitsPlane()) {
      return state.withPhase(
          rearmTimer(state, backup, now).with(backup.takeover().withAwaitsPlane(true)));
    }
    if (!settings.inSyncGroup()) {
      String causeSuffix =
          state.isIneligible()
              ? "; takes over although " + state.holds().ineligibilityReason()
              : "";
      return transitions.becomeMaster(
          state,
          now,
          TransitionCauses.takeover(state, backup, transitions, now) + causeSuffix,
          out);
    }
    out.add(new VrrpAction.RequestGroupPromotion());
    return state.withPhase(
        rearmTimer(state, backup, now).with(backup.takeover().withAwaitsGroup(true)));
  }

  private VrrpPhase.Backup rearmTimer(InstanceState state, VrrpPhase.Backup backup, long now) {
    return backup
        .withDownAt(
            now
                + transitions.masterDownNanos(
                    timerPriority(state, backup), backup.masterIntervalNanos()))
        .with(backup.stallCheck().withNextCheckAt(VrrpTimers.NONE));
  }

  /**
   * Continues a takeover that has waited for the data plane, which has now loaded or failed to
   * load. The takeover is canceled if the local priority no longer exceeds that of the master.
   */
  InstanceState onPlaneLoadFinished(InstanceState state, VrrpPhase.Backup backup, long now) {
    if (!backup.takeover().awaitsPlane()) {
      return state;
    }
    VrrpPhase.Backup next = backup.with(backup.takeover().withAwaitsPlane(false));
    return state.withPhase(
        backup.master() != null && backup.masterPriority() >= localPriority(state, backup)
            ? rearmTimer(state, next, now)
            : next.withDownAt(now));
  }
}

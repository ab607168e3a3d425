package dev.sluice.vrrp.machine;

import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * One VRRP instance as a function of (state, event, now): RFC 3768 6.4, RFC 5798 6.4, RFC 9568 6.4
 * with keepalived's additions.
 *
 * <pre>
 * INIT    start, owner with "state MASTER" ............................... MASTER
 * INIT    the same, connections of others are on their way here .......... BACKUP
 * INIT    start .......................................................... BACKUP
 * INIT    start with a fault ............................................. FAULT
 * INIT    start, an unweighted script has not reported ................... INIT
 * INIT    a killed predecessor was MASTER a moment ago, no fault ......... MASTER, advert at once
 * BACKUP  Master_Down_Timer, no sync group or the group agrees ........... MASTER
 * BACKUP  Master_Down_Timer, the sync group does not agree ............... BACKUP, wants MASTER
 * BACKUP  Master_Down_Timer, the plane is being loaded ................... BACKUP until it is
 * BACKUP  advert priority 0 of its master ................................ BACKUP, timer = skew or 0
 * BACKUP  advert not lower, or nopreempt, or preempt delay runs .......... BACKUP, timer restarted
 * BACKUP  advert lower, connections of others are on their way here ...... BACKUP, timer restarted
 * BACKUP  advert lower, this director cannot forward (barred) ............ BACKUP, timer restarted
 * BACKUP  advert lower ................................................... BACKUP, timer untouched
 * BACKUP  the same, fast_release on, it was not lower before ............. BACKUP, timer = short skew
 * BACKUP  priority moves ................................................. BACKUP, timer shifted
 * BACKUP  sync group promotes ............................................ MASTER
 * BACKUP  an advert is overdue ........................................... BACKUP, looks whether late
 * BACKUP  held up while an advert is overdue ............................. BACKUP, listens first
 * BACKUP  adverts may be lost, Master_Down_Timer ......................... BACKUP, listens first
 * BACKUP  another member's master left ................................... BACKUP, timer = skew or 0
 * BACKUP  BFD no longer hears the master ................................. BACKUP, timer = 10 ms + skew
 * MASTER  advert wins (higher priority, or equal and higher address) ..... BACKUP
 * MASTER  priority moves ................................................. MASTER, advert at once
 * MASTER  advert loses or priority 0 ..................................... MASTER, advert at once
 * MASTER  BFD of another no longer hears us .............................. MASTER, advert at once
 * MASTER  sync group or a stolen address demotes ......................... BACKUP
 * MASTER  sync group has a new member that follows another master ........ BACKUP (prio 0)
 * MASTER  another owner does not yield ................................... BACKUP, counts as 254
 * MASTER  overslept Master_Down_Interval ................................. MASTER, listens first
 * MASTER  the same, and hears a successor, with connection sync .......... BACKUP, preempts later
 * MASTER  told to leave (switchover) ..................................... MASTER, offers (prio 0)
 * MASTER  offers, another router speaks .................................. BACKUP, stands back
 * MASTER  told to give way, or barred and an advert loses ................ MASTER, offers (prio 0)
 * MASTER  offers so, another router speaks ............................... BACKUP
 * MASTER  offers, nobody speaks .......................................... MASTER, advert at once
 * BACKUP  told to return ................................................. MASTER if ordered
 * any     fault .......................................................... FAULT (from MASTER: prio 0)
 * FAULT   last fault cleared ............................................. BACKUP, full timer
 * any     stopped ........................................................ INIT (from MASTER: prio 0)
 * </pre>
 *
 * The rules of BACKUP and MASTER stand in {@link BackupRules}, {@link MasterRules} and {@link
 * OfferRules}.
 */
public final class VrrpMachine {
  /** The least time between an advert and one with a new priority: a weight may flap. */
  private static final long NEWS_APART_NANOS = 10_000_000L;

  private static final MachineEvent.TimerExpired TICK = new MachineEvent.TimerExpired();
  private static final MachineEvent.AdvertsLost LOST = new MachineEvent.AdvertsLost();

  private final InstanceSettings settings;
  private final Transitions transitions;
  private final BackupRules inBackup;
  private final MasterRules inMaster;
  private final OfferRules offering;

  public VrrpMachine(InstanceSettings settings) {
    this.settings = settings;
    this.transitions = new Transitions(settings);
    this.inBackup = new BackupRules(settings, transitions);
    this.offering = new OfferRules(settings, transitions);
    this.inMaster = new MasterRules(settings, transitions, offering);
  }

  /** The new state and the actions that follow from an event. */
  public record Step(InstanceState state, List<Action> actions) {
    public Step {
      actions = List.copyOf(actions);
    }
  }

  /** The settings in force. */
  public InstanceSettings settings() {
    return settings;
  }

  /** The event to give when the state's deadline has come. */
  public static MachineEvent tick() {
    return TICK;
  }

  /** The event to give instead when the silence until then proves nothing. */
  public static MachineEvent lost() {
    return LOST;
  }

  /** The answer to an event. */
  public Step on(InstanceState state, MachineEvent event, long nowNanos) {
    List<Action> out = new ArrayList<>();
    InstanceState next = on(state, event, nowNanos, out);
    return new Step(
        event instanceof MachineEvent.MovePlanned ? next : underHolds(state, next, nowNanos), out);
  }

  /** A hold counts at once, also for a timer that already runs. */
  private InstanceState underHolds(InstanceState before, InstanceState after, long now) {
    boolean barBegins = after.barred() && !before.barred();
    if (!barBegins
        && before.holds().equals(after.holds())
        && before.standsBack() == after.standsBack()) {
      return after;
    }
    InstanceState next =
        after.phase() instanceof Phase.Backup backup ? inBackup.rejudge(after, backup, now) : after;
    return barBegins && next.phase() instanceof Phase.Backup backup
        ? inBackup.onBarred(before, next, backup, now)
        : next;
  }

  /** When the bar ends, the timer goes by the instance's priority again. */
  private InstanceState holding(InstanceState state, InstanceHolds holds, long now) {
    InstanceState next = state.with(holds);
    return state.barred() && !next.barred() ? shift(next, 1, settings, now) : next;
  }

  /** Adds to {@code out} what is to be done. */
  private InstanceState on(InstanceState state, MachineEvent event, long now, List<Action> out) {
    return switch (event) {
      case MachineEvent.TimerExpired _ -> tick(state, now, out);
      case MachineEvent.AdvertSeen advert ->
          switch (state.phase()) {
            case Phase.Init _, Phase.Fault _ -> state;
            case Phase.Backup backup -> inBackup.hears(state, backup, advert, now, out);
            case Phase.Master master -> {
              StandBack order = state.standBack();
              yield order == null
                  ? inMaster.hears(state, master, advert, now, out)
                  : offering.hears(state, master, order, advert, now);
            }
          };
      case MachineEvent.FaultRaised(FaultReason reason) -> faultRaised(state, reason, now, out);
      case MachineEvent.FaultCleared(FaultReason reason) -> faultCleared(state, reason, now, out);
      case MachineEvent.TermSet term ->
          reprioritised(
              state, state.priority().with(term.source(), term.name(), term.value()), now, out);
      case MachineEvent.ConnectionsAwaited(long mostNanos) ->
          state.with(state.holds().awaitingConnections(mostNanos));
      case MachineEvent.ConnectionsShared(boolean shared) ->
          state.with(state.holds().sharingConnections(shared));
      case MachineEvent.Unforwarded unforwarded ->
          holding(state, state.holds().withUnforwarded(unforwarded.what()), now);
      case MachineEvent.Unfit unfit -> state.with(state.holds().withUnfit(unfit.why()));
      case MachineEvent.StopAhead _ -> state.with(state.holds().forStop());
      case MachineEvent.GroupBarred(boolean barred) ->
          holding(state, state.holds().withGroupBarred(barred), now);
      case MachineEvent.MovePlanned planned -> state.with(state.holds().during(planned.move()));
      case MachineEvent.GiveWay _ ->
          state.phase() instanceof Phase.Master master
              ? offering.giveWay(state, master, now, out)
              : state;
      case MachineEvent.LocalAddressIs(InetAddress address) -> state.at(address);
      case MachineEvent.Promoted _ ->
          state.phase() instanceof Phase.Backup backup
              ? transitions.becomeMaster(
                  state, now, Causes.withGroup(state, backup, transitions, now), out)
              : state;
      case MachineEvent.Demoted(String cause, boolean announced) -> {
        if (!(state.phase() instanceof Phase.Master)) {
          yield state;
        }
        if (announced) {
          out.add(new Action.SendAdvert(0));
        }
        yield transitions.leaveMaster(state, transitions.backup(state, now), cause, now, out);
      }
      case MachineEvent.ToldToLeave _ ->
          state.phase() instanceof Phase.Master master
              ? offering.begin(state, master, true, now, out)
              : state.standingBack(StandBack.ORDERED);
      case MachineEvent.ToldToReturn(boolean takesOver) ->
          switch (state.phase()) {
            case Phase.Master master when state.standsBack() ->
                offering.withdraw(state, master, "stays MASTER on request (switchover)", now, out);
            case Phase.Master _ -> state;
            case Phase.Backup _ when takesOver && !state.barred() ->
                transitions.becomeMaster(
                    state, now, Causes.ordered(state, true, "took the addresses back"), out);
            case Phase _ -> state.standingBack(null);
          };
      case MachineEvent.LowerPriorityElsewhere _ ->
          state.phase() instanceof Phase.Master master && !state.offering()
              ? state.in(inMaster.announceAgain(master, now, out))
              : state;
      case MachineEvent.ReleasedElsewhere _ ->
          state.phase() instanceof Phase.Backup backup
              ? inBackup.releasedElsewhere(state, backup, now)
              : state;
      case MachineEvent.HeldUp(long lateNanos) ->
          state.phase() instanceof Phase.Backup backup
              ? inBackup.heldUp(state, backup, lateNanos, now, out)
              : state;
      case MachineEvent.AdvertsLost _ ->
          state.phase() instanceof Phase.Backup backup
              ? inBackup.listen(state, backup, VrrpCounter.ADVERTS_LOST, now, out)
              : state;
      case MachineEvent.NeighbourLost lost ->
          state.phase() instanceof Phase.Backup backup
              ? inBackup.lost(state, backup, lost, now)
              : state;
      case MachineEvent.NeighbourAsks _ ->
          state.phase() instanceof Phase.Master master && !state.offering()
              ? inMaster.answer(state, master, now, out)
              : state;
      case MachineEvent.SettingsReplaced(InstanceSettings before) ->
          resettled(state, before, now, out);
      case MachineEvent.Resumed(int priority) ->
          mayResume(state)
              ? transitions.resume(
                  state.with(
                      state
                          .priority()
                          .with(
                              EffectivePriority.Source.PREDECESSOR,
                              EffectivePriority.BEFORE_RESTART,
                              priority)),
                  now,
                  out)
              : state;
      case MachineEvent.Stopped _ -> stopped(state, out);
    };
  }

  private InstanceState tick(InstanceState state, long now, List<Action> out) {
    if (state.phase().deadlineNanos() > now) {
      return state;
    }
    return switch (state.phase()) {
      case Phase.Init _ -> start(state, now, out);
      case Phase.Backup backup ->
          backup.silenceEndsNanos() <= now
              ? inBackup.masterDown(state, backup, now, out)
              : inBackup.watch(state, backup, now);
      case Phase.Master master -> {
        StandBack order = state.standBack();
        yield order == null
            ? inMaster.tick(state, master, now, out)
            : offering.tick(state, master, order, now, out);
      }
      case Phase.Fault _ -> state;
    };
  }

  // --- start and stop ---------------------------------------------------------------------------

  /** Faults that are only awaited results do not matter: the predecessor was MASTER with them. */
  static boolean mayResume(InstanceState state) {
    return state.phase() instanceof Phase.Init
        && state.faults().stream().allMatch(FaultReason::pending);
  }

  private InstanceState start(InstanceState state, long now, List<Action> out) {
    if (!state.faults().stream().allMatch(FaultReason::pending)) {
      String cause = words(state);
      out.add(new Action.StateChanged(VrrpState.INIT, VrrpState.FAULT, cause));
      return Transitions.decided(state.in(new Phase.Fault()), now, cause, null, 0);
    }
    boolean awaitsPlane = state.awaitsPlane();
    if (state.faults().size() > (awaitsPlane ? 1 : 0)) {
      return state.in(new Phase.Init(VrrpTimers.NONE));
    }
    boolean owner = state.priority().value() == EffectivePriority.OWNER;
    if (owner
        && settings.startAsMaster()
        && !state.standsBack()
        && !settings.inSyncGroup()
        && !awaitsPlane
        && !state.awaitsConnections()) {
      return transitions.becomeMaster(state, now, "we own the addresses", out);
    }
    out.add(new Action.StateChanged(VrrpState.INIT, VrrpState.BACKUP, "started"));
    Phase.Backup backup = transitions.backup(state, now);
    if (state.standsBack() || state.barred()) {
      return Transitions.decided(state.in(backup), now, "started", null, 0);
    }
    if (awaitsPlane && owner && settings.startAsMaster() && !state.awaitsConnections()) {
      backup = backup.with(backup.takeover().awaitingPlane(true));
    } else if (settings.inSyncGroup() && settings.startAsMaster()) {
      if (owner) {
        out.add(new Action.AskGroup());
      }
      // keepalived: the configured master of a group need not wait for a master that is not there.
      long interval = settings.advertIntervalNanos();
      backup =
          backup
              .downAt(now + interval + interval / 256)
              .with(backup.takeover().awaitingGroup(owner));
    }
    return Transitions.decided(state.in(backup), now, "started", null, 0);
  }

  private InstanceState stopped(InstanceState state, List<Action> out) {
    if (state.phase() instanceof Phase.Master) {
      out.add(new Action.SendAdvert(0));
      out.add(new Action.DropAnnouncements());
      out.add(new Action.RemoveAddresses());
    }
    out.add(new Action.Ended(state.kind()));
    return state.in(new Phase.Init(VrrpTimers.NONE));
  }

  // --- faults -----------------------------------------------------------------------------------

  private InstanceState faultRaised(
      InstanceState state, FaultReason reason, long now, List<Action> out) {
    if (state.faults().contains(reason)) {
      return state;
    }
    InstanceState next = state.with(reason);
    return switch (state.phase()) {
      case Phase.Fault _ -> next;
      case Phase.Init(long startAt) -> startAt == VrrpTimers.NONE ? start(next, now, out) : next;
      case Phase.Backup _ -> {
        // A script added to a running instance does not take it down before its first result.
        if (reason.pending()) {
          yield reason.kind() == FaultReason.Kind.PLANE_PENDING ? next : state;
        }
        out.add(new Action.StateChanged(VrrpState.BACKUP, VrrpState.FAULT, reason.words()));
        yield Transitions.decided(next.in(new Phase.Fault()), now, reason.words(), null, 0);
      }
      case Phase.Master _ ->
          reason.pending()
              ? state
              : transitions.leaveMaster(next, new Phase.Fault(), reason.words(), now, out);
    };
  }

  private InstanceState faultCleared(
      InstanceState state, FaultReason reason, long now, List<Action> out) {
    if (!state.faults().contains(reason)) {
      return state;
    }
    InstanceState next = state.without(reason);
    return switch (state.phase()) {
      case Phase.Init(long startAt) -> startAt == VrrpTimers.NONE ? start(next, now, out) : next;
      case Phase.Fault _ ->
          next.faults().size() == (next.awaitsPlane() ? 1 : 0)
              ? recovered(next, reason, now, out)
              : next;
      case Phase.Backup backup ->
          reason.kind() == FaultReason.Kind.PLANE_PENDING
              ? inBackup.planeDecided(next, backup, now)
              : next;
      case Phase.Master _ -> next;
    };
  }

  private InstanceState recovered(
      InstanceState next, FaultReason reason, long now, List<Action> out) {
    if (settings.unicast()) {
      out.add(new Action.AnnounceSource());
    }
    String cause = "no longer: " + reason.words();
    out.add(new Action.StateChanged(VrrpState.FAULT, VrrpState.BACKUP, cause));
    Phase.Backup backup = transitions.backup(next, now);
    if (next.priority().value() == EffectivePriority.OWNER) {
      long interval = settings.advertIntervalNanos();
      backup =
          backup.downAt(
              now
                  + interval
                  + VrrpTimers.skewNanos(settings.version(), EffectivePriority.OWNER, interval));
    }
    if (settings.preemptDelayNanos() > 0) {
      backup =
          backup.with(
              new Phase.Delays(
                  now + settings.preemptDelayNanos(), VrrpTimers.NONE, VrrpTimers.NONE));
    }
    return Transitions.decided(next.in(backup), now, cause, null, 0);
  }

  // --- priority and settings --------------------------------------------------------------------

  private InstanceState reprioritised(
      InstanceState state, EffectivePriority priority, long now, List<Action> out) {
    int before = state.priority().value();
    int after = priority.value();
    int decidedBefore = state.timerPriority();
    InstanceState next = state.with(priority);
    if (before == after) {
      return next;
    }
    out.add(new Action.PriorityChanged(before, after));
    if (next.offering()) {
      return next;
    }
    if (next.phase() instanceof Phase.Master master && !master.listening()) {
      // A router that is better now, or no longer, need not wait for the next advert to learn it.
      long last = master.advertAtNanos() - settings.advertIntervalNanos();
      long soon = Math.max(now, last + NEWS_APART_NANOS);
      return next.in(master.advertAt(Math.min(master.advertAtNanos(), soon)));
    }
    return shift(next, decidedBefore, settings, now);
  }

  /** Moves the running Master_Down_Timer by the difference of the two down intervals. */
  private InstanceState shift(
      InstanceState next, int priorityBefore, InstanceSettings settingsBefore, long now) {
    if (!(next.phase() instanceof Phase.Backup backup)) {
      return next;
    }
    long interval =
        settings.version() == 2 ? settings.advertIntervalNanos() : backup.masterIntervalNanos();
    Phase.MasterHeard heard = backup.heard();
    if (heard != null
        && backup.takeover().relieves()
        && next.effectivePriority() <= heard.priority()) {
      // We have fallen, too.
      long down = transitions.downNanos(next.timerPriority(), interval);
      return next.in(
          backup
              .with(backup.takeover().relieving(false))
              .downAt(Math.max(now, heard.atNanos() + down)));
    }
    long old =
        VrrpTimers.masterDownNanos(
            settingsBefore.version(),
            priorityBefore,
            backup.masterIntervalNanos(),
            settingsBefore.downTimerAdverts());
    long shift = transitions.downNanos(next.timerPriority(), interval) - old;
    return next.in(
        backup.downAt(Math.max(now, backup.downAtNanos() + shift)).masterInterval(interval));
  }

  private InstanceState resettled(
      InstanceState state, InstanceSettings before, long now, List<Action> out) {
    int old = state.priority().value();
    int decidedBefore = state.timerPriority();
    InstanceState next = state.with(state.priority().withBase(settings.priority()));
    int priority = next.priority().value();
    if (old != priority) {
      out.add(new Action.PriorityChanged(old, priority));
    }
    if (!(next.phase() instanceof Phase.Master master)) {
      return shift(next, decidedBefore, before, now);
    }
    if (next.offering()) {
      return next;
    }
    long refresh = settings.garp().refresh().toNanos();
    Phase.Announcements due = master.announcements();
    return next.in(
        master
            // The peers learn at once, and no advert is missed.
            .advertAt(now)
            .with(
                due.refreshAt(
                    refresh == 0 ? VrrpTimers.NONE : Math.min(due.refreshAtNanos(), now + refresh)))
            .rogue(null));
  }

  private static String words(InstanceState state) {
    StringBuilder text = new StringBuilder();
    for (FaultReason reason : state.faults()) {
      text.append(text.isEmpty() ? "" : "; ").append(reason.words());
    }
    return text.toString();
  }
}

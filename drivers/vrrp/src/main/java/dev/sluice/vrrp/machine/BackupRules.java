package dev.sluice.vrrp.machine;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.Phase.BfdLoss;
import dev.sluice.vrrp.machine.Phase.Delays;
import dev.sluice.vrrp.machine.Phase.Judgement;
import dev.sluice.vrrp.machine.Phase.MasterHeard;
import dev.sluice.vrrp.machine.Phase.Punctuality;
import dev.sluice.vrrp.machine.Phase.Takeover;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;

/**
 * The behaviour of an instance in BACKUP (RFC 9568 6.4.2).
 *
 * <pre>
 * advert 0 of the master we follow, or none known .. timer = skew; fast_release: timer = now
 * advert 0 of another router ....................... ignored and counted; strict: timer = skew
 * advert not lower, nopreempt, preempt delay runs .. interval learned, timer restarted
 * advert lower, an operator's order to stand back .. the same
 * advert lower, we would fail its clients .......... the same
 * advert lower, we are barred ...................... the same; all timers go by priority 1
 * a hold begins while the timer runs ............... as if it had been there at the last advert
 * the same, lower than the living master's ......... the first one does not shorten the timer
 * advert lower ..................................... timer keeps running, so we take over
 * the same, fast_release on, it was not lower before  timer = skew of at most 50 ms
 * first advert long after we were MASTER ........... the same, and advert 0: "we were master, too"
 * timer ............................................ MASTER, or the sync group is asked
 * timer, the plane is being loaded ................. the same as soon as that is done
 * timer, the daemon is about to stop ............... timer restarted
 * another member's master leaves ................... timer = skew at the latest
 * BFD no longer hears the master ................... timer = 10 ms and skew; in a pair 10 ms
 * the same, and the master speaks .................. timer as it was
 * half an interval overdue, then each half ......... are we on time ourselves?
 * we were held up, or packets were lost ............ timer = an interval and skew at the earliest
 * </pre>
 *
 * <p>A machine that stands still for 40 ms and goes on just before the timer ends would be on time
 * for the timer, and yet has heard nothing, nor may the master on the same host have spoken. So a
 * backup looks at its own punctuality all through a silence, not only at its end. Being late by a
 * quarter of an interval counts; but only {@value #MOST_DOUBTS} times in a silence unless it is a
 * whole one, for a backup that is always late must still take over.
 */
final class BackupRules {
  private static final int MOST_DOUBTS = 3;

  /**
   * The time in which a master that BFD no longer hears has to show by an advert that it is alive.
   */
  private static final long ANSWER_NANOS = 10_000_000L;

  /**
   * The interval that sets the skew after BFD lost the master, and before a living master is
   * relieved: as if adverts came as often as BFD's packets.
   */
  private static final long SHORT_INTERVAL_NANOS = 50_000_000L;

  private final InstanceSettings settings;
  private final Transitions transitions;

  BackupRules(InstanceSettings settings, Transitions transitions) {
    this.settings = settings;
    this.transitions = transitions;
  }

  InstanceState hears(
      InstanceState state,
      Phase.Backup before,
      MachineEvent.AdvertSeen advert,
      long now,
      List<Action> out) {
    InetAddress source = advert.source();
    int theirs = advert.priority();
    if (source.equals(state.local())) {
      return state;
    }
    if (theirs == 0) {
      return release(state, before, source, now, out);
    }
    if (state.leftUnheardBefore(now - 2 * before.masterIntervalNanos())) {
      // Our sync group left while this network was split. Clients may still send here: the master
      // announces its addresses again when it hears that we were one, too.
      out.add(new Action.SendAdvert(0));
    }
    boolean same = source.equals(before.master());
    boolean news = !same || theirs != before.masterPriority();
    if (news) {
      out.add(new Action.MasterSeen(source, theirs));
    }
    Phase.Backup backup =
        before.steppedDown(before.steppedDown() && same && theirs == EffectivePriority.OWNER);
    BfdLoss loss = before.bfdLoss();
    boolean answered = loss != null && source.equals(loss.master());
    if (loss != null && answered) {
      backup = backup.lostByBfd(null).downAt(loss.downAtBeforeNanos());
    }
    int ours = ours(state, backup);
    Delays delays = awaitingConnections(state, backup.delays(), theirs < ours, now);
    Judgement judgement = judge(state, delays, theirs, ours, now);
    backup = backup.hearing(new MasterHeard(source, theirs, now, judgement)).with(delays);
    if (judgement == Judgement.LOWER) {
      // The timer runs on: that is how we preempt.
      if (settings.fastRelief() && same && theirs < before.masterPriority() && obeyed(before)) {
        backup =
            backup
                .with(backup.takeover().relieving(true))
                .downAt(Math.min(backup.downAtNanos(), now + shortSkewNanos(state, backup)));
      }
    } else {
      // The last word of one that yields to the master that we followed, which may speak less
      // often.
      boolean passing = !same && theirs < before.masterPriority() && now < before.downAtNanos();
      backup =
          follow(
              backup,
              transitions.learned(advert),
              theirs < ours,
              timerPriority(state, backup),
              passing,
              now);
    }
    InstanceState next = state.in(backup);
    if (answered) {
      next =
          decided(
              next,
              now,
              "still sends adverts although its BFD session is down, so it stays master",
              backup);
    }
    // Our own priority may have moved meanwhile, or a delay ended: then it is news, too.
    return news || answered || judgement != before.judgement()
        ? decided(next, now, words(state, judgement), backup)
        : next;
  }

  private static String words(InstanceState state, Judgement judgement) {
    return switch (judgement) {
      case BARRED -> judgement.words + state.holds().barWords();
      case UNFIT -> judgement.words + state.holds().unfit();
      default -> judgement.words;
    };
  }

  /**
   * A hold has begun: the last advert is judged again, so that a timer that it left running, or
   * that has run out meanwhile, does not preempt before the next one.
   */
  InstanceState rejudge(InstanceState state, Phase.Backup before, long now) {
    MasterHeard heard = before.heard();
    int ours = ours(state, before);
    if (heard == null
        || before.released()
        || before.bfdLoss() != null
        || heard.priority() >= ours) {
      return state;
    }
    long interval = before.masterIntervalNanos();
    int priority = timerPriority(state, before);
    if (heard.atNanos() + transitions.downNanos(priority, interval) <= now) {
      return state; // it has fallen silent
    }
    Delays delays = awaitingConnections(state, before.delays(), true, now);
    Judgement judgement = judge(state, delays, heard.priority(), ours, now);
    if (judgement == Judgement.LOWER) {
      return state;
    }
    Phase.Backup backup =
        before
            .hearing(new MasterHeard(heard.address(), heard.priority(), heard.atNanos(), judgement))
            .with(delays);
    if (before.judgement() == Judgement.LOWER) {
      backup =
          backup
              .with(Takeover.NONE)
              .downAt(heard.atNanos() + transitions.downNanos(priority, interval));
    }
    return decided(state.in(backup), now, words(state, judgement), backup);
  }

  /**
   * The bar has begun: the timer ends when that of priority 1 would.
   *
   * @param unbarred the state before
   */
  InstanceState onBarred(
      InstanceState unbarred, InstanceState state, Phase.Backup backup, long now) {
    MasterHeard heard = backup.heard();
    if (backup.bfdLoss() != null) {
      long before = settings.fastRelease() ? 0 : shortSkewNanos(unbarred, backup);
      return state.in(backup.downAt(backup.downAtNanos() + shortSkewNanos(state, backup) - before));
    }
    // Until somebody is heard, the last decision is the one that made it BACKUP.
    long silentSince = heard == null ? state.decisions().getLast().atNanos() : heard.atNanos();
    long downAt =
        silentSince
            + (backup.released()
                ? skewNanos(state, backup)
                : transitions.downNanos(1, backup.masterIntervalNanos()));
    return downAt <= now ? state : state.in(backup.with(Takeover.NONE).downAt(downAt));
  }

  /** Whether the master had at least our priority when it was heard last. */
  private static boolean obeyed(Phase.Backup backup) {
    return backup.judgement() == Judgement.HIGHER || backup.judgement() == Judgement.EQUAL;
  }

  /** The master stays: the timer begins again, and nothing is left of a takeover. */
  private Phase.Backup follow(
      Phase.Backup backup, long interval, boolean lower, int ours, boolean passing, long now) {
    Delays delays = backup.delays();
    if (!lower) {
      delays = Delays.NONE;
    } else if (delays.preemptAtNanos() == VrrpTimers.NONE && settings.preemptDelayNanos() > 0) {
      delays =
          new Delays(
              now + settings.preemptDelayNanos(),
              delays.connectionsAtNanos(),
              delays.caughtUpAtNanos());
    }
    long downAt = now + transitions.downNanos(ours, interval);
    Phase.Backup next = backup;
    if (!passing || downAt > backup.downAtNanos()) {
      next = next.masterInterval(interval).downAt(downAt);
    }
    long listenUntil = backup.punctuality().listenUntilNanos();
    return next.with(delays)
        .with(new Punctuality(listenUntil, now + interval + interval / 2, 0))
        .with(Takeover.NONE)
        .lostByBfd(null);
  }

  /** Counted from the first lower advert, and from when there is a plane to take them. */
  private Delays awaitingConnections(InstanceState state, Delays delays, boolean lower, long now) {
    return lower
            && settings.preempt()
            && state.awaitsConnections()
            && (delays.connectionsAtNanos() == VrrpTimers.NONE
                || state.awaitsPlane()
                || state.barred()
                || state.holds().unfit() != null)
        ? new Delays(
            delays.preemptAtNanos(), now + state.connectionsWaitNanos(), delays.caughtUpAtNanos())
        : delays;
  }

  private Judgement judge(InstanceState state, Delays delays, int theirs, int ours, long now) {
    if (theirs >= ours) {
      return theirs == ours ? Judgement.EQUAL : Judgement.HIGHER;
    }
    if (state.standsBack()) {
      return Judgement.ORDERED;
    }
    if (state.barred()) {
      return Judgement.BARRED;
    }
    if (!settings.preempt()) {
      return Judgement.NOPREEMPT;
    }
    if (settings.preemptDelayNanos() > 0
        && (delays.preemptAtNanos() == VrrpTimers.NONE || now < delays.preemptAtNanos())) {
      return Judgement.DELAYED;
    }
    if (delays.isCatchingUp(now)
        || (state.awaitsConnections() && now < delays.connectionsAtNanos())) {
      return Judgement.UNPREPARED;
    }
    return state.holds().unfit() != null ? Judgement.UNFIT : Judgement.LOWER;
  }

  private InstanceState decided(InstanceState state, long now, String what, Phase.Backup backup) {
    InetAddress master = Objects.requireNonNull(backup.master());
    return state.because(
        new Decision(
            now,
            VrrpState.BACKUP,
            Addresses.text(master) + " " + what,
            state.effectivePriority(),
            state.priority().describe(),
            master,
            backup.masterPriority()));
  }

  private static int ours(InstanceState state, Phase.Backup backup) {
    return backup.steppedDown() ? 254 : state.priority().value();
  }

  private static int timerPriority(InstanceState state, Phase.Backup backup) {
    return state.barred() ? 1 : ours(state, backup);
  }

  /** A barred instance takes no shortcut: a backup that can forward has to come first. */
  private boolean fastRelease(InstanceState state) {
    return settings.fastRelease() && !state.barred();
  }

  private InstanceState release(
      InstanceState state, Phase.Backup before, InetAddress source, long now, List<Action> out) {
    InetAddress master = before.master();
    boolean followed = master == null || source.equals(master);
    if (!followed && !settings.strict()) {
      out.add(new Action.Count(VrrpCounter.PRIORITY_ZERO_IGNORED, 1));
      return state;
    }
    Phase.Backup backup =
        before
            .hearing(new MasterHeard(source, 0, now, null))
            .with(before.takeover().relieving(false))
            .with(before.punctuality().lookAt(VrrpTimers.NONE))
            .lostByBfd(null)
            .steppedDown(false);
    // Where nobody was followed yet, a bystander may be meant: no shortcut.
    long downAt = master == null ? now + skewNanos(state, backup) : releaseAt(state, backup, now);
    // keepalived says it twice; the second time must not wind the timer up again.
    boolean again = followed && before.released();
    backup = backup.downAt(again ? Math.min(before.downAtNanos(), downAt) : downAt);
    if (settings.inSyncGroup()) {
      out.add(new Action.MasterReleased(source));
    }
    return decided(state.in(backup), now, "left (priority 0)", backup);
  }

  /**
   * BFD no longer hears a neighbour: if that is our master, it gets a moment to answer, unless it
   * has done so already. The skew after that keeps several backups from becoming MASTER together.
   *
   * @param now when BFD noticed
   */
  InstanceState lost(
      InstanceState state, Phase.Backup backup, MachineEvent.NeighbourLost event, long now) {
    MasterHeard heard = backup.heard();
    if (heard == null
        || !event.neighbour().equals(heard.address())
        || heard.priority() == 0
        || heard.atNanos() > now) {
      return state;
    }
    long skew = fastRelease(state) ? 0 : shortSkewNanos(state, backup);
    long at = now + ANSWER_NANOS + skew;
    if (backup.bfdLoss() != null || at >= backup.downAtNanos()) {
      return state;
    }
    BfdLoss loss = new BfdLoss(event.neighbour(), now - event.silenceNanos(), backup.downAtNanos());
    return state.in(backup.lostByBfd(loss).downAt(at));
  }

  /** Another member of our group heard its master leave: ours leaves with it. */
  InstanceState releasedElsewhere(InstanceState state, Phase.Backup backup, long now) {
    long at =
        backup.master() == null ? now + skewNanos(state, backup) : releaseAt(state, backup, now);
    return state.in(backup.downAt(Math.min(backup.downAtNanos(), at)));
  }

  /**
   * We were held up for {@code lateNanos}, and adverts may be lost. A delay of less than an
   * interval is believed {@value #MOST_DOUBTS} times in a silence.
   */
  InstanceState heldUp(
      InstanceState state, Phase.Backup backup, long lateNanos, long now, List<Action> out) {
    Punctuality before = backup.punctuality();
    int doubts = before.doubts() + (lateNanos <= backup.masterIntervalNanos() ? 1 : 0);
    return listen(
        state,
        backup.with(new Punctuality(before.listenUntilNanos(), before.lookAtNanos(), doubts)),
        VrrpCounter.OVERSLEPT,
        now,
        out);
  }

  /**
   * Adverts may be lost, so silence until now proves nothing. A living master speaks within an
   * interval; the skew leaves the better backup its turn.
   */
  InstanceState listen(
      InstanceState state, Phase.Backup backup, VrrpCounter because, long now, List<Action> out) {
    long interval = backup.masterIntervalNanos();
    out.add(new Action.Count(because, 1));
    return state.in(
        backup
            .with(
                new Punctuality(
                    now + interval + skewNanos(state, backup),
                    now + interval / 2,
                    backup.punctuality().doubts()))
            .with(backup.takeover().awaitingGroup(false)));
  }

  /** Whether being so late means that silence until now proves nothing. */
  static boolean provesNothing(Phase.Backup backup, long lateNanos) {
    long interval = backup.masterIntervalNanos();
    return lateNanos > interval
        || (lateNanos > interval / 4 && backup.punctuality().doubts() < MOST_DOUBTS);
  }

  /** An advert is overdue, and we are on time: look again in half an interval. */
  InstanceState watch(InstanceState state, Phase.Backup backup, long now) {
    long next = now + backup.masterIntervalNanos() / 2;
    return state.in(
        backup.with(
            backup
                .punctuality()
                .lookAt(next < backup.silenceEndsNanos() ? next : VrrpTimers.NONE)));
  }

  private long releaseAt(InstanceState state, Phase.Backup backup, long now) {
    return fastRelease(state) ? now : now + skewNanos(state, backup);
  }

  private long skewNanos(InstanceState state, Phase.Backup backup) {
    return VrrpTimers.skewNanos(
        settings.version(), timerPriority(state, backup), backup.masterIntervalNanos());
  }

  /** Keeps several backups from becoming MASTER together, where the RFC's skew is long. */
  private static long shortSkewNanos(InstanceState state, Phase.Backup backup) {
    return VrrpTimers.skewNanos(3, timerPriority(state, backup), SHORT_INTERVAL_NANOS);
  }

  InstanceState masterDown(InstanceState state, Phase.Backup backup, long now, List<Action> out) {
    if (state.holds().stopping()) {
      return state.in(waitAgain(state, backup, now));
    }
    if (state.awaitsPlane()) {
      return state.in(waitAgain(state, backup, now).with(backup.takeover().awaitingPlane(true)));
    }
    if (!settings.inSyncGroup()) {
      String although = state.barred() ? "; takes over although " + state.holds().barWords() : "";
      return transitions.becomeMaster(
          state, now, Causes.takeover(state, backup, transitions, now) + although, out);
    }
    out.add(new Action.AskGroup());
    return state.in(waitAgain(state, backup, now).with(backup.takeover().awaitingGroup(true)));
  }

  private Phase.Backup waitAgain(InstanceState state, Phase.Backup backup, long now) {
    return backup
        .downAt(
            now + transitions.downNanos(timerPriority(state, backup), backup.masterIntervalNanos()))
        .with(backup.punctuality().lookAt(VrrpTimers.NONE));
  }

  /**
   * The plane is there, or will not come: what waited for it is due, unless our priority has fallen
   * behind a master that we were about to replace.
   */
  InstanceState planeDecided(InstanceState state, Phase.Backup backup, long now) {
    if (!backup.takeover().awaitsPlane()) {
      return state;
    }
    Phase.Backup next = backup.with(backup.takeover().awaitingPlane(false));
    return state.in(
        backup.master() != null && backup.masterPriority() >= ours(state, backup)
            ? waitAgain(state, next, now)
            : next.downAt(now));
  }
}

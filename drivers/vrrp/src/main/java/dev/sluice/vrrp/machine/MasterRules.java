package dev.sluice.vrrp.machine;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.codec.AddressOrder;
import dev.sluice.vrrp.machine.Phase.Announcements;
import dev.sluice.vrrp.machine.Phase.Bids;
import dev.sluice.vrrp.machine.Phase.Rival;
import dev.sluice.vrrp.machine.Phase.RogueOwner;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;

/**
 * The behaviour of an instance as MASTER (RFC 9568 6.4.3, keepalived's answers, and our own repair
 * of conflicts).
 *
 * <pre>
 * Adver_Timer .............................. advert
 * Adver_Timer, we overslept ................ nothing for one interval: we listen first
 * Adver_Timer, timer_expired_backup applies  BACKUP
 * advert 0 ................................. advert at once
 * BFD of another no longer hears us ........ advert at once
 * advert loses ............................. advert at once, addresses announced again now, after
 *                                            lower_prio_delay, and 1 s and 10 s after the last one
 * advert loses, nopreempt, we overslept .... BACKUP: it took over rightly
 * advert loses, connection sync, we overslept  BACKUP: we preempt when we have its connections
 * advert loses an interval after the first, nopreempt_strict, we are new ... BACKUP: it was there
 *                                            before
 * advert loses, we are barred and not new .. we offer the addresses, see {@link OfferRules}
 * advert wins .............................. one last advert, BACKUP
 * advert wins, nopreempt_strict, we are sitting ... advert at once for one Master_Down_Interval;
 *                                            then BACKUP
 * another owner (255) with the lower address  patience, then BACKUP as 254
 * </pre>
 */
final class MasterRules {
  private static final long SECOND = 1_000_000_000L;

  /** The times at which the addresses are announced again after a conflict. */
  private static final long FIRST_REPAIR = SECOND;

  private static final long SECOND_REPAIR = 10 * SECOND;

  /**
   * How long a master that has stalled leaves the addresses with its successor at least. Its sync
   * link may look healthy although it is stuck, and a stuck link takes 3 s to time out.
   */
  private static final long CATCH_UP_NANOS = 4 * SECOND;

  private final InstanceSettings settings;
  private final Transitions transitions;
  private final OfferRules offers;

  MasterRules(InstanceSettings settings, Transitions transitions, OfferRules offers) {
    this.settings = settings;
    this.transitions = transitions;
    this.offers = offers;
  }

  // --- timers -----------------------------------------------------------------------------------

  InstanceState tick(InstanceState state, Phase.Master before, long now, List<Action> out) {
    Phase.Master master = before;
    if (before.advertAtNanos() <= now) {
      if (!before.listening() && expired(before, now)) {
        return transitions.leaveMaster(
            state,
            transitions.backup(state, now),
            "our timer was "
                + words(now - before.advertAtNanos())
                + " late, another router may be master (timer_expired_backup)",
            now,
            out);
      }
      master =
          overslept(state, before, now)
              ? listenFirst(before, now, out)
              : speak(state, before, now, out);
    }
    if (master.listening()) {
      // Announcements that fell due meanwhile wait, too: they would draw a successor's clients
      // here.
      return state.in(master);
    }
    master = master.with(announce(master.announcements(), now, out));
    Rival rival = master.rival();
    if (rival != null && rival.repairAtNanos() <= now) {
      out.add(new Action.AnnounceAddresses(Math.max(1, settings.garp().lowerPrioRepeat())));
      long next = rival.secondRepair() ? VrrpTimers.NONE : rival.lastNanos() + SECOND_REPAIR;
      master = master.with(rival.repairAt(next, true));
    }
    return state.in(master);
  }

  private Announcements announce(Announcements due, long now, List<Action> out) {
    long second = due.secondAtNanos();
    long lower = due.lowerAtNanos();
    long refresh = due.refreshAtNanos();
    if (second <= now) {
      out.add(new Action.AnnounceAddresses(settings.garp().repeat()));
      second = VrrpTimers.NONE;
    }
    if (lower <= now) {
      out.add(new Action.AnnounceAddresses(settings.garp().lowerPrioRepeat()));
      lower = VrrpTimers.NONE;
    }
    if (refresh <= now) {
      out.add(new Action.AnnounceAddresses(settings.garp().refreshRepeat()));
      refresh = now + settings.garp().refresh().toNanos();
    }
    return new Announcements(second, lower, refresh);
  }

  private Phase.Master speak(InstanceState state, Phase.Master master, long now, List<Action> out) {
    out.add(new Action.SendAdvert(state.priority().value()));
    // Late by less than an interval: the rhythm is kept. Later: a new one begins.
    long interval = settings.advertIntervalNanos();
    boolean inTime = now - master.advertAtNanos() < interval && !master.listening();
    return master.spoke((inTime ? master.advertAtNanos() : now) + interval);
  }

  /** Sends an advert out of turn, which restarts Adver_Timer. */
  private Phase.Master speakNow(int priority, Phase.Master master, long now, List<Action> out) {
    out.add(new Action.SendAdvert(priority));
    return master.spoke(now + settings.advertIntervalNanos());
  }

  /** keepalived's timer_expired_backup. */
  private boolean expired(Phase.Master master, long now) {
    int highest = settings.timerExpiredBackup();
    return highest > 0 && !settings.preempt() && silent(master, now) > down(highest);
  }

  /** Whether nobody has heard us for so long that another may have taken over. */
  private boolean overslept(InstanceState state, Phase.Master master, long now) {
    return !master.listening() && silent(master, now) > down(state.priority().value());
  }

  /**
   * One interval of listening tells whether another has taken over; the addresses stay meanwhile,
   * for nobody may have.
   */
  private Phase.Master listenFirst(Phase.Master master, long now, List<Action> out) {
    out.add(new Action.Count(VrrpCounter.OVERSLEPT, 1));
    if (!master.oversleptReported()) {
      out.add(
          new Action.Warned(
              "this advert was due "
                  + words(now - master.advertAtNanos())
                  + " ago, longer than Master_Down_Interval: listening for another master first"));
    }
    return master.listeningUntil(now + settings.advertIntervalNanos());
  }

  /** The time since our last advert. */
  private long silent(Phase.Master master, long now) {
    return now - master.advertAtNanos() + settings.advertIntervalNanos();
  }

  private long down(int priority) {
    return transitions.downNanos(priority, settings.advertIntervalNanos());
  }

  private static String words(long nanos) {
    Duration late = Duration.ofNanos(nanos);
    return "%d.%03d s".formatted(late.toSeconds(), late.toMillisPart());
  }

  // --- adverts ----------------------------------------------------------------------------------

  /** Shows that we are alive; after a standstill we listen first, as ever. */
  InstanceState answer(InstanceState state, Phase.Master master, long now, List<Action> out) {
    if (master.listening()) {
      return state;
    }
    return state.in(
        overslept(state, master, now)
            ? listenFirst(master, now, out)
            : speakNow(state.priority().value(), master, now, out));
  }

  InstanceState hears(
      InstanceState state,
      Phase.Master before,
      MachineEvent.AdvertSeen advert,
      long now,
      List<Action> out) {
    if (advert.source().equals(state.local())) {
      out.add(new Action.Warned("received our own advert: the network loops it back"));
      return state;
    }
    Phase.Master master =
        before.advertAtNanos() <= now && overslept(state, before, now)
            ? listenFirst(before, now, out)
            : before;
    int ours = state.priority().value();
    if (advert.priority() == 0) {
      // The router that leaves was also master, and the network may still send our addresses'
      // frames there.
      return state.in(announceAgain(speakNow(ours, master, now, out), now, out));
    }
    if (wins(state, advert, ours)) {
      return hearsWinner(state, master, advert, ours, now, out);
    }
    if (advert.priority() == EffectivePriority.OWNER) {
      return hearsLowerOwner(state, master, advert, now, out);
    }
    if (master.listening() && !settings.preempt()) {
      return giveWay(
          state,
          advert,
          false,
          Addresses.text(advert.source())
              + " took over while this director was stalled, and stays because of nopreempt",
          now,
          out);
    }
    if (master.listening()
        && state.holds().sharesConnections()
        && ours != EffectivePriority.OWNER) {
      return yieldUntilCaughtUp(state, advert, now, out);
    }
    // Barred backups have the same timer and take over together. The priority has to settle that:
    // if the better one offered while the other yielded, all would begin again.
    if (state.barred() && !justTookOver(master, now)) {
      // Winning would take the addresses from a living master. It may have heard us and yielded
      // already, so they are offered rather than dropped.
      return offers.giveWay(state, master, now, out);
    }
    Rival rival = met(master, advert.source(), now, out).loses();
    // Within the interval it may be another newcomer's last advert: had both yielded, nobody would
    // be master, and both would come back together.
    boolean insists = now - rival.firstNanos() >= settings.advertIntervalNanos();
    if (settings.nopreemptStrict() && insists && !sitting(state, master, now)) {
      return giveWay(
          state,
          advert,
          false,
          Addresses.text(advert.source()) + " was master before us (nopreempt_strict)",
          now,
          out);
    }
    InstanceState next = state.in(answerLower(master, rival, advert, ours, now, out));
    // The last adverts of the master that we replace are no claim; they would hide why we took
    // over.
    Rival known = master.rival();
    boolean first =
        rival.losing() == 1 || (known != null && justTookOver(master, known.lastNanos()));
    return first && !justTookOver(master, now) ? stayed(next, advert, now) : next;
  }

  /**
   * Our connection table is outdated, and the clients use the successor. If we took them back at
   * once, we would forward a reused port to its former server, and give out the successor's ports.
   */
  private InstanceState yieldUntilCaughtUp(
      InstanceState state, MachineEvent.AdvertSeen advert, long now, List<Action> out) {
    String cause =
        Addresses.text(advert.source())
            + " took over while this director was stalled, and stays until its connections are in"
            + " sync";
    InstanceState next = giveWay(state, advert, false, cause, now, out);
    return next.phase() instanceof Phase.Backup backup
        ? next.in(
            backup.with(new Phase.Delays(VrrpTimers.NONE, VrrpTimers.NONE, now + CATCH_UP_NANOS)))
        : next;
  }

  private boolean justTookOver(Phase.Master master, long at) {
    return at - master.sinceNanos() < settings.advertIntervalNanos() / 2;
  }

  /** Records that another router claimed to be master, and why that changes nothing. */
  private static InstanceState stayed(
      InstanceState state, MachineEvent.AdvertSeen advert, long now) {
    return Transitions.decided(
        state,
        now,
        Addresses.text(advert.source())
            + (advert.priority() == state.priority().value()
                ? " claims to be master with our priority and the lower address: it has to yield"
                : " claims to be master with the lower priority: it has to yield"),
        advert.source(),
        advert.priority());
  }

  /** Equal priority is decided by the address, compared as an unsigned number. */
  private static boolean wins(InstanceState state, MachineEvent.AdvertSeen advert, int ours) {
    if (advert.priority() != ours) {
      return advert.priority() > ours;
    }
    InetAddress local = state.local();
    return local != null && AddressOrder.compare(advert.source(), local) > 0;
  }

  /** The conflict with this router, a new one where the last advert is long ago. */
  private Rival met(Phase.Master master, InetAddress source, long now, List<Action> out) {
    Rival rival = master.rival();
    if (rival == null || !rival.address().equals(source) || now - rival.lastNanos() > down(1)) {
      return new Rival(source, now);
    }
    long millis = (now - rival.lastNanos()) / 1_000_000;
    if (millis > 0) {
      out.add(new Action.Count(VrrpCounter.DUAL_MASTER_MILLIS, millis));
    }
    // The fraction that was not counted stays for the next time.
    return rival.heardAt(rival.lastNanos() + millis * 1_000_000);
  }

  private boolean sitting(InstanceState state, Phase.Master master, long now) {
    return now - master.sinceNanos() >= down(state.priority().value());
  }

  private InstanceState hearsWinner(
      InstanceState state,
      Phase.Master master,
      MachineEvent.AdvertSeen advert,
      int ours,
      long now,
      List<Action> out) {
    String who = Addresses.text(advert.source());
    if (advert.priority() == EffectivePriority.OWNER) {
      if (ours == EffectivePriority.OWNER) {
        out.add(
            new Action.Warned(
                who
                    + " claims to own the addresses as we do (priority 255 on both):"
                    + " configuration error; we yield to the higher address"));
      }
    } else if (settings.nopreemptStrict()
        && sitting(state, master, now)
        && !master.listening()
        && !state.barred()) {
      Phase.Master next = master.with(met(master, advert.source(), now, out));
      Bids bids = bid(master.bids(), advert, ours, now, out);
      if (now < bids.holdUntilNanos()) {
        // At most one answer in an interval: the others may answer, too.
        if (now - bids.answeredNanos() >= settings.advertIntervalNanos()) {
          bids = new Bids(bids.lastNanos(), bids.holdUntilNanos(), now);
          // It has announced the addresses as its own.
          next = announceAgain(speakNow(ours, next, now, out), now, out);
        }
        return state.in(repairAgain(next.with(bids), now));
      }
    }
    String cause =
        master.listening()
            ? who + " took over while this director was stalled"
            : Causes.preemptedBy(advert, ours);
    return giveWay(state, advert, false, cause, now, out);
  }

  /** Another advert of one that wants to be MASTER. */
  private Bids bid(
      Bids before, MachineEvent.AdvertSeen advert, int ours, long now, List<Action> out) {
    // The patience is that of all bidders together: two that take turns must not make us stay for
    // ever.
    long patience =
        transitions.downNanos(
            1, Math.max(settings.advertIntervalNanos(), transitions.learned(advert)));
    if (before.lastNanos() != VrrpTimers.NONE && now - before.lastNanos() <= patience) {
      return new Bids(now, before.holdUntilNanos(), before.answeredNanos());
    }
    out.add(
        new Action.Warned(
            Addresses.text(advert.source())
                + " wants to be MASTER with priority "
                + advert.priority()
                + ", ours is "
                + ours
                + "; nopreempt_strict: we stay unless it persists"));
    return new Bids(now, now + down(ours), now - settings.advertIntervalNanos());
  }

  private InstanceState giveWay(
      InstanceState state,
      MachineEvent.AdvertSeen advert,
      boolean steppedDown,
      String cause,
      long now,
      List<Action> out) {
    // The winner hears it, and announces the addresses again. One to whom we yield although it
    // loses would be driven away by it.
    if (settings.higherPrioSendAdvert() && wins(state, advert, state.priority().value())) {
      out.add(new Action.SendAdvert(state.priority().value()));
    }
    long interval = transitions.learned(advert);
    int ours = steppedDown ? 254 : state.timerPriority();
    Phase.Backup backup =
        new Phase.Backup(now + transitions.downNanos(ours, interval), interval)
            .hearing(new Phase.MasterHeard(advert.source(), advert.priority(), now, null))
            .steppedDown(steppedDown);
    if (state.phase() instanceof Phase.Master master
        && (master.listening() || overslept(state, master, now))) {
      // The adverts that wait behind this one count by their age, and the last may be old.
      backup =
          backup.with(new Phase.Punctuality(now + interval + interval / 2, VrrpTimers.NONE, 0));
    }
    return transitions.leaveMaster(state, backup, cause, now, out);
  }

  private Phase.Master answerLower(
      Phase.Master master,
      Rival rival,
      MachineEvent.AdvertSeen advert,
      int ours,
      long now,
      List<Action> out) {
    out.add(new Action.LowerPrioritySeen(advert.source(), advert.priority()));
    Phase.Master next = master.with(rival);
    if (!settings.lowerPrioNoAdvert()) {
      next = speakNow(ours, next, now, out);
    }
    next = announceAgain(next, now, out);
    if (rival.losing() == 1) {
      out.add(new Action.Count(VrrpCounter.CONFLICT_WON, 1));
      out.add(new Action.ConflictWon(advert.source(), advert.priority()));
    }
    return repairAgain(next, now);
  }

  private Phase.Master repairAgain(Phase.Master master, long now) {
    Rival rival = master.rival();
    return rival != null && settings.garp().lowerPrioRepeat() > 0
        ? master.with(rival.repairAt(now + FIRST_REPAIR, false))
        : master;
  }

  Phase.Master announceAgain(Phase.Master master, long now, List<Action> out) {
    int repeat = settings.garp().lowerPrioRepeat();
    long delay = settings.garp().lowerPrioDelay().toNanos();
    if (repeat > 0) {
      out.add(new Action.AnnounceAddresses(repeat));
    }
    Announcements due = master.announcements();
    return delay > 0 && repeat > 0 && due.lowerAtNanos() == VrrpTimers.NONE
        ? master.with(due.lowerAt(now + delay))
        : master;
  }

  /**
   * Both claim to own the addresses and ours is the higher one: the other gets the time of two of
   * our adverts and 1.2 intervals to leave; if it stays, we count as 254 until it goes.
   */
  private InstanceState hearsLowerOwner(
      InstanceState state,
      Phase.Master master,
      MachineEvent.AdvertSeen advert,
      long now,
      List<Action> out) {
    String who = Addresses.text(advert.source());
    RogueOwner rogue = master.rogue();
    Rival rival = met(master, advert.source(), now, out).loses();
    Phase.Master next = master;
    // One that yielded long ago gets its time again.
    if (rogue == null || rival.losing() == 1 || !rogue.address().equals(advert.source())) {
      out.add(
          new Action.Warned(
              who
                  + " claims to own the addresses as we do (priority 255 on both):"
                  + " configuration error"));
      long slower = Math.max(settings.advertIntervalNanos(), advert.intervalNanos());
      next =
          master.rogue(
              new RogueOwner(advert.source(), now + slower + slower / 5, master.advertsSent()));
    } else if (now >= rogue.patienceUntilNanos()
        && master.advertsSent() >= rogue.advertsBefore() + 2) {
      String cause = who + " does not yield; this router uses priority 254 until it is gone";
      out.add(new Action.Warned(cause));
      return giveWay(state, advert, true, cause, now, out);
    }
    return state.in(answerLower(next, rival, advert, EffectivePriority.OWNER, now, out));
  }
}

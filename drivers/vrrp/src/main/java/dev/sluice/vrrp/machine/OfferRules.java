package dev.sluice.vrrp.machine;

import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.machine.Phase.Announcements;
import java.util.List;
import java.util.Objects;

/**
 * The behaviour of a MASTER that an operator has told to leave, or that gives way because it cannot
 * forward ({@link StandBack}). It says so as a daemon that stops does, and goes on serving until
 * its successor has the addresses.
 *
 * <pre>
 * the order ........................ advert 0
 * Adver_Timer ...................... advert 0 once more: the last one may be lost
 * another router speaks ............ BACKUP 10 ms later: it announces the addresses after its advert
 * nobody speaks until the end ...... MASTER as before, advert at once, addresses announced again
 * </pre>
 */
final class OfferRules {
  /** A successor speaks first, and announces the addresses when it has them. */
  private static final long ANNOUNCES_NANOS = 10_000_000L;

  private static final long LEAST_PATIENCE_NANOS = 3_000_000_000L;

  private static final Announcements SILENT =
      new Announcements(VrrpTimers.NONE, VrrpTimers.NONE, VrrpTimers.NONE);

  private final InstanceSettings settings;
  private final Transitions transitions;

  OfferRules(InstanceSettings settings, Transitions transitions) {
    this.settings = settings;
    this.transitions = transitions;
  }

  InstanceState begin(
      InstanceState state, Phase.Master master, boolean ordered, long now, List<Action> out) {
    out.add(new Action.SendAdvert(0));
    out.add(new Action.DropAnnouncements());
    // The slowest backup may need so long, even if it lost our word.
    long patience =
        Math.max(LEAST_PATIENCE_NANOS, transitions.downNanos(1, settings.advertIntervalNanos()));
    return state
        .standingBack(new StandBack(now + patience, null, ordered))
        .in(new Phase.Master(master.sinceNanos(), now + settings.advertIntervalNanos(), SILENT));
  }

  /** Offers the addresses without an operator's order, unless they are on offer already. */
  InstanceState giveWay(InstanceState state, Phase.Master master, long now, List<Action> out) {
    if (state.offering()) {
      return state;
    }
    String cause = "offers its addresses because " + cannotForward(state);
    return Transitions.decided(begin(state, master, false, now, out), now, cause, null, 0);
  }

  private static String cannotForward(InstanceState state) {
    return state.barred()
        ? state.holds().barWords()
        : Objects.requireNonNullElse(state.holds().unfit(), "this director cannot serve");
  }

  InstanceState tick(
      InstanceState state, Phase.Master master, StandBack order, long now, List<Action> out) {
    if (master.advertAtNanos() > now) {
      return state;
    }
    MachineEvent.AdvertSeen successor = order.successor();
    if (successor != null) {
      long interval = transitions.learned(successor);
      Phase.Backup backup =
          new Phase.Backup(now + transitions.downNanos(state.timerPriority(), interval), interval)
              .hearing(new Phase.MasterHeard(successor.source(), successor.priority(), now, null));
      String who = Addresses.text(successor.source());
      if (!order.ordered()) {
        String cause = who + " took over because " + cannotForward(state);
        return transitions.leaveMaster(state, backup, cause, now, out);
      }
      String cause = Causes.ordered(state, false, who + " took over");
      return transitions.leaveMaster(
          state.standingBack(StandBack.ORDERED), backup, cause, now, out);
    }
    if (order.untilNanos() <= now && !order.ordered()) {
      String cause = "no other router took over: stays MASTER although " + cannotForward(state);
      out.add(new Action.Warned(cause));
      return withdraw(state, master, cause, now, out);
    }
    if (order.untilNanos() <= now) {
      out.add(
          new Action.Warned(
              "no other router took over during the switchover: this one stays MASTER"));
      return withdraw(state, master, "nobody else took over (switchover)", now, out);
    }
    out.add(new Action.SendAdvert(0));
    return state.in(
        master.advertAt(Math.min(order.untilNanos(), now + settings.advertIntervalNanos())));
  }

  /** Another router speaks; one that leaves, too, is no successor. */
  InstanceState hears(
      InstanceState state,
      Phase.Master master,
      StandBack order,
      MachineEvent.AdvertSeen advert,
      long now) {
    if (advert.priority() == 0
        || order.successor() != null
        || advert.source().equals(state.local())) {
      return state;
    }
    return state
        .standingBack(new StandBack(order.untilNanos(), advert, order.ordered()))
        .in(master.advertAt(now + ANNOUNCES_NANOS));
  }

  /** MASTER as before. */
  InstanceState withdraw(
      InstanceState state, Phase.Master master, String cause, long now, List<Action> out) {
    out.add(new Action.SendAdvert(state.priority().value()));
    out.add(new Action.AnnounceAddresses(settings.garp().repeat()));
    long refresh = settings.garp().refresh().toNanos();
    Announcements due =
        new Announcements(
            VrrpTimers.NONE, VrrpTimers.NONE, refresh > 0 ? now + refresh : VrrpTimers.NONE);
    Phase.Master next =
        new Phase.Master(master.sinceNanos(), now + settings.advertIntervalNanos(), due);
    return Transitions.decided(state.standingBack(null).in(next), now, cause, null, 0);
  }
}

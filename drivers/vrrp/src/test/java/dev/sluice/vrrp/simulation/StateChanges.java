package dev.sluice.vrrp.simulation;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.simulation.Adverts.Challenge;
import org.jspecify.annotations.Nullable;

/**
 * The rules for changes of an instance's state.
 *
 * <pre>
 * BACKUP -> MASTER   only after Master_Down_Interval without an advert that counts, or skew after
 *                    priority 0; with nopreempt every advert counts, with preempt_delay until it is over
 * MASTER -> BACKUP   only on an advert that wins, or a member of the group heard one
 * INIT -> MASTER     a killed MASTER goes on if it is back within down_timer_adverts of its
 *                    intervals, with all of its group, and starts as BACKUP if it is not
 * -> FAULT           only while an input is bad; FAULT -> BACKUP only when none is
 * standing still     BACKUP listens for an interval and the skew before it takes over
 * </pre>
 */
final class StateChanges {
  private StateChanges() {}

  /**
   * Judges a change, and notes at the seat what it begins.
   *
   * @param clock the router's own
   * @param by what a MASTER heard last; null: nothing
   */
  static void check(
      CheckedRouter desk,
      CheckedInstance seat,
      VrrpState to,
      String cause,
      long clock,
      @Nullable Challenge by) {
    switch (to) {
      case MASTER -> {
        seat.becameMaster(clock);
        boolean owner = seat.settings.priority() == 255 && seat.settings.startAsMaster();
        boolean alone = desk.group(seat) == null;
        if (seat.kind == VrrpState.INIT && owner && alone) {
          break;
        }
        if (seat.kind != VrrpState.BACKUP) {
          throw desk.violation(seat, "becomes MASTER from " + seat.kind);
        }
        String early = seat.tooEarly(clock, !alone);
        if (early != null) {
          throw desk.violation(seat, "becomes MASTER too early (" + cause + "): " + early);
        }
      }
      case BACKUP -> {
        if (seat.kind != VrrpState.MASTER) {
          if (seat.kind == VrrpState.INIT && goesOn(desk, seat, clock, CheckedInstance.SLACK)) {
            throw desk.violation(seat, "starts as BACKUP though it was MASTER a moment ago");
          }
          seat.listen(clock, seat.kind == VrrpState.FAULT);
          break;
        }
        if (by == null && expired(desk, seat, clock)) {
          break;
        }
        if (by == null || !(by.wins || by.mayYield) || !desk.mates(seat).contains(by.seat)) {
          throw desk.violation(seat, "leaves MASTER without cause: " + cause);
        }
        if (by.seat != seat) {
          seat.leftUnheard(clock, by.arrived);
        }
      }
      case FAULT -> {
        if (!desk.faulty(seat)) {
          throw desk.violation(seat, "goes to FAULT though all is well: " + cause);
        }
        if (seat.kind == VrrpState.MASTER && seat.leftSilently) {
          throw desk.violation(seat, "gives up its addresses before it says so (priority 0)");
        }
      }
      case INIT -> throw desk.violation(seat, "goes to INIT");
    }
  }

  /** A killed MASTER goes on. */
  static void resumed(CheckedRouter desk, CheckedInstance seat, long clock) {
    if (seat.kind != VrrpState.INIT || !goesOn(desk, seat, clock, -CheckedInstance.SLACK)) {
      throw desk.violation(seat, "goes on as MASTER though it was not, or too long ago");
    }
    // It is no newcomer.
    seat.becameMaster(clock - seat.down(1, seat.settings.advertIntervalNanos()));
  }

  private static boolean goesOn(CheckedRouter desk, CheckedInstance seat, long clock, long slack) {
    for (CheckedInstance mate : desk.mates(seat)) {
      long down = mate.settings.downTimerAdverts() * mate.settings.advertIntervalNanos();
      // Those of a group go on one by one.
      long spoke = mate.kind == VrrpState.MASTER ? clock : mate.spokeAt;
      if (!mate.killedAsMaster || desk.broken(mate) || clock - spoke + slack >= down) {
        return false;
      }
    }
    return true;
  }

  /** timer_expired_backup: it, or the member of its group that took it along, spoke too late. */
  private static boolean expired(CheckedRouter desk, CheckedInstance seat, long clock) {
    for (CheckedInstance mate : desk.mates(seat)) {
      int highest = mate.settings.timerExpiredBackup();
      if (highest > 0
          && !mate.settings.preempt()
          && clock - mate.spokeAt + CheckedInstance.SLACK
              >= mate.down(highest, mate.settings.advertIntervalNanos())) {
        seat.leftUnheard(clock, clock);
        return true;
      }
    }
    return false;
  }
}

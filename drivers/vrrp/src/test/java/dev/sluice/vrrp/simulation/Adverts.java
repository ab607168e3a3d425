package dev.sluice.vrrp.simulation;

import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rules for adverts: for those that an instance sends, and for a MASTER's answers to those that
 * it hears. The consequences of an event are judged when the next one comes.
 *
 * <pre>
 * MASTER   answers priority 0 and losing adverts at once, announces again; yields to one that wins
 * adverts  only from a MASTER, with the priority it has; priority 0 only from one that leaves
 * </pre>
 */
final class Adverts {
  /** An advert a MASTER was given, and what it has done about it. */
  static final class Challenge {
    final CheckedInstance seat;
    final int priority;
    final boolean wins;

    /** With nopreempt a master that overslept may leave another in place. */
    final boolean mayYield;

    /** Under nopreempt_strict one that sits may make the better one wait. */
    final boolean mayStay;

    final long clock;

    /** When it came, however late it is read. */
    final long arrived;

    boolean answered;
    boolean announced;

    Challenge(
        CheckedInstance seat,
        int priority,
        boolean wins,
        boolean mayYield,
        boolean mayStay,
        long clock,
        long arrived) {
      this.seat = seat;
      this.mayYield = mayYield;
      this.mayStay = mayStay;
      this.clock = clock;
      this.arrived = arrived;
      this.priority = priority;
      this.wins = wins;
    }
  }

  private record Sent(CheckedInstance seat, int priority, boolean asMaster) {}

  private final List<Sent> sent = new ArrayList<>();
  private final CheckedRouter[] desks;
  private @Nullable Challenge challenge;

  Adverts(CheckedRouter[] desks) {
    this.desks = desks;
  }

  /** The advert that a MASTER heard last and may still act upon; null: none. */
  @Nullable Challenge challenge() {
    return challenge;
  }

  /**
   * A MASTER is given an advert.
   *
   * @param clock its own, now
   * @param arrived the same clock, when it came
   */
  Challenge heard(
      CheckedInstance seat,
      int priority,
      long interval,
      InetAddress from,
      long clock,
      long arrived) {
    int ours = seat.priority();
    boolean wins =
        priority > ours
            || (priority == ours
                && priority != 0
                && Arrays.compareUnsigned(from.getAddress(), seat.spec.address().getAddress()) > 0);
    boolean overslept =
        clock - seat.spokeAt + CheckedInstance.SLACK
            >= seat.down(ours, seat.settings.advertIntervalNanos());
    Challenge heard = challenge(seat, priority, wins, overslept, from, interval, clock, arrived);
    challenge = heard;
    return heard;
  }

  private static Challenge challenge(
      CheckedInstance seat,
      int priority,
      boolean wins,
      boolean overslept,
      InetAddress from,
      long interval,
      long clock,
      long arrived) {
    if (priority == 0) {
      return new Challenge(seat, priority, wins, false, false, clock, arrived);
    }
    boolean mayYield = overslept && !seat.settings.preempt();
    boolean mayStay = false;
    boolean again = seat.meets(from, clock);
    if (seat.settings.nopreemptStrict()) {
      boolean sitting = seat.sitting(clock);
      boolean insists =
          clock - seat.rivalSince + CheckedInstance.SLACK >= seat.settings.advertIntervalNanos();
      mayYield |= !wins && again && insists && !seat.sitting(clock - 2 * CheckedInstance.SLACK);
      mayStay =
          wins
              && priority != 255
              && sitting
              && clock - seat.bid(clock, interval) < seat.patience + CheckedInstance.SLACK;
    }
    if (priority == 255 && seat.priority() == 255 && !wins) {
      long patience = seat.settings.advertIntervalNanos();
      mayYield |=
          again && clock - seat.rivalSince + CheckedInstance.SLACK >= patience + patience / 5;
    }
    return new Challenge(seat, priority, wins, mayYield, mayStay, clock, arrived);
  }

  /** An instance sends one. */
  void sent(CheckedInstance seat, int priority) {
    sent.add(new Sent(seat, priority, seat.kind == VrrpState.MASTER));
    Challenge now = challenge;
    if (now != null && now.seat == seat) {
      now.answered = true;
    }
  }

  /** It announces its addresses. */
  void announced(CheckedInstance seat) {
    Challenge now = challenge;
    if (now != null && now.seat == seat) {
      now.announced = true;
    }
  }

  /** All that follows from the last thing has happened. */
  void meet() {
    Challenge was = challenge;
    challenge = null;
    if (was != null) {
      met(desks[was.seat.router], was);
    }
    for (Sent one : sent) {
      CheckedInstance seat = one.seat();
      CheckedRouter desk = desks[seat.router];
      boolean master = seat.kind == VrrpState.MASTER;
      if (one.priority() == 0) {
        if ((!one.asMaster() || master) && !seat.mayRecall) {
          throw desk.violation(seat, "says priority 0 in " + seat.kind);
        }
      } else if (!one.asMaster() && !master) {
        throw desk.violation(seat, "sends an advert in " + seat.kind);
      } else if (one.priority() != seat.priority()) {
        throw desk.violation(
            seat, "sends priority " + one.priority() + ", expected " + seat.priority());
      }
      seat.mayRecall = false;
    }
    sent.clear();
  }

  private static void met(CheckedRouter desk, Challenge was) {
    CheckedInstance seat = was.seat;
    boolean master = seat.kind == VrrpState.MASTER;
    if (was.wins) {
      if (master && !was.mayStay) {
        throw desk.violation(seat, "stays MASTER against priority " + was.priority);
      }
      if (master) {
        seat.conflict(was.clock);
      }
      return;
    }
    if (!master) {
      if (seat.kind == VrrpState.FAULT || was.mayYield) {
        return;
      }
      throw desk.violation(seat, "leaves MASTER for a router that loses");
    }
    if (!was.answered && (was.priority == 0 || !seat.settings.lowerPrioNoAdvert())) {
      throw desk.violation(seat, "does not answer priority " + was.priority);
    }
    if (was.priority != 0 && !was.announced) {
      throw desk.violation(seat, "met another master and does not announce again");
    }
    if (was.priority != 0) {
      seat.conflict(was.clock);
    }
  }
}

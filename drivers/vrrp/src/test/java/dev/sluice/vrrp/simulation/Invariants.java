package dev.sluice.vrrp.simulation;

import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.FaultReason;
import dev.sluice.vrrp.machine.InstanceState;
import java.util.Objects;

/**
 * The rules that hold at a running router whenever it has handled an event.
 *
 * <pre>
 * MASTER      adverts each interval
 * group       all MASTER or none; all in FAULT or none
 * addresses   held exactly in MASTER
 * conflict    announced again 1 s and 10 s after the last advert of the loser
 * reported    state, priority and faults follow from the router's events, and are as it reports them
 * </pre>
 */
final class Invariants {
  private Invariants() {}

  /**
   * @param clock the router's own
   */
  static void check(CheckedRouter desk, Cluster cluster, long clock) {
    for (CheckedInstance seat : desk.seats) {
      check(desk, seat, cluster, clock);
    }
    for (CheckedInstance seat : desk.seats) {
      if (desk.group(seat) != null && seat.kind != desk.seats[0].kind) {
        boolean starting = seat.kind == VrrpState.INIT || desk.seats[0].kind == VrrpState.INIT;
        if (!starting) {
          throw desk.violation(
              seat,
              "is "
                  + seat.kind
                  + " while "
                  + desk.seats[0].settings.name()
                  + " of its group is "
                  + desk.seats[0].kind);
        }
      }
    }
  }

  private static void check(CheckedRouter desk, CheckedInstance seat, Cluster cluster, long clock) {
    boolean master = seat.kind == VrrpState.MASTER;
    if (seat.held != master) {
      throw desk.violation(
          seat, (seat.held ? "holds" : "lacks") + " its addresses in " + seat.kind);
    }
    InstanceState state = Objects.requireNonNull(cluster.state(seat.router, seat.instance));
    if (state.kind() != seat.kind) {
      throw desk.violation(seat, "is " + state.kind() + " but should be " + seat.kind);
    }
    if (state.priority().value() != seat.priority()) {
      throw desk.violation(
          seat, "has priority " + state.priority().value() + ", expected " + seat.priority());
    }
    if (seat.reported != -1 && seat.reported != seat.priority()) {
      throw desk.violation(seat, "reported priority " + seat.reported + ", has " + seat.priority());
    }
    if (master
        && clock - seat.lastSent > seat.settings.advertIntervalNanos() + CheckedInstance.SLACK) {
      throw desk.violation(seat, "is MASTER and was silent for " + (clock - seat.lastSent) + " ns");
    }
    String unrepaired = master ? seat.unrepaired(clock) : null;
    if (unrepaired != null) {
      throw desk.violation(seat, unrepaired);
    }
    boolean own = false;
    boolean others = false;
    for (FaultReason reason : state.faults()) {
      own |= reason.isOwnFault();
      others |= !reason.isOwnFault();
    }
    boolean ownExpected = desk.broken(seat);
    boolean othersExpected = false;
    for (CheckedInstance mate : desk.mates(seat)) {
      othersExpected |= mate != seat && desk.broken(mate);
    }
    if (own != ownExpected || others != othersExpected) {
      throw desk.violation(seat, "lists the faults " + state.faults());
    }
    if (seat.kind != VrrpState.INIT && (seat.kind == VrrpState.FAULT) != (own || others)) {
      throw desk.violation(seat, "is " + seat.kind + " with the faults " + state.faults());
    }
  }
}

package dev.sluice.sim.invariant;

import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import java.util.function.LongPredicate;

/** Says from a story's faults when two directors could tell each other of connections. */
final class Contact {
  /** Until sync has connected again: a silence or a connect times out, then the longest pause. */
  static final long RECONNECT = 6_500 * Time.MILLI;

  /** A connection of this age has been sent; docs/how-to/connection-sync.md#limits promises it. */
  static final long SCAN = 500 * Time.MILLI;

  /** A plane that could not be loaded is tried again after this time, and then takes seconds. */
  static final long PLANE_RETRY = 19 * Time.SECOND;

  private final Story story;

  Contact(Story story) {
    this.story = story;
  }

  /** Whether a fault keeps the connections of one director from another. */
  static boolean stopsSync(Fault fault, int sender, int receiver) {
    if (fault.dropsSync(sender, receiver) || fault.dropsSync(receiver, sender)) {
      return true;
    }
    return switch (fault.kind()) {
      case POWER_CUT, KILL, STOP, FREEZE, SLOW_DIRECTOR, PLANE_REFUSED, TABLES_REFUSED ->
          fault.director() == sender || fault.director() == receiver;
      default -> false;
    };
  }

  /** The same, or keeps their adverts from each other. */
  static boolean separates(Fault fault, int sender, int receiver) {
    return stopsSync(fault, sender, receiver)
        || fault.dropsAdverts(sender, receiver)
        || fault.dropsAdverts(receiver, sender);
  }

  /** Whether nothing stood between two directors in this time. */
  boolean unbroken(int sender, int receiver, long begin, long end) {
    return !story.any(begin, end, fault -> separates(fault, sender, receiver))
        && !awaitsPlane(sender, begin, end)
        && !awaitsPlane(receiver, begin, end);
  }

  /** The same, and sync had the time to connect before. */
  boolean isUp(int sender, int receiver, long begin, long end) {
    return begin - RECONNECT >= Story.STARTED && unbroken(sender, receiver, begin - RECONNECT, end);
  }

  boolean awaitsPlane(int director, long begin, long end) {
    return story.any(begin - PLANE_RETRY, end, fault -> fault.is(Kind.PLANE_REFUSED, director));
  }

  /**
   * Whether sync had the time to pass on a connection that one director carried from {@code begin}
   * to {@code end}, to a plane that the other one still has {@code now}.
   *
   * @param served whether the sender was in charge of it for a scan's time before a moment
   */
  boolean hadTime(int sender, int receiver, long begin, long end, long now, LongPredicate served) {
    LongPredicate sent = by -> wasSentBy(sender, receiver, begin, by, now) && served.test(by);
    return sent.test(end)
        || sent.test(Math.max(begin, end - SCAN))
        || story.any(begin, end, fault -> sent.test(fault.from() - 1));
  }

  private boolean wasSentBy(int sender, int receiver, long begin, long by, long now) {
    return by - begin >= SCAN
        && by - RECONNECT >= Story.STARTED
        && !story.any(by - RECONNECT, by, fault -> stopsSync(fault, sender, receiver))
        && !story.any(begin, by, fault -> losesPlane(fault, sender))
        && !awaitsPlane(sender, by - RECONNECT, by)
        && !awaitsPlane(receiver, by - RECONNECT, by)
        && !story.any(by, now, fault -> losesPlane(fault, receiver));
  }

  private static boolean losesPlane(Fault fault, int director) {
    return fault.is(Kind.POWER_CUT, director) || fault.is(Kind.STOP, director);
  }
}

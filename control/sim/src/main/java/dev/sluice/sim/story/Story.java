package dev.sluice.sim.story;

import dev.sluice.sim.cluster.Physics;
import java.util.List;
import java.util.function.Predicate;

/**
 * All that decides a run.
 *
 * @param seed of delays, clocks and clients
 * @param answerNanos the time that servers take for a check
 */
public record Story(
    long seed, Layout layout, Physics physics, long answerNanos, List<Fault> faults) {

  /** The daemons start within this time. */
  public static final long STARTED = Time.SECOND;

  private static final Physics USUAL =
      new Physics(200_000, 200_000, 0, 20 * Time.MILLI, 500 * Time.MILLI, 0.0001);

  public Story {
    faults = List.copyOf(faults);
  }

  /** A scripted story with moderate delays. The cluster has settled after ten seconds. */
  public static Story of(long seed, Layout layout, Fault... faults) {
    return new Story(seed, layout, USUAL, 0, List.of(faults));
  }

  /** With other faults. */
  public Story with(List<Fault> others) {
    return new Story(seed, layout, physics, answerNanos, others);
  }

  /** With servers that take this long for a check. */
  public Story withAnswers(long nanos) {
    return new Story(seed, layout, physics, nanos, faults);
  }

  /** In a world whose routers, gateways and providers take up to this long to follow a move. */
  public Story inSlowWorld(long nanos) {
    return new Story(seed, layout, physics.following(nanos), answerNanos, faults);
  }

  /**
   * The most that the checks take to notice that a server has gone or come: a pause and a timeout,
   * and a slow answer, which a takeover may ask for again.
   */
  public long checksNanos() {
    return (layout.has(Layout.Option.RETRIES) ? 14 : 5) * Time.SECOND + 3 * answerNanos;
  }

  /** From when on a director may not know yet what has become of a server; stalls prolong that. */
  public long uncheckedSince(int director, long now) {
    long since = now - checksNanos();
    for (Fault fault : faults) {
      boolean stalls =
          fault.is(Fault.Kind.FREEZE, director) || fault.is(Fault.Kind.SLOW_DIRECTOR, director);
      if (stalls && fault.from() < now && fault.overlaps(now - checksNanos(), now)) {
        since = Math.min(since, uncheckedSince(director, fault.from()));
      }
    }
    return since;
  }

  /** Whether such a fault is the case at some moment from {@code begin} to {@code end}. */
  public boolean any(long begin, long end, Predicate<Fault> which) {
    for (int i = 0; i < faults.size(); i++) {
      Fault fault = faults.get(i);
      if (fault.overlaps(begin, end) && which.test(fault)) {
        return true;
      }
    }
    return false;
  }

  /** Whether one such fault is the case all the time from {@code begin} to {@code end}. */
  public boolean throughout(long begin, long end, Predicate<Fault> which) {
    return any(end, end, fault -> fault.from() <= begin && which.test(fault));
  }

  /** The last time up to {@code now} at which such a fault began or ended, or the start. */
  public long lastChange(long now, Predicate<Fault> which) {
    long last = STARTED;
    for (Fault fault : faults) {
      if (fault.from() <= now && which.test(fault)) {
        last = Math.max(last, fault.until() <= now ? fault.until() : fault.from());
      }
    }
    return last;
  }

  /** After this no fault begins or ends. */
  public long lastChange() {
    return lastChange(Time.NEVER - 1, _ -> true);
  }
}

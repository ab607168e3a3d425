package dev.sluice.sim.scenario;

import dev.sluice.sim.cluster.SimulatedDelaysAndLoss;
import java.util.List;
import java.util.function.Predicate;

/**
 * The complete input of one simulation run: the cluster's layout, the timing parameters, the faults
 * and a random seed. The same scenario always produces the same run. The query methods tell the
 * simulated world and the invariant checks which faults are active at which time.
 *
 * @param seed the seed for delays, clocks and clients
 * @param responseNanos the time that servers take to respond to a health check
 */
public record FaultScenario(
    long seed,
    ClusterLayout layout,
    SimulatedDelaysAndLoss physics,
    long responseNanos,
    List<Fault> faults) {

  /** The daemons start within this time. */
  public static final long STARTUP_WINDOW_NANOS = SimulationTime.SECOND;

  private static final SimulatedDelaysAndLoss DEFAULT_DELAYS =
      new SimulatedDelaysAndLoss(
          200_000, 200_000, 0, 20 * SimulationTime.MILLI, 500 * SimulationTime.MILLI, 0.0001);

  public FaultScenario {
    faults = List.copyOf(faults);
  }

  /**
   * Creates a scenario with moderate delays, for a scripted test. The cluster has settled after ten
   * seconds.
   */
  public static FaultScenario of(long seed, ClusterLayout layout, Fault... faults) {
    return new FaultScenario(seed, layout, DEFAULT_DELAYS, 0, List.of(faults));
  }

  /** Returns a copy with other faults. */
  public FaultScenario with(List<Fault> others) {
    return new FaultScenario(seed, layout, physics, responseNanos, others);
  }

  /** Returns a copy in which servers take this long to respond to a health check. */
  public FaultScenario withResponseTime(long nanos) {
    return new FaultScenario(seed, layout, physics, nanos, faults);
  }

  /**
   * Returns a copy in which routers, gateways and cloud providers take up to this long to follow a
   * moved address.
   */
  public FaultScenario withFollowDelay(long nanos) {
    return new FaultScenario(seed, layout, physics.withFollowDelay(nanos), responseNanos, faults);
  }

  /**
   * Returns the maximum time that the checks take to detect that a server has failed or recovered.
   * It covers one interval, one timeout, and a slow response, which a takeover may request again.
   */
  public long checksNanos() {
    return (layout.has(ClusterLayout.Option.RETRIES) ? 14 : 5) * SimulationTime.SECOND
        + 3 * responseNanos;
  }

  /**
   * Returns the earliest time of a server's change that a director may not have detected by {@code
   * now}. A freeze or a stall of the director moves that time further back.
   */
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

  /** Returns whether a matching fault is active at some time from {@code begin} to {@code end}. */
  public boolean any(long begin, long end, Predicate<Fault> which) {
    for (int i = 0; i < faults.size(); i++) {
      Fault fault = faults.get(i);
      if (fault.overlaps(begin, end) && which.test(fault)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether a single matching fault is active during the whole time from {@code begin} to
   * {@code end}.
   */
  public boolean throughout(long begin, long end, Predicate<Fault> which) {
    return any(end, end, fault -> fault.from() <= begin && which.test(fault));
  }

  /**
   * Returns the last time up to {@code now} at which a matching fault began or ended, but at least
   * the time by which all daemons have started.
   */
  public long lastChange(long now, Predicate<Fault> which) {
    long last = STARTUP_WINDOW_NANOS;
    for (Fault fault : faults) {
      if (fault.from() <= now && which.test(fault)) {
        last = Math.max(last, fault.until() <= now ? fault.until() : fault.from());
      }
    }
    return last;
  }

  /** Returns the time after which no fault begins or ends. */
  public long lastChange() {
    return lastChange(SimulationTime.NEVER - 1, _ -> true);
  }
}

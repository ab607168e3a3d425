package dev.sluice.sim.scenario;

/**
 * The timing of the simulated BGP sessions between the directors and their routers.
 *
 * @param detectNanos how long the routers take to detect that a director has gone silent
 * @param sessionNanos how long it takes to establish the session after the link has come back
 */
public record BgpTiming(long detectNanos, long sessionNanos) {
  /**
   * The time from a change of a director's announced addresses until the routers have the new
   * routes.
   */
  public static final long ROUTE_NANOS = 10 * SimulationTime.MILLI;

  public static final BgpTiming DEFAULT =
      new BgpTiming(SimulationTime.SECOND, SimulationTime.SECOND);
}

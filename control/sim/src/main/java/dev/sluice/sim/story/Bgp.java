package dev.sluice.sim.story;

/**
 * The timers between directors and their routers.
 *
 * @param detectNanos until routers miss a director that has fallen silent
 * @param sessionNanos from a link that is back to its session
 */
public record Bgp(long detectNanos, long sessionNanos) {
  /** From an address on a device to the route in the router. */
  public static final long ROUTE_NANOS = 10 * Time.MILLI;

  public static final Bgp USUAL = new Bgp(Time.SECOND, Time.SECOND);
}

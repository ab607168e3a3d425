package dev.sluice.sim.scenario;

import java.util.Locale;

/**
 * Constants and formatting for simulation time, which is counted in nanoseconds since the start of
 * a run. {@link #NEVER} stands for a time that is never reached.
 */
public final class SimulationTime {
  public static final long MILLI = 1_000_000;
  public static final long SECOND = 1_000 * MILLI;
  public static final long NEVER = Long.MAX_VALUE;

  private SimulationTime() {}

  /** Formats a time in seconds, such as {@code 12.345 s}. */
  public static String text(long nanos) {
    return String.format(Locale.ROOT, "%.3f s", nanos / 1e9);
  }
}

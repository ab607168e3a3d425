package dev.sluice.sim.story;

import java.util.Locale;

/** Units of simulated time, in nanoseconds. */
public final class Time {
  public static final long MILLI = 1_000_000;
  public static final long SECOND = 1_000 * MILLI;
  public static final long NEVER = Long.MAX_VALUE;

  private Time() {}

  /** As {@code 12.345 s}. */
  public static String text(long nanos) {
    return String.format(Locale.ROOT, "%.3f s", nanos / 1e9);
  }
}

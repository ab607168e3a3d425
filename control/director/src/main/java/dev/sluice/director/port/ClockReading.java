package dev.sluice.director.port;

import java.time.Instant;

/**
 * The current time on a monotonic clock and on the wall clock. The director reads no clock itself:
 * the caller passes the time with each call, which lets the simulator supply simulated time.
 *
 * @param nanos the monotonic time; all deadlines use this scale
 * @param epochMillis the wall-clock time, which may jump
 */
public record ClockReading(long nanos, long epochMillis) {
  /** The deadline that never expires. */
  public static final long NEVER = Long.MAX_VALUE;

  /** One second in nanoseconds. */
  public static final long SECOND = 1_000_000_000L;

  /** Returns the wall-clock time. */
  public Instant instant() {
    return Instant.ofEpochMilli(epochMillis);
  }
}

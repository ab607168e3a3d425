package dev.sluice.director.port;

import java.time.Instant;

/**
 * The time, which a director is told with every call.
 *
 * @param nanos of a monotonic clock; all deadlines are on this scale
 * @param epochMillis of the wall clock, which may jump
 */
public record Moment(long nanos, long epochMillis) {
  /** The deadline that never comes. */
  public static final long NEVER = Long.MAX_VALUE;

  /** A second, in nanoseconds. */
  public static final long SECOND = 1_000_000_000L;

  /** The wall clock's time. */
  public Instant instant() {
    return Instant.ofEpochMilli(epochMillis);
  }
}

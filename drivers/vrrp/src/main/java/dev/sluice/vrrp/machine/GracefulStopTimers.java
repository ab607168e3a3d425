package dev.sluice.vrrp.machine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Computes when the masters of a stopping daemon release their addresses, and when they repeat
 * their resignation.
 *
 * <p>Each master has resigned by sending priority 0, and sends no regular adverts. {@code
 * fast_release} makes a backup take over within milliseconds of that. The stopping master then
 * keeps serving the addresses until the successor's advert arrives, so that no client packet is
 * lost. The caller can request the same wait with a minimum timeout. Without either, the addresses
 * are released at once.
 *
 * <p>{@code GracefulStop} in the package {@code lifecycle} owns this class and calls it on the VRRP
 * thread. The class has no clock; all times are nanoseconds of the caller's monotonic clock.
 */
public final class GracefulStopTimers {
  private static final long NANOS_PER_MILLI = 1_000_000L;

  /**
   * The time that a busy successor may need to take over. It is short enough not to hold up an
   * operator who waits for the stop.
   */
  private static final long SUCCESSOR_TIMEOUT_NANOS = 100 * NANOS_PER_MILLI;

  /**
   * The time from a successor's first advert until it has added the addresses and sent gratuitous
   * ARP.
   */
  private static final long SUCCESSOR_GARP_DELAY_NANOS = 10 * NANOS_PER_MILLI;

  /**
   * The upper bound of a backup's Skew_Time in VRRP version 2. In version 3, the bound is the
   * advert interval.
   */
  private static final long MAX_V2_SKEW_NANOS = 1_000 * NANOS_PER_MILLI;

  /** For each instance by name, the time at which its addresses are released. */
  private final Map<String, Long> releaseTimes = new HashMap<>();

  /** For each instance by name, the time at which it repeats priority 0. */
  private final Map<String, Long> repeatTimes = new HashMap<>();

  private final long minTimeoutNanos;

  /**
   * Creates the timers.
   *
   * @param minTimeoutNanos how long all addresses wait for a successor's advert, with or without
   *     {@code fast_release}; nonzero if a successor is known to be coming
   */
  public GracefulStopTimers(long minTimeoutNanos) {
    this.minTimeoutNanos = minTimeoutNanos;
  }

  /** Returns how long the addresses wait for a successor if no minimum timeout applies. */
  public static long successorTimeoutNanos(boolean fastRelease) {
    return fastRelease ? SUCCESSOR_TIMEOUT_NANOS : 0;
  }

  /** Starts the timers of a MASTER that has just sent priority 0. */
  public void onResigned(String instance, boolean fastRelease, long intervalNanos, long nowNanos) {
    // An earlier repeat would restart the skew timer of a backup that has received the first
    // priority 0 (RFC 9568 6.4.2).
    repeatTimes.put(
        instance, nowNanos + Math.max(MAX_V2_SKEW_NANOS, intervalNanos) + SUCCESSOR_TIMEOUT_NANOS);
    releaseTimes.put(
        instance, nowNanos + Math.max(minTimeoutNanos, successorTimeoutNanos(fastRelease)));
  }

  /**
   * Handles another router's advert. A nonzero priority identifies the successor, so the addresses
   * are released shortly afterward.
   */
  public void onAdvert(String instance, int priority, long nowNanos) {
    if (priority > 0) {
      repeatTimes.remove(instance);
      releaseTimes.computeIfPresent(
          instance, (_, deadline) -> Math.min(deadline, nowNanos + SUCCESSOR_GARP_DELAY_NANOS));
    }
  }

  /**
   * Returns the instances whose addresses must be released now. Each instance is returned only
   * once.
   */
  public List<String> pollReleases(long nowNanos) {
    List<String> expired = removeExpired(releaseTimes, nowNanos);
    expired.forEach(repeatTimes::remove);
    return expired;
  }

  /**
   * Returns the instances that must repeat priority 0 now, because the first advert may have been
   * lost. Each instance is returned only once.
   */
  public List<String> pollRepeats(long nowNanos) {
    return removeExpired(repeatTimes, nowNanos);
  }

  private static List<String> removeExpired(Map<String, Long> times, long nowNanos) {
    List<String> expired = new ArrayList<>();
    times.forEach((instance, deadline) -> {
      if (deadline <= nowNanos) {
        expired.add(instance);
      }
    });
    expired.forEach(times::remove);
    return expired;
  }

  /**
   * Returns the time at which {@link #pollReleases} or {@link #pollRepeats} next returns an
   * instance, or {@link VrrpTimers#NONE} if all addresses have been released.
   */
  public long deadlineNanos() {
    long earliest = VrrpTimers.NONE;
    for (long deadline : releaseTimes.values()) {
      earliest = Math.min(earliest, deadline);
    }
    for (long repeat : repeatTimes.values()) {
      earliest = Math.min(earliest, repeat);
    }
    return earliest;
  }
}

package dev.sluice.vrrp.machine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Masters that leave in order. Each has said so (priority 0) and says nothing else. With {@code
 * fast_release} its successor follows within milliseconds, and until it is heard the leaving one
 * goes on answering: the change costs nobody a packet. Else the addresses go at once. A function of
 * what happens and when; times are nanoseconds of one clock.
 */
public final class MasterHandover {
  private static final long MILLI = 1_000_000L;

  /**
   * The time that a busy successor may need; short enough for an operator who waits for the stop.
   */
  private static final long BUSY_NANOS = 100 * MILLI;

  /** A successor speaks first, and announces the addresses when it has them. */
  private static final long ANNOUNCES_NANOS = 10 * MILLI;

  /** The skew of version 2 stays below this, and that of version 3 below the advert interval. */
  private static final long SKEW_NANOS = 1_000 * MILLI;

  private final Map<String, Long> ends = new HashMap<>();
  private final Map<String, Long> repeats = new HashMap<>();
  private final long leastNanos;

  /** With a successor that is known to come: all addresses wait at least so long for it. */
  public MasterHandover(long leastNanos) {
    this.leastNanos = leastNanos;
  }

  /** The time for which the addresses wait for a successor. */
  public static long patienceNanos(boolean fastRelease) {
    return fastRelease ? BUSY_NANOS : 0;
  }

  /** An instance that is MASTER leaves. */
  public void leaves(String instance, boolean fastRelease, long intervalNanos, long nowNanos) {
    // Any sooner would restart the timer of a backup that has heard the first one (RFC 9568 6.4.2).
    repeats.put(instance, nowNanos + Math.max(SKEW_NANOS, intervalNanos) + BUSY_NANOS);
    ends.put(instance, nowNanos + Math.max(leastNanos, patienceNanos(fastRelease)));
  }

  /** Another router speaks for it with this priority. */
  public void heard(String instance, int priority, long nowNanos) {
    if (priority > 0) {
      repeats.remove(instance);
      ends.computeIfPresent(instance, (_, end) -> Math.min(end, nowNanos + ANNOUNCES_NANOS));
    }
  }

  /** Those whose addresses go now; each is named once. */
  public List<String> due(long nowNanos) {
    List<String> due = take(ends, nowNanos);
    due.forEach(repeats::remove);
    return due;
  }

  /** Those that repeat priority 0 now, as it may have been lost; each is named once. */
  public List<String> unanswered(long nowNanos) {
    return take(repeats, nowNanos);
  }

  private static List<String> take(Map<String, Long> times, long nowNanos) {
    List<String> due = new ArrayList<>();
    times.forEach((instance, end) -> {
      if (end <= nowNanos) {
        due.add(instance);
      }
    });
    due.forEach(times::remove);
    return due;
  }

  /**
   * When {@link #due} or {@link #unanswered} has something; {@link VrrpTimers#NONE}: all have gone.
   */
  public long deadlineNanos() {
    long first = VrrpTimers.NONE;
    for (long end : ends.values()) {
      first = Math.min(first, end);
    }
    for (long repeat : repeats.values()) {
      first = Math.min(first, repeat);
    }
    return first;
  }
}

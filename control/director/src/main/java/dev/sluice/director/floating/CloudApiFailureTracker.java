package dev.sluice.director.floating;

import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.announce.provider.FloatingIpResponse.Refused;
import dev.sluice.director.port.ClockReading;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the failed calls to a cloud provider's API for one floating IP, and computes the backoff
 * before a retry. A floating IP is an address that the provider moves between hosts on request.
 *
 * <p>Consecutive failures form a <em>streak</em>, and are counted separately for each kind of call.
 * {@link FloatingAddressReconciler} owns the tracker and uses it on the core thread.
 */
final class CloudApiFailureTracker {
  /**
   * The maximum backoff while clients wait for the address to move. A retry-after time from the
   * provider may be longer.
   */
  private static final long MAX_URGENT_BACKOFF_NANOS = 4 * ClockReading.SECOND;

  /** The cap on a provider's retry-after time, because a provider may name any time. */
  private static final Duration MAX_RETRY_AFTER = Duration.ofMinutes(10);

  private final Map<FloatingIpOperation, Streak> streaks = new EnumMap<>(FloatingIpOperation.class);
  private long retryAfterNanos = Long.MIN_VALUE;
  private long total;

  private record Streak(Refused last, int length) {}

  /**
   * Records a failure, and returns the time at which to retry. The backoff doubles with each
   * consecutive failure, except that a denied call always waits a full interval.
   *
   * @param intervalNanos the configured polling interval, which caps the backoff
   * @param urgent whether clients are waiting for the address to move
   */
  long recordFailure(
      FloatingIpOperation call, Refused refused, long intervalNanos, boolean urgent, long now) {
    Streak before = streaks.get(call);
    int length = before == null ? 1 : before.length + 1;
    streaks.put(call, new Streak(refused, length));
    total++;
    Duration retryAfter = refused.retryAfter();
    retryAfterNanos =
        now + (retryAfter.compareTo(MAX_RETRY_AFTER) > 0 ? MAX_RETRY_AFTER : retryAfter).toNanos();
    // 1 s, 2 s, 4 s and so on. The cap on the shift prevents an overflow.
    long doubled = ClockReading.SECOND << Math.min(length - 1, 12);
    long backoff =
        switch (refused.reason()) {
          case DENIED -> intervalNanos;
          case BUSY -> Math.min(doubled / 4, ClockReading.SECOND);
          case RATE_LIMITED, UNAVAILABLE ->
              urgent ? Math.min(doubled, MAX_URGENT_BACKOFF_NANOS) : doubled;
        };
    return now + Math.min(backoff, intervalNanos);
  }

  void clear(FloatingIpOperation call) {
    streaks.remove(call);
  }

  /** Returns the time before which the provider wants no call at all. */
  long retryAfterNanos() {
    return retryAfterNanos;
  }

  long total() {
    return total;
  }

  /**
   * Returns the last failure of this kind of call, or null if it has been cleared since, as by a
   * success.
   */
  @Nullable Refused last(FloatingIpOperation call) {
    Streak streak = streaks.get(call);
    return streak == null ? null : streak.last;
  }

  /**
   * Returns the last failure of this kind of call, or null if there is none or it is probably
   * transient: the address was busy with another action, or a single call got no response.
   */
  @Nullable Refused persistent(FloatingIpOperation call) {
    Streak streak = streaks.get(call);
    if (streak == null || streak.last.reason() == Reason.BUSY) {
      return null;
    }
    return streak.last.reason() == Reason.UNAVAILABLE && streak.length == 1 ? null : streak.last;
  }
}

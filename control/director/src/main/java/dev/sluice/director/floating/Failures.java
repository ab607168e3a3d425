package dev.sluice.director.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.announce.provider.ProviderAnswer.Refused;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.director.port.Moment;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The calls about one address that have failed, and when they may be repeated. */
final class Failures {
  /** The longest pause of a master that lacks its address, unless the provider names one. */
  private static final long URGENT_NANOS = 4 * Moment.SECOND;

  /** A provider may name any time. */
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(10);

  private final Map<ProviderCall, Streak> streaks = new EnumMap<>(ProviderCall.class);
  private long pausedUntil = Long.MIN_VALUE;
  private long total;

  private record Streak(Refused last, int length) {}

  /**
   * Notes a failure, and returns when to try again.
   *
   * @param urgent whether clients are waiting for the address
   */
  long add(ProviderCall call, Refused refused, long interval, boolean urgent, long now) {
    Streak before = streaks.get(call);
    int length = before == null ? 1 : before.length + 1;
    streaks.put(call, new Streak(refused, length));
    total++;
    Duration asked = refused.retryAfter();
    pausedUntil = now + (asked.compareTo(LONGEST_PAUSE) > 0 ? LONGEST_PAUSE : asked).toNanos();
    long doubled = Moment.SECOND << Math.min(length - 1, 12);
    long pause =
        switch (refused.reason()) {
          case DENIED -> interval;
          case BUSY -> Math.min(doubled / 4, Moment.SECOND);
          case RATE_LIMITED, UNAVAILABLE -> urgent ? Math.min(doubled, URGENT_NANOS) : doubled;
        };
    return now + Math.min(pause, interval);
  }

  void clear(ProviderCall call) {
    streaks.remove(call);
  }

  /** Until when the provider wants no call at all. */
  long pausedUntil() {
    return pausedUntil;
  }

  long total() {
    return total;
  }

  /** The last failure of a call; null: it has succeeded since. */
  @Nullable Refused last(ProviderCall call) {
    Streak streak = streaks.get(call);
    return streak == null ? null : streak.last;
  }

  /** The same, unless it is one that usually passes: a lock, or a single call without answer. */
  @Nullable Refused lasting(ProviderCall call) {
    Streak streak = streaks.get(call);
    if (streak == null || streak.last.reason() == Reason.BUSY) {
      return null;
    }
    return streak.last.reason() == Reason.UNAVAILABLE && streak.length == 1 ? null : streak.last;
  }
}

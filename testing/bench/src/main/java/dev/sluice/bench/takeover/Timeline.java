package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Series.Step;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Records the events that the pairwise test has applied to a pair, and the periods in which a
 * condition such as packet loss held. {@link EventInjector} writes the periods and {@link
 * KnownCase} reads them to explain failures, both on the test's thread. Times are those of {@link
 * System#nanoTime}.
 */
final class Timeline {
  /** A condition under which the manual accepts some failures. */
  enum Condition {
    PACKET_LOSS,
    VIPS_MOVE,
    /** From a director's sudden end or isolation until it starts or resumes. */
    DIRECTOR_CUT_OFF,
    /** From a server's end until both directors use it again. */
    SERVER_DOWN,
    SERVER_DRAINED
  }

  /** A time in which a condition held. */
  static final class Period {
    final Condition condition;

    /** The {@link ServerFarm#idOf server} that it concerns; 0: none. */
    final int server;

    final long fromNanos;
    long toNanos = Long.MAX_VALUE;

    private Period(Condition condition, int server, long fromNanos) {
      this.condition = condition;
      this.server = server;
      this.fromNanos = fromNanos;
    }
  }

  private final List<Period> periods = new ArrayList<>();
  private final NavigableMap<Long, Step> steps = new TreeMap<>();

  void record(Step step) {
    steps.put(System.nanoTime(), step);
  }

  void begin(Condition condition, int server, long nanos) {
    periods.add(new Period(condition, server, nanos));
  }

  /** Ends all periods of these conditions that are still open. */
  void end(Condition... conditions) {
    long now = System.nanoTime();
    periods.stream()
        .filter(period -> List.of(conditions).contains(period.condition))
        .forEach(period -> period.toNanos = Math.min(period.toNanos, now));
  }

  /** The periods of a condition that overlap a time. */
  Stream<Period> during(Condition condition, long fromNanos, long toNanos) {
    return periods.stream()
        .filter(each -> each.condition == condition)
        .filter(each -> each.fromNanos <= toNanos && each.toNanos >= fromNanos);
  }

  boolean held(Condition condition, long fromNanos, long toNanos) {
    return during(condition, fromNanos, toNanos).findAny().isPresent();
  }

  /** The last event that began before a time; the first one if none did. */
  Step stepAt(long nanos) {
    return Objects.requireNonNull(steps.get(startAt(nanos)));
  }

  private long startAt(long nanos) {
    Long start = steps.floorKey(nanos);
    return start == null ? steps.firstKey() : start;
  }

  /** A time relative to its event, and by the clock of the daemons' logs. */
  String describe(long nanos) {
    Duration ago = Duration.ofNanos(System.nanoTime() - nanos);
    return String.format(
        Locale.ROOT,
        "event %d %+.3f s (%s)",
        stepAt(nanos).number(),
        (nanos - startAt(nanos)) / 1e9,
        LocalTime.now(ZoneId.systemDefault()).minus(ago).truncatedTo(ChronoUnit.MILLIS));
  }
}

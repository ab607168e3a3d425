package dev.sluice.report.status;

import java.time.Instant;
import java.time.LocalDate;

/**
 * Converts {@link System#nanoTime} values into ISO-8601 timestamps. An instance reads both clocks
 * once, so that all timestamps of one report use the same offset. It caches the text of the last
 * date, because a report may contain thousands of timestamps. The cached value is immutable, so the
 * instance can be passed between threads.
 */
final class NanoTimeFormatter {
  private static final long SECONDS_OF_DAY = 86_400;

  private final long nowNanos;
  private final Instant now;

  /** The most recently formatted date. The timestamps of a report fall on only a few days. */
  private Day day = Day.of(0);

  private record Day(long ofEpoch, String text) {
    static Day of(long epochDay) {
      return new Day(epochDay, LocalDate.ofEpochDay(epochDay) + "T");
    }
  }

  private NanoTimeFormatter(long nowNanos, Instant now) {
    this.nowNanos = nowNanos;
    this.now = now;
  }

  /** Creates a formatter by reading the monotonic clock and the wall clock. */
  static NanoTimeFormatter now() {
    return new NanoTimeFormatter(System.nanoTime(), Instant.now());
  }

  /** Formats a {@link System#nanoTime} value as ISO-8601 in UTC, with millisecond precision. */
  String iso(long nanos) {
    Instant then = now.plusNanos(nanos - nowNanos);
    long epochDay = Math.floorDiv(then.getEpochSecond(), SECONDS_OF_DAY);
    Day known = day;
    if (known.ofEpoch != epochDay) {
      known = Day.of(epochDay);
      day = known;
    }
    int second = (int) (then.getEpochSecond() - epochDay * SECONDS_OF_DAY);
    var text = new StringBuilder(24).append(known.text);
    digits(second / 3600, 10, text);
    digits(second / 60 % 60, 10, text.append(':'));
    digits(second % 60, 10, text.append(':'));
    int millis = then.getNano() / 1_000_000;
    if (millis != 0) {
      digits(millis, 100, text.append('.'));
    }
    return text.append('Z').toString();
  }

  /**
   * Appends a number with leading zeros. {@code highest} is the place value of the first digit,
   * such as 100 for three digits.
   */
  private static void digits(int number, int highest, StringBuilder to) {
    for (int of = highest; of > 0; of /= 10) {
      to.append((char) ('0' + number / of % 10));
    }
  }
}

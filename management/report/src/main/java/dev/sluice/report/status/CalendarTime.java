package dev.sluice.report.status;

import java.time.Instant;
import java.time.LocalDate;

/** Moments on the monotonic clock as moments of the calendar. */
final class CalendarTime {
  private static final long SECONDS_OF_DAY = 86_400;

  private final long nowNanos;
  private final Instant now;

  /** The last day that was asked for: thousands of moments lie in a few of them. */
  private Day day = Day.of(0);

  private record Day(long ofEpoch, String text) {
    static Day of(long epochDay) {
      return new Day(epochDay, LocalDate.ofEpochDay(epochDay) + "T");
    }
  }

  private CalendarTime(long nowNanos, Instant now) {
    this.nowNanos = nowNanos;
    this.now = now;
  }

  /** Both clocks read at this moment. */
  static CalendarTime now() {
    return new CalendarTime(System.nanoTime(), Instant.now());
  }

  /** A moment of {@link System#nanoTime} in ISO-8601, UTC, milliseconds. */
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

  /** With leading zeros; {@code highest} is what the first digit stands for. */
  private static void digits(int number, int highest, StringBuilder to) {
    for (int of = highest; of > 0; of /= 10) {
      to.append((char) ('0' + number / of % 10));
    }
  }
}

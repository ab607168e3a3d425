package dev.sluice.cli.text;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Formats durations and large numbers compactly for command output, such as {@code 2h5m} and {@code
 * 81.2k}. It also parses the daemon's timestamps.
 */
public final class HumanUnits {
  private HumanUnits() {}

  /**
   * Formats the time since a timestamp, such as {@code 41s}, {@code 2h5m} or {@code 4d}. Returns an
   * empty string if the timestamp is null or invalid.
   */
  public static String since(@Nullable String then, Instant now) {
    if (then == null) {
      return "";
    }
    try {
      return text(Duration.between(parseInstant(then), now));
    } catch (DateTimeException e) {
      return "";
    }
  }

  /**
   * Parses a timestamp like {@link Instant#parse}, with a fast path for the daemon's format, {@code
   * 2026-11-23T20:31:02.114Z}. With 100,000 servers, the JDK's parser would take a third of the
   * time of a status.
   */
  public static Instant parseInstant(String text) {
    int end = text.length() - 1;
    if ((end != 19 && end != 23) || text.charAt(end) != 'Z' || text.charAt(10) != 'T') {
      return Instant.parse(text);
    }
    int year = number(text, 0, 4);
    int month = number(text, 5, 7);
    int day = number(text, 8, 10);
    int hour = number(text, 11, 13);
    int minute = number(text, 14, 16);
    int second = number(text, 17, 19);
    int millis = end == 19 ? 0 : number(text, 20, 23);
    if ((year | month | day | hour | minute | second | millis) < 0) {
      return Instant.parse(text);
    }
    long days = LocalDate.of(year, month, day).toEpochDay();
    return Instant.ofEpochSecond(
        ((days * 24 + hour) * 60 + minute) * 60 + second, millis * 1_000_000L);
  }

  /** Parses decimal digits. Returns -1 if the range contains another character. */
  private static int number(String text, int from, int to) {
    int number = 0;
    for (int i = from; i < to; i++) {
      int digit = text.charAt(i) - '0';
      if (digit < 0 || digit > 9) {
        return -1;
      }
      number = 10 * number + digit;
    }
    return number;
  }

  /** Formats milliseconds with one decimal, such as {@code 1.5 ms}. */
  public static String millis(double millis) {
    long micros = Math.round(millis * 1e3);
    if (micros / 1e3 != millis || micros < 0) {
      return String.format(Locale.ROOT, "%.1f ms", millis);
    }
    // The daemon measures whole microseconds, which can be rounded without String.format.
    long tenths = (micros + 50) / 100;
    return tenths / 10 + "." + tenths % 10 + " ms";
  }

  /**
   * Formats a duration with at most two units. A negative duration, as after the clock was set
   * back, gives {@code 0s}.
   */
  public static String text(Duration span) {
    long seconds = Math.max(0, span.toSeconds());
    if (seconds < 60) {
      return seconds + "s";
    }
    long minutes = seconds / 60;
    if (minutes < 60) {
      return minutes < 10 ? twoUnits(minutes, "m", seconds % 60, "s") : minutes + "m";
    }
    long hours = minutes / 60;
    return hours < 24
        ? twoUnits(hours, "h", minutes % 60, "m")
        : twoUnits(hours / 24, "d", hours % 24, "h");
  }

  private static String twoUnits(long large, String unit, long small, String smallUnit) {
    return large + unit + (small == 0 ? "" : small + smallUnit);
  }

  /**
   * Formats a number with about three digits and a decimal suffix, such as {@code 812}, {@code
   * 81.2k} or {@code 8.1M}.
   */
  public static String amount(long n) {
    if (n < 1000) {
      return Long.toString(n);
    }
    String units = "kMGTPE";
    double value = n;
    int unit = -1;
    while (value >= 999.5 && unit < units.length() - 1) {
      value /= 1000;
      unit++;
    }
    String digits =
        value < 99.95
            ? String.format(Locale.ROOT, "%.1f", value)
            : Long.toString(Math.round(value));
    return digits + units.charAt(unit);
  }
}

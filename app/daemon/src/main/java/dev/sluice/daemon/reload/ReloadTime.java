package dev.sluice.daemon.reload;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The time in a {@code reload_time_file}, in the form {@code [YYYY-MM-DD ]HH:MM:SS[Z]}. See
 * docs/reference/commands.md#scheduled-reloads.
 *
 * @param date the day, or null if the time applies to any day
 * @param utc whether the time is in UTC instead of the local time zone
 */
record ReloadTime(@Nullable LocalDate date, LocalTime time, boolean utc) {
  private static final Pattern FORMAT =
      Pattern.compile("(?:(\\d\\d|\\d{4})-(\\d\\d)-(\\d\\d)\\h+)?(\\d\\d:\\d\\d:\\d\\d)(Z?)");

  /**
   * As in strptime(3), the two-digit years from this value to 99 mean 19xx, and lower ones mean
   * 20xx.
   */
  private static final int CENTURY_PIVOT_YEAR = 69;

  /** Parses a line. Returns null if it is not a valid time. */
  static @Nullable ReloadTime parse(String line) {
    Matcher matcher = FORMAT.matcher(line);
    if (!matcher.matches()) {
      return null;
    }
    try {
      LocalDate date =
          matcher.group(1) == null
              ? null
              : LocalDate.of(
                  parseYear(matcher.group(1)),
                  Integer.parseInt(matcher.group(2)),
                  Integer.parseInt(matcher.group(3)));
      return new ReloadTime(date, LocalTime.parse(matcher.group(4)), !matcher.group(5).isEmpty());
    } catch (DateTimeException _) {
      return null;
    }
  }

  private static int parseYear(String digits) {
    int year = Integer.parseInt(digits);
    return digits.length() > 2 ? year : year + (year < CENTURY_PIVOT_YEAR ? 2000 : 1900);
  }

  /**
   * Returns the first occurrence of this time after {@code since}, or null if it has a date and has
   * already passed.
   */
  @Nullable Instant nextOccurrence(Instant since, ZoneId localZone) {
    ZoneId zone = utc ? ZoneOffset.UTC : localZone;
    LocalDate day = date != null ? date : LocalDate.ofInstant(since, zone);
    Instant first = ZonedDateTime.of(day, time, zone).toInstant();
    if (first.isAfter(since)) {
      return first;
    }
    return date != null ? null : ZonedDateTime.of(day.plusDays(1), time, zone).toInstant();
  }
}

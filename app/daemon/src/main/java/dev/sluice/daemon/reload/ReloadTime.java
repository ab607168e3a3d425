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
 * The time in a {@code reload_time_file}; see docs/reference/commands.md#scheduled-reloads.
 *
 * @param date null: any day
 */
record ReloadTime(@Nullable LocalDate date, LocalTime time, boolean utc) {
  private static final Pattern FORM =
      Pattern.compile("(?:(\\d\\d|\\d{4})-(\\d\\d)-(\\d\\d)\\h+)?(\\d\\d:\\d\\d:\\d\\d)(Z?)");

  /** As for strptime(3), a year of two digits is in the last century from this one on. */
  private static final int FIRST_OLD_YEAR = 69;

  /** The time of a line; null: it has none. */
  static @Nullable ReloadTime parse(String line) {
    Matcher form = FORM.matcher(line);
    if (!form.matches()) {
      return null;
    }
    try {
      LocalDate date =
          form.group(1) == null
              ? null
              : LocalDate.of(
                  year(form.group(1)),
                  Integer.parseInt(form.group(2)),
                  Integer.parseInt(form.group(3)));
      return new ReloadTime(date, LocalTime.parse(form.group(4)), !form.group(5).isEmpty());
    } catch (DateTimeException _) {
      return null;
    }
  }

  private static int year(String digits) {
    int year = Integer.parseInt(digits);
    return digits.length() > 2 ? year : year + (year < FIRST_OLD_YEAR ? 2000 : 1900);
  }

  /** The first such moment after another; null: its date has passed. */
  @Nullable Instant after(Instant since, ZoneId local) {
    ZoneId zone = utc ? ZoneOffset.UTC : local;
    LocalDate day = date != null ? date : LocalDate.ofInstant(since, zone);
    Instant first = ZonedDateTime.of(day, time, zone).toInstant();
    if (first.isAfter(since)) {
      return first;
    }
    return date != null ? null : ZonedDateTime.of(day.plusDays(1), time, zone).toInstant();
  }
}

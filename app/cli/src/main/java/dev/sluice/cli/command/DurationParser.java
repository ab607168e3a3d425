package dev.sluice.cli.command;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.input.ChangeRequestParser;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the durations and percentages in option values. Invalid input causes a usage error whose
 * message begins with the argument {@code where}, such as {@code drain: --deadline}.
 */
public final class DurationParser {
  private static final Pattern FRACTIONAL_DURATION =
      Pattern.compile("(\\d{1,6}(?:\\.\\d{1,9})?)(us|ms|s|m|h)");
  private static final Pattern INTEGER_DURATION = Pattern.compile("([1-9]\\d{0,11})([smhd])");
  private static final Pattern PERCENTAGE = Pattern.compile("(\\d{1,3}(?:\\.\\d{1,6})?)%");
  private static final BigDecimal HUNDRED = BigDecimal.valueOf(100);

  private DurationParser() {}

  /**
   * Parses a duration such as {@code 5s}, {@code 1.5s} or {@code 200ms} into nanoseconds. The unit
   * is required.
   */
  public static long nanos(String where, String text) {
    Matcher matcher = FRACTIONAL_DURATION.matcher(text);
    if (!matcher.matches()) {
      throw CommandException.usage(
          where + ": '" + text + "' is not a duration: expected 5s, 1.5s, 200ms, 50us or 2m");
    }
    long unit =
        switch (matcher.group(2)) {
          case "us" -> 1_000L;
          case "ms" -> 1_000_000L;
          case "s" -> 1_000_000_000L;
          case "m" -> 60_000_000_000L;
          default -> 3_600_000_000_000L;
        };
    return new BigDecimal(matcher.group(1))
        .multiply(BigDecimal.valueOf(unit))
        .setScale(0, RoundingMode.HALF_UP)
        .longValueExact();
  }

  /**
   * Parses a positive whole number of seconds, minutes, hours or days, such as {@code 90s} or
   * {@code 7d}, into seconds.
   */
  public static long seconds(String where, String text) {
    Matcher matcher = INTEGER_DURATION.matcher(text);
    if (!matcher.matches()) {
      throw CommandException.usage(
          where + ": '" + text + "' is not a duration: expected 90s, 10m, 1h or 7d");
    }
    long unit =
        switch (matcher.group(2)) {
          case "s" -> 1;
          case "m" -> 60;
          case "h" -> 3_600;
          default -> 86_400;
        };
    long seconds = Long.parseLong(matcher.group(1)) * unit;
    if (seconds > ChangeRequestParser.MAX_DEADLINE_SECONDS) {
      throw CommandException.usage(
          where + ": '" + text + "' is too long: omit the option for no time limit");
    }
    return seconds;
  }

  /** Parses a percentage into a fraction: {@code 5%} gives 0.05. */
  public static double fraction(String where, String text) {
    Matcher matcher = PERCENTAGE.matcher(text);
    if (matcher.matches()) {
      BigDecimal percent = new BigDecimal(matcher.group(1));
      if (percent.compareTo(HUNDRED) <= 0) {
        return percent.doubleValue() / 100;
      }
    }
    throw CommandException.usage(
        where + ": '" + text + "' is not a percentage: expected 5% or 0.5%");
  }
}

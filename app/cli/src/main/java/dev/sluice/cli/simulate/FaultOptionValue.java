package dev.sluice.cli.simulate;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.DurationParser;

/**
 * The parsed value of a fault option of {@code sluice simulate}, in the form {@code
 * WHAT@FROM..UNTIL}, such as {@code a,b@10s..20s}.
 *
 * @param option the option's name, for error messages
 * @param text the value as it was typed
 * @param what the part before the at sign
 * @param from the start in nanoseconds
 * @param until the end in nanoseconds, or -1 if there is none
 */
public record FaultOptionValue(String option, String text, String what, long from, long until) {
  /** Parses a value, and throws {@link CommandException} if it is invalid. */
  public static FaultOptionValue of(String option, String text) {
    int at = text.lastIndexOf('@');
    if (at <= 0) {
      throw usageError(option, text, "the time is missing: add @5s, or @5s..8s for a period");
    }
    String when = text.substring(at + 1);
    int dots = when.indexOf("..");
    long from =
        DurationParser.nanos("simulate: " + option, dots < 0 ? when : when.substring(0, dots));
    long until =
        dots < 0 ? -1 : DurationParser.nanos("simulate: " + option, when.substring(dots + 2));
    if (until >= 0 && until <= from) {
      throw usageError(option, text, "the end is before the start");
    }
    return new FaultOptionValue(option, text, text.substring(0, at), from, until);
  }

  /** Parses a value that must have a single time, and no end. */
  public static FaultOptionValue withoutEnd(String option, String text) {
    FaultOptionValue item = of(option, text);
    if (item.until >= 0) {
      throw item.usageError("this event has no duration: give a single time after the @");
    }
    return item;
  }

  /** Returns a usage error about this value. */
  public CommandException usageError(String why) {
    return usageError(option, text, why);
  }

  private static CommandException usageError(String option, String text, String why) {
    return CommandException.usage("simulate: " + option + " '" + text + "': " + why);
  }
}

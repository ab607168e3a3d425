package dev.sluice.cli.simulate;

import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DurationParser;

/**
 * An option's {@code WHAT@FROM..UNTIL}, in nanoseconds.
 *
 * @param until -1 without an end
 */
public record TimedItem(String option, String text, String what, long from, long until) {
  /** Reads it; a mistake is a {@link CommandException}. */
  public static TimedItem of(String option, String text) {
    int at = text.lastIndexOf('@');
    if (at <= 0) {
      throw bad(option, text, "the time is missing: add @5s, or @5s..8s for a period");
    }
    String when = text.substring(at + 1);
    int dots = when.indexOf("..");
    long from =
        DurationParser.nanos("simulate: " + option, dots < 0 ? when : when.substring(0, dots));
    long until =
        dots < 0 ? -1 : DurationParser.nanos("simulate: " + option, when.substring(dots + 2));
    if (until >= 0 && until <= from) {
      throw bad(option, text, "the end is before the start");
    }
    return new TimedItem(option, text, text.substring(0, at), from, until);
  }

  /** Reads one that has no end. */
  public static TimedItem moment(String option, String text) {
    TimedItem item = of(option, text);
    if (item.until >= 0) {
      throw item.bad("this event has no duration: give a single time after the @");
    }
    return item;
  }

  /** The complaint about it. */
  public CommandException bad(String why) {
    return bad(option, text, why);
  }

  private static CommandException bad(String option, String text, String why) {
    return CommandException.usage("simulate: " + option + " '" + text + "': " + why);
  }
}

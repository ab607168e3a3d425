package dev.sluice.linux;

import java.util.Collection;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Words the counts and shortened lists in messages. Numbers have no thousands separators. */
public final class Wording {
  private Wording() {}

  /** Returns a number with a noun whose plural ends in "s", as in "1 server" or "0 servers". */
  public static String count(long number, String noun) {
    return count(number, noun, noun + "s");
  }

  /** Returns a number with the words that agree with it, as in "2 services differ". */
  public static String count(long number, String singular, String plural) {
    return number + " " + (number == 1 ? singular : plural);
  }

  /** Lists the first {@code max} items and counts the others, as in "a, b, c and 2 more". */
  public static String abbreviate(Collection<String> items, int max) {
    return abbreviate(items, max, Function.identity());
  }

  /** Lists the labels of the first {@code max} items and counts the others. */
  public static <T> String abbreviate(Collection<T> items, int max, Function<T, String> label) {
    return items.stream().limit(max).map(label).collect(Collectors.joining(", "))
        + andMore(items.size() - max);
  }

  /** Returns the end of a shortened list, as in " and 2 more", or "" for a number below 1. */
  public static String andMore(int omitted) {
    return omitted > 0 ? " and " + omitted + " more" : "";
  }
}

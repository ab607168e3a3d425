package dev.sluice.check.protocol;

import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.check.WeightReport.Mode;
import dev.sluice.config.model.check.WeightReport.Weight;
import java.util.Locale;
import java.util.StringTokenizer;
import org.jspecify.annotations.Nullable;

/**
 * A line in the words of HAProxy's {@code agent-check}, read as its {@code
 * tcpcheck_agent_expect_reply} does: of each kind the last word applies, a word that begins with
 * {@code #} ends the line, and other words are skipped. Pure.
 *
 * @param ignored the first word that has no effect; null: all have one
 */
public record AgentAnswer(WeightReport report, @Nullable String ignored) {
  private static final String WEIGHT = "weight:";

  /** HAProxy cuts a percentage here: weight 1 has reached the highest one. */
  private static final int MOST_PERCENT = 100 * WeightReport.MOST_WEIGHT;

  private static final int MOST_IN_HEADER = 65_535;

  /** Reads an agent's line, without its end. */
  public static AgentAnswer of(String line) {
    Weight weight = null;
    Mode mode = null;
    Boolean down = null;
    String ignored = null;
    for (var words = new StringTokenizer(line, " \t,"); words.hasMoreTokens(); ) {
      String word = words.nextToken();
      if (word.startsWith("#")) {
        break;
      }
      String lower = word.toLowerCase(Locale.ROOT);
      switch (lower) {
        case "up" -> down = false;
        case "down", "fail", "stopped" -> down = true;
        case "ready" -> mode = Mode.READY;
        case "drain" -> mode = Mode.DRAIN;
        case "maint" -> mode = Mode.MAINT;
        default -> {
          boolean named = lower.startsWith(WEIGHT);
          boolean weighs = named || (isDigit(lower.charAt(0)) && lower.contains("%"));
          if (weighs) {
            weight = weight(named ? lower.substring(WEIGHT.length()) : lower);
          }
          if (ignored == null && (!weighs || weight == null)) {
            ignored = word;
          }
        }
      }
    }
    return new AgentAnswer(new WeightReport(weight, mode, down), ignored);
  }

  /** Reads the value of a {@code weight_header}: a plain number, or an agent's line. */
  public static AgentAnswer ofHeader(String value) {
    int number = number(value);
    return number >= 0 && number <= MOST_IN_HEADER
        ? new AgentAnswer(new WeightReport(new Weight(number, false), null, null), null)
        : of(value);
  }

  private static @Nullable Weight weight(String text) {
    boolean percent = text.endsWith("%");
    int number = number(percent ? text.substring(0, text.length() - 1) : text);
    if (number < 0 || (!percent && number > WeightReport.MOST_WEIGHT)) {
      return null;
    }
    return new Weight(Math.min(number, MOST_PERCENT), percent);
  }

  /** Decimal digits, as far as an int holds them; -1: the text is something else. */
  private static int number(String text) {
    long number = text.isEmpty() ? -1 : 0;
    for (int i = 0; i < text.length(); i++) {
      if (!isDigit(text.charAt(i))) {
        return -1;
      }
      number = Math.min(10 * number + (text.charAt(i) - '0'), Integer.MAX_VALUE);
    }
    return (int) number;
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }
}

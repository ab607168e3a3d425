package dev.sluice.check.protocol;

import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.check.WeightReport.Mode;
import dev.sluice.config.model.check.WeightReport.Weight;
import java.util.Locale;
import java.util.StringTokenizer;
import org.jspecify.annotations.Nullable;

/**
 * A parsed line of HAProxy's {@code agent-check} protocol, in which a server reports its own weight
 * and state, such as {@code 50% drain}. The value of a {@code weight_header} uses the same syntax.
 *
 * <p>Parsing follows HAProxy's {@code tcpcheck_agent_expect_reply}: the last token of each kind
 * applies, a token that begins with {@code #} ends the line, and unknown tokens are skipped.
 *
 * @param ignored the first token that has no effect, or null if there is none
 */
public record HaproxyAgentResponse(WeightReport report, @Nullable String ignored) {
  private static final String WEIGHT = "weight:";

  /** HAProxy caps a percentage at this value, at which even weight 1 reaches the maximum weight. */
  private static final int MAX_PERCENT = 100 * WeightReport.MAX_WEIGHT;

  private static final int MAX_HEADER_WEIGHT = 65_535;

  /** Parses an agent's line, given without its terminator. */
  public static HaproxyAgentResponse of(String line) {
    Weight weight = null;
    Mode mode = null;
    Boolean down = null;
    String ignored = null;
    for (var tokens = new StringTokenizer(line, " \t,"); tokens.hasMoreTokens(); ) {
      String token = tokens.nextToken();
      if (token.startsWith("#")) {
        break;
      }
      String lower = token.toLowerCase(Locale.ROOT);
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
            ignored = token;
          }
        }
      }
    }
    return new HaproxyAgentResponse(new WeightReport(weight, mode, down), ignored);
  }

  /**
   * Parses the value of a {@code weight_header}, which is either a plain number or an agent's line.
   */
  public static HaproxyAgentResponse ofHeader(String value) {
    int number = number(value);
    return number >= 0 && number <= MAX_HEADER_WEIGHT
        ? new HaproxyAgentResponse(new WeightReport(new Weight(number, false), null, null), null)
        : of(value);
  }

  private static @Nullable Weight weight(String text) {
    boolean percent = text.endsWith("%");
    int number = number(percent ? text.substring(0, text.length() - 1) : text);
    if (number < 0 || (!percent && number > WeightReport.MAX_WEIGHT)) {
      return null;
    }
    return new Weight(Math.min(number, MAX_PERCENT), percent);
  }

  /**
   * Parses a decimal number, capped at {@link Integer#MAX_VALUE}. Returns -1 if the text is not a
   * number.
   */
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

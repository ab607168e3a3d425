package dev.sluice.config.table;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Produces the advice for a number that is followed by a unit, as in {@code slow_start 5 min}. The
 * parser ignores the unit, so the advice gives the converted value to write instead.
 */
final class UnitSuffixAdvice {
  private static final Map<String, String> SECONDS_PER_UNIT =
      Map.of(
          "ms|msec", "0.001",
          "s|secs?|seconds?", "1",
          "m|mins?|minutes?", "60",
          "h|hours?", "3600");
  private static final Map<String, String> FACTORS = Map.of("[kK]", "1000", "M", "1000000");
  private static final Pattern RANGE = Pattern.compile("([\\d.]+?)\\.\\.([\\d.]+)( s)?");

  private UnitSuffixAdvice() {}

  /**
   * Returns advice that says what the line means without the unit, and what to write instead.
   *
   * @param tokens all tokens of the line
   * @param value the value that the parser has read
   * @return the advice, or empty unless the line consists of a keyword, a number and one more token
   */
  static Optional<String> of(String keyword, String syntax, List<String> tokens, Object value) {
    Matcher range = RANGE.matcher(syntax);
    if (tokens.size() != 3
        || !tokens.get(1).matches("\\d{1,10}(\\.\\d{1,6})?")
        || !range.matches()) {
      return Optional.empty();
    }
    boolean seconds = value instanceof Duration && range.group(3) != null;
    String number = tokens.get(1);
    String unit = tokens.get(2);
    String advice =
        (seconds ? SECONDS_PER_UNIT : FACTORS)
            .entrySet().stream()
                .filter(entry -> unit.matches(entry.getKey()))
                .map(entry -> new BigDecimal(number).multiply(new BigDecimal(entry.getValue())))
                .filter(meant -> meant.compareTo(new BigDecimal(range.group(1))) >= 0)
                .filter(meant -> meant.compareTo(new BigDecimal(range.group(2))) <= 0)
                .findAny()
                .map(meant ->
                    "for %s %s, write: %s %s"
                        .formatted(
                            number, unit, keyword, meant.stripTrailingZeros().toPlainString()))
                .orElse("the syntax is: " + keyword + " " + syntax);
    return Optional.of("the value now means " + number + (seconds ? " s" : "") + "; " + advice);
  }
}

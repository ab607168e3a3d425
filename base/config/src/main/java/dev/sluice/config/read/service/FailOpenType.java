package dev.sluice.config.read.service;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the value of {@code fail_open BELOW [UNTIL]}. If fewer than BELOW servers are up, all
 * servers get traffic until UNTIL servers are up. Each threshold is a number of servers or a
 * percentage.
 */
final class FailOpenType implements ValueType<PoolPolicy.FailOpen> {
  static final FailOpenType TYPE = new FailOpenType();

  private FailOpenType() {}

  @Override
  public String syntax() {
    return "NUMBER|PERCENT% [NUMBER|PERCENT%]";
  }

  @Override
  public PoolPolicy.@Nullable FailOpen read(LineArguments args) {
    ConfigToken first = args.require("a number of servers, or a percentage");
    PoolPolicy.Share below = first == null ? null : parseThreshold(args, first);
    if (below == null) {
      return null;
    }
    ConfigToken second = args.poll();
    PoolPolicy.Share until = second == null ? below : parseThreshold(args, second);
    if (until == null) {
      return null;
    }
    boolean comparable = below.percent() == until.percent();
    if (second != null && comparable && until.value() < below.value()) {
      args.invalid(
          second,
          "out-of-range",
          until + " is less than " + below,
          "the end threshold must not be below the start threshold");
      return null;
    }
    return new PoolPolicy.FailOpen(below, until);
  }

  static PoolPolicy.@Nullable Share parseThreshold(LineArguments args, ConfigToken word) {
    boolean percent = word.text().endsWith("%");
    String digits = percent ? word.text().substring(0, word.text().length() - 1) : word.text();
    int max = percent ? 100 : 1_000_000;
    int value = digits.matches("\\d{1,7}") ? Integer.parseInt(digits) : 0;
    if (value < 1 || value > max) {
      args.invalid(
          word,
          "out-of-range",
          "'" + word.text() + "' is not a number of servers",
          "a number from 1 on, or 1% to 100%");
      return null;
    }
    return new PoolPolicy.Share(value, percent);
  }

  /** Returns examples of valid values, for tests. */
  @Override
  public List<String> validExamples() {
    return List.of("1", "2 3", "50%", "25% 50%", "1 50%");
  }

  /** Returns examples of invalid values, for tests. */
  @Override
  public List<String> invalidExamples() {
    return List.of("0", "101%", "x", "3 2", "2 x");
  }
}

package dev.sluice.check;

/** Formats durations for the messages of health checks, such as "no connection within 5 s". */
final class CheckDurationFormatter {
  private CheckDurationFormatter() {}

  /** Formats a duration as {@code 5 s}, {@code 0.5 s} or {@code 12 ms}. */
  static String format(long nanos) {
    long millis = nanos / 1_000_000;
    if (millis < 100) {
      return millis + " ms";
    }
    return millis % 1000 == 0
        ? millis / 1000 + " s"
        : java.math.BigDecimal.valueOf(millis, 3).stripTrailingZeros().toPlainString() + " s";
  }
}

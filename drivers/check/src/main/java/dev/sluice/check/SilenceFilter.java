package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * {@code any_answer}: a program that has never answered may not do so by design, so its silence
 * passes. One answer shows nothing, as a program that ends closes its connections, too.
 */
final class SilenceFilter {
  private static final int ANSWERS = 2;

  private int missing = ANSWERS;

  private SilenceFilter() {}

  /** Null: the check awaits no such answer. */
  static @Nullable SilenceFilter of(Checker checker) {
    return checker instanceof Checker.Tcp tcp && tcp.anyAnswer() ? new SilenceFilter() : null;
  }

  /** The outcome as it counts. */
  CheckOutcome apply(CheckOutcome outcome) {
    if (missing == 0) {
      return outcome;
    }
    missing = outcome.passed() && outcome.connectNanos() >= 0 ? missing - 1 : ANSWERS;
    return outcome.silent()
        ? new CheckOutcome(
            true,
            null,
            "connected; the missing answer is ignored until the program has answered twice in a row",
            outcome.connectNanos(),
            -1,
            outcome.totalNanos())
        : outcome;
  }
}

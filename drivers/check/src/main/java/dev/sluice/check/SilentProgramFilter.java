package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * Treats a missing response as a pass for an {@code any_answer} check, until the program has
 * responded twice in a row. Some programs never respond to an empty connection by design. One
 * response proves nothing, because a program that exits also closes its connections.
 *
 * <p>{@link CheckScheduler} applies the filter to each outcome, on the check thread.
 */
final class SilentProgramFilter {
  private static final int REQUIRED_RESPONSES = 2;

  private int responsesNeeded = REQUIRED_RESPONSES;

  private SilentProgramFilter() {}

  /** Returns the filter for a check, or null if the check does not have {@code any_answer}. */
  static @Nullable SilentProgramFilter of(Checker checker) {
    return checker instanceof Checker.Tcp tcp && tcp.anyAnswer() ? new SilentProgramFilter() : null;
  }

  /** Returns the outcome, or a pass in place of a silence that is ignored. */
  CheckOutcome apply(CheckOutcome outcome) {
    if (responsesNeeded == 0) {
      return outcome;
    }
    responsesNeeded =
        outcome.passed() && outcome.connectNanos() >= 0 ? responsesNeeded - 1 : REQUIRED_RESPONSES;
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

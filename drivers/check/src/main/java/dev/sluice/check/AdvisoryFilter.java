package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * {@code advisory}: turns failures into passes until the server has shown that the check suits it.
 * Silence passes a UDP check, and so does a lost error. One pass therefore shows nothing.
 */
final class AdvisoryFilter {
  private static final int PASSES = 2;

  /**
   * A server that listens on the virtual address alone refuses all tries, but for those whose
   * errors its rate limit suppresses, or that it misses while it reboots.
   */
  private static final int PASSES_AFTER_FAILURE = 15;

  private final Checker.Udp check;
  private int missing = PASSES;

  private AdvisoryFilter(Checker.Udp check) {
    this.check = check;
  }

  /**
   * Null: the check is not advisory.
   *
   * @param before that of the check which it replaces
   */
  static @Nullable AdvisoryFilter of(Checker checker, @Nullable AdvisoryFilter before) {
    if (!(checker instanceof Checker.Udp udp) || !udp.isAdvisory()) {
      return null;
    }
    var filter = new AdvisoryFilter(udp);
    if (before != null
        && before.check.connection().address().equals(udp.connection().address())
        && before.check.connection().port() == udp.connection().port()) {
      filter.missing = before.missing;
    }
    return filter;
  }

  /** The outcome as it counts. */
  CheckOutcome apply(CheckOutcome outcome) {
    if (missing == 0) {
      return outcome;
    }
    if (outcome.passed()) {
      missing--;
      return outcome;
    }
    missing = check.advisory() == Checker.Advisory.DIRECT ? PASSES_AFTER_FAILURE : PASSES;
    String evidence = outcome.evidence() + "; ignored until the server has passed this check";
    return new CheckOutcome(true, null, evidence, -1, -1, outcome.totalNanos());
  }
}

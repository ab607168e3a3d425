package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * Implements the option {@code advisory} of UDP checks: failures are turned into passes until the
 * server has passed twice in a row, which shows that the check suits the server. One pass proves
 * nothing, because a UDP check also passes on silence, and therefore when an ICMP error is lost.
 *
 * <p>{@link CheckScheduler} applies the filter to each outcome, on the check thread.
 */
final class AdvisoryCheckFilter {
  private static final int PASSES = 2;

  private final Checker.Udp check;
  private int passesNeeded = PASSES;

  /**
   * Whether the server refused a check and may be listening only on the VIP. Failures are then
   * ignored for good: such a server is also silent while it is switched off, so no number of passes
   * proves that the check suits it.
   */
  private boolean unsuited;

  private AdvisoryCheckFilter(Checker.Udp check) {
    this.check = check;
  }

  /**
   * Returns the filter for a check, or null if the check is not advisory.
   *
   * @param before the filter of the check that this one replaces, whose progress is kept if the
   *     server and the option are the same
   */
  static @Nullable AdvisoryCheckFilter of(Checker checker, @Nullable AdvisoryCheckFilter before) {
    if (!(checker instanceof Checker.Udp udp) || !udp.isAdvisory()) {
      return null;
    }
    var filter = new AdvisoryCheckFilter(udp);
    if (before != null
        && before.check.advisory() == udp.advisory()
        && before.check.connection().address().equals(udp.connection().address())
        && before.check.connection().port() == udp.connection().port()) {
      filter.passesNeeded = before.passesNeeded;
      filter.unsuited = before.unsuited;
    }
    return filter;
  }

  /** Returns the outcome, or a pass in place of a failure that is ignored. */
  CheckOutcome apply(CheckOutcome outcome) {
    if (passesNeeded == 0) {
      return outcome;
    }
    if (outcome.passed()) {
      passesNeeded -= unsuited ? 0 : 1;
      return outcome;
    }
    passesNeeded = PASSES;
    unsuited |= check.advisory() == Checker.Advisory.DIRECT && outcome.refused();
    String evidence =
        outcome.evidence()
            + (unsuited
                ? "; ignored, as the server may listen on the virtual address alone"
                : "; ignored until the server has passed this check");
    return new CheckOutcome(true, null, evidence, -1, -1, outcome.totalNanos());
  }
}

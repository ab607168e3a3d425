package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * {@code advisory}: turns failures into passes until the server has shown that the check suits it.
 * Silence passes a UDP check, and so does a lost error. One pass therefore shows nothing.
 */
final class AdvisoryFilter {
  private static final int PASSES = 2;

  private final Checker.Udp check;
  private int missing = PASSES;

  /**
   * The server may listen on the virtual address alone. No number of passes disproves that, as such
   * a server is silent too while it is switched off.
   */
  private boolean unsuited;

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
        && before.check.advisory() == udp.advisory()
        && before.check.connection().address().equals(udp.connection().address())
        && before.check.connection().port() == udp.connection().port()) {
      filter.missing = before.missing;
      filter.unsuited = before.unsuited;
    }
    return filter;
  }

  /** The outcome as it counts. */
  CheckOutcome apply(CheckOutcome outcome) {
    if (missing == 0) {
      return outcome;
    }
    if (outcome.passed()) {
      missing -= unsuited ? 0 : 1;
      return outcome;
    }
    missing = PASSES;
    unsuited |= check.advisory() == Checker.Advisory.DIRECT && outcome.refused();
    String evidence =
        outcome.evidence()
            + (unsuited
                ? "; ignored, as the server may listen on the virtual address alone"
                : "; ignored until the server has passed this check");
    return new CheckOutcome(true, null, evidence, -1, -1, outcome.totalNanos());
  }
}

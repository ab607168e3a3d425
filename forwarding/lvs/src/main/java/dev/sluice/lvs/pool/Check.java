package dev.sluice.lvs.pool;

import dev.sluice.config.model.check.Checker;
import org.jspecify.annotations.Nullable;

/**
 * The state of one checker of a {@link Member}.
 *
 * @param held alpha and no verdict yet: counts as down
 * @param last null: never heard of
 * @param verifiedNanos a check that began at this time or later has ended
 */
record Check(Checker checker, boolean held, @Nullable Said last, long verifiedNanos) {
  static final long NEVER = Long.MIN_VALUE;

  /** The part of a {@link PoolInput.Verdict} that is kept. */
  record Said(
      boolean decided,
      boolean up,
      boolean turning,
      @Nullable Integer dynamicWeight,
      String evidence) {
    static Said of(PoolInput.Verdict v) {
      return new Said(v.decided(), v.up(), v.turning(), v.dynamicWeight(), v.evidence());
    }

    /** Whether the checker has not tried yet: as if nobody had said anything. */
    boolean nothing() {
      return !decided && !turning && dynamicWeight == null && evidence.isEmpty();
    }
  }

  /** One without a verdict. */
  Check(Checker checker, boolean held) {
    this(checker, held, null, NEVER);
  }

  /** Whether it asks the server, and has not done so to the end since that time. */
  boolean unverifiedSince(long nanos) {
    return (verifiedNanos == NEVER || verifiedNanos < nanos)
        && !(checker instanceof Checker.FileValue);
  }

  boolean decided() {
    return last != null && last.decided();
  }

  boolean up() {
    if (last == null || !last.decided()) {
      return !held;
    }
    return last.up();
  }

  boolean turning() {
    return last != null && last.turning();
  }
}

package dev.sluice.lvs.pool;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one checker of a {@link Member}.
 *
 * @param held alpha and no verdict yet: counts as down
 * @param last null: never heard of
 * @param verifiedNanos a check that began at this time or later has ended
 * @param spared it is down and counts as up: see {@link LastServer}
 */
record Check(
    Checker checker, boolean held, @Nullable Said last, long verifiedNanos, boolean spared) {
  static final long NEVER = Long.MIN_VALUE;

  /** The part of a {@link PoolInput.Verdict} that is kept. */
  record Said(
      boolean decided,
      boolean up,
      boolean turning,
      @Nullable Integer dynamicWeight,
      String evidence,
      boolean refusing,
      WeightReport report) {
    /** An agent never has a verdict: only its report is kept. */
    static Said of(PoolInput.Verdict v) {
      return v.checker().isAgent()
          ? new Said(
              /* decided= */ false,
              /* up= */ true,
              /* turning= */ false,
              /* dynamicWeight= */ null,
              "",
              /* refusing= */ false,
              v.report())
          : new Said(
              v.decided(),
              v.up(),
              v.turning(),
              v.dynamicWeight(),
              v.evidence(),
              v.refusing(),
              v.report());
    }

    /** What is left of it when a reload replaces its checker. */
    Said keptFor(Checker before, Checker after) {
      return new Said(
          decided,
          up,
          turning,
          after.movesWeight() ? dynamicWeight : null,
          evidence,
          refusing,
          Objects.equals(before.reporter(), after.reporter()) ? report : WeightReport.NONE);
    }

    /** Whether the checker has not tried yet: as if nobody had said anything. */
    boolean nothing() {
      return !decided
          && !turning
          && dynamicWeight == null
          && evidence.isEmpty()
          && report.isEmpty();
    }
  }

  /** One without a verdict. */
  Check(Checker checker, boolean held) {
    this(checker, held, null, NEVER);
  }

  /** One that is not spared. */
  Check(Checker checker, boolean held, @Nullable Said last, long verifiedNanos) {
    this(checker, held, last, verifiedNanos, false);
  }

  /** Spared or not, as far as it is advisory and down. */
  Check sparing(boolean wanted) {
    boolean now = wanted && checker.isAdvisory() && last != null && last.decided() && !last.up();
    return now == spared ? this : new Check(checker, held, last, verifiedNanos, now);
  }

  /** Whether it is down because this port refuses; port 0 stands for any. */
  boolean isRefusedBy(RealKey server) {
    Checker.Connection to = checker.tcpTarget();
    return last != null
        && last.refusing()
        && to != null
        && to.address().equals(server.address())
        && (server.port() == 0 || to.port() == server.port());
  }

  /** Whether it checks the server, and has not done so to the end since that time. */
  boolean unverifiedSince(long nanos) {
    return (verifiedNanos == NEVER || verifiedNanos < nanos)
        && !(checker instanceof Checker.FileValue)
        && !checker.isAgent();
  }

  boolean decided() {
    return last != null && last.decided();
  }

  /** Whether its first verdict is still to come. */
  boolean pending() {
    return !decided() && !checker.isAgent();
  }

  /** The weight of a script, or the difference of a file, as long as it passes; null: none. */
  @Nullable Integer dynamicWeight() {
    return last != null && up() ? last.dynamicWeight() : null;
  }

  WeightReport report() {
    return last == null ? WeightReport.NONE : last.report();
  }

  boolean up() {
    if (last == null || !last.decided()) {
      return !held || checker.isAgent();
    }
    return last.up() || spared;
  }

  boolean turning() {
    return spared || (last != null && last.turning());
  }
}

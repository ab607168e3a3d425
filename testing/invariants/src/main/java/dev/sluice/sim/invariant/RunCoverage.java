package dev.sluice.sim.invariant;

import java.util.EnumMap;
import java.util.Map;

/**
 * Coverage counters of simulator runs: how often each invariant was applied, each excuse was used,
 * and each interesting state was reached. The counts show that the random scenarios reach the
 * situations in which bugs hide.
 *
 * <p>Each run fills its own instance, and a search adds them up. The class is not thread-safe.
 */
public final class RunCoverage {
  /**
   * A state that the random scenarios should reach. The constants' names appear in the simulator's
   * output.
   */
  public enum CoveragePoint {
    /**
     * A live director passed a connection to a director that did not know it yet, and the
     * connection survived.
     */
    CONNECTION_FOLLOWED,
    /** A connection survived a move between two masters that met again after a split brain. */
    SPLIT_HEALED_WITH_CONNECTION,
    CONNECTION_SURVIVED_FAILURE,
    PREEMPTION,
    RESUMED_AFTER_KILL,
    GAVE_WAY,
    GAVE_WAY_FOR_QUORUM,
    DRIFT_REPORTED,
    CHANGE_CONFIRMED,
    CHANGE_LOST,
    CAUGHT_UP_BEFORE_PREEMPTING,
    HANDOVER_DONE,
    HANDOVER_REFUSED,
    /** A call of a former master has taken effect after it had given way. */
    FLOATING_ADDRESS_TAKEN_LATE,
    SERVER_DRAINED,
    SERVER_UP,
    SERVER_PAUSED,
    CONNECTION_REDISPATCHED,
    SITE_EMPTY,
    EVERY_SITE_DRAINED
  }

  private final Map<CoveragePoint, Long> landmarks = new EnumMap<>(CoveragePoint.class);
  private final Map<Excuse, Long> excuses = new EnumMap<>(Excuse.class);

  private final Map<Excuse, Long> stalls = new EnumMap<>(Excuse.class);
  private final Map<Invariant, Long> applied = new EnumMap<>(Invariant.class);

  /** Creates counters that are all zero. */
  public RunCoverage() {}

  void recordReached(CoveragePoint landmark) {
    landmarks.merge(landmark, 1L, Long::sum);
  }

  /** An invariant has met a case in which it could have failed. */
  void recordApplied(Invariant invariant) {
    applied.merge(invariant, 1L, Long::sum);
  }

  void recordExcusedFailure(Excuse excuse) {
    excuses.merge(excuse, 1L, Long::sum);
  }

  void recordExcusedStall(Excuse excuse) {
    stalls.merge(excuse, 1L, Long::sum);
  }

  /** How often it was applied. */
  public long count(Invariant invariant) {
    return applied.getOrDefault(invariant, 0L);
  }

  /** How often it was reached. */
  public long count(CoveragePoint landmark) {
    return landmarks.getOrDefault(landmark, 0L);
  }

  /** How many clients failed for this reason. */
  public long count(Excuse excuse) {
    return excuses.getOrDefault(excuse, 0L);
  }

  /** How many clients stalled for more than 2 s for this reason, and went on. */
  public long stalls(Excuse excuse) {
    return stalls.getOrDefault(excuse, 0L);
  }

  /** Adds those of another run. */
  public void add(RunCoverage other) {
    other.applied.forEach((invariant, count) -> applied.merge(invariant, count, Long::sum));
    other.landmarks.forEach((landmark, count) -> landmarks.merge(landmark, count, Long::sum));
    other.stalls.forEach((excuse, count) -> stalls.merge(excuse, count, Long::sum));
    other.excuses.forEach((excuse, count) -> excuses.merge(excuse, count, Long::sum));
  }
}

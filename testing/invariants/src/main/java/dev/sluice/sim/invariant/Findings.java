package dev.sluice.sim.invariant;

import java.util.EnumMap;
import java.util.Map;

/** Counts what runs have come across, to show that they get to where faults hide. */
public final class Findings {
  /** A state worth reaching. */
  public enum Landmark {
    /** A living director passed it to one that did not know it yet, and it went on. */
    CONNECTION_FOLLOWED,
    /** The same after two masters have met again. */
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

  private final Map<Landmark, Long> landmarks = new EnumMap<>(Landmark.class);
  private final Map<Excuse, Long> excuses = new EnumMap<>(Excuse.class);

  private final Map<Excuse, Long> stalls = new EnumMap<>(Excuse.class);
  private final Map<Invariant, Long> applied = new EnumMap<>(Invariant.class);

  /** Nothing yet. */
  public Findings() {}

  void reach(Landmark landmark) {
    landmarks.merge(landmark, 1L, Long::sum);
  }

  /** An invariant has met a case in which it could have failed. */
  void apply(Invariant invariant) {
    applied.merge(invariant, 1L, Long::sum);
  }

  void excuse(Excuse excuse) {
    excuses.merge(excuse, 1L, Long::sum);
  }

  void stall(Excuse excuse) {
    stalls.merge(excuse, 1L, Long::sum);
  }

  /** How often it was applied. */
  public long count(Invariant invariant) {
    return applied.getOrDefault(invariant, 0L);
  }

  /** How often it was reached. */
  public long count(Landmark landmark) {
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
  public void add(Findings other) {
    other.applied.forEach((invariant, count) -> applied.merge(invariant, count, Long::sum));
    other.landmarks.forEach((landmark, count) -> landmarks.merge(landmark, count, Long::sum));
    other.stalls.forEach((excuse, count) -> stalls.merge(excuse, count, Long::sum));
    other.excuses.forEach((excuse, count) -> excuses.merge(excuse, count, Long::sum));
  }
}

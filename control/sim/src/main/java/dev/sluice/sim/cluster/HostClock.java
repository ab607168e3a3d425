package dev.sluice.sim.cluster;

import dev.sluice.director.port.ClockReading;
import java.time.Instant;
import java.util.SplittableRandom;

/**
 * The monotonic clock and the wall clock of a simulated host. Both are derived from the true
 * simulation time of the {@link DiscreteEventScheduler}, with a seeded offset and drift, so that
 * the hosts disagree slightly as real ones do.
 */
final class HostClock {
  private static final long MILLION = 1_000_000;
  private static final long EPOCH_MILLIS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  private final DiscreteEventScheduler scheduler;
  private final long partsPerMillion;
  private final long offset;
  private long wallOffsetMillis;

  HostClock(DiscreteEventScheduler scheduler, double skew, SplittableRandom random) {
    this.scheduler = scheduler;
    long maxPpm = Math.round(skew * MILLION);
    partsPerMillion = random.nextLong(-maxPpm, maxPpm + 1);
    offset = maxPpm == 0 ? 0 : random.nextLong(1_000 * DiscreteEventScheduler.SECOND);
    wallOffsetMillis = maxPpm == 0 ? 0 : random.nextLong(-2_000, 2_000);
  }

  /** Returns the current reading of the host's monotonic clock. */
  long nanos() {
    return toHostTime(scheduler.now());
  }

  /** Converts a simulation time to the reading of the host's monotonic clock. */
  long toHostTime(long trueNanos) {
    return offset + trueNanos + trueNanos * partsPerMillion / MILLION;
  }

  /** Returns the simulation time at which the host's monotonic clock has reached a deadline. */
  long toSimulationTime(long deadline) {
    if (deadline == DiscreteEventScheduler.NEVER || partsPerMillion == 0) {
      return deadline == DiscreteEventScheduler.NEVER ? deadline : deadline - offset;
    }
    // The extra 3 ns cover rounding errors, so that a timer never fires before its deadline.
    return (long) ((deadline - offset) / (1 + (double) partsPerMillion / MILLION)) + 3;
  }

  ClockReading moment() {
    long nanos = nanos();
    return new ClockReading(nanos, EPOCH_MILLIS + wallOffsetMillis + (nanos - offset) / MILLION);
  }

  /** Sets the wall clock forward or back. The monotonic clock is not affected. */
  void step(long millis) {
    wallOffsetMillis += millis;
  }
}

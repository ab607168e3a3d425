package dev.sluice.sim.cluster;

import dev.sluice.director.port.Moment;
import java.time.Instant;
import java.util.SplittableRandom;

/** A machine's clocks, which run a little fast or slow. */
final class MachineClock {
  private static final long MILLION = 1_000_000;
  private static final long EPOCH_MILLIS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  private final Scheduler scheduler;
  private final long partsPerMillion;
  private final long offset;
  private long wallOffsetMillis;

  MachineClock(Scheduler scheduler, double skew, SplittableRandom random) {
    this.scheduler = scheduler;
    long most = Math.round(skew * MILLION);
    partsPerMillion = random.nextLong(-most, most + 1);
    offset = most == 0 ? 0 : random.nextLong(1_000 * Scheduler.SECOND);
    wallOffsetMillis = most == 0 ? 0 : random.nextLong(-2_000, 2_000);
  }

  /** The monotonic clock. */
  long nanos() {
    return at(scheduler.now());
  }

  /** What the monotonic clock shows at a true time. */
  long at(long trueNanos) {
    return offset + trueNanos + trueNanos * partsPerMillion / MILLION;
  }

  /** The true time at which the monotonic clock has reached a deadline. */
  long when(long deadline) {
    if (deadline == Scheduler.NEVER || partsPerMillion == 0) {
      return deadline == Scheduler.NEVER ? deadline : deadline - offset;
    }
    return (long) ((deadline - offset) / (1 + (double) partsPerMillion / MILLION)) + 3;
  }

  Moment moment() {
    long nanos = nanos();
    return new Moment(nanos, EPOCH_MILLIS + wallOffsetMillis + (nanos - offset) / MILLION);
  }

  void step(long millis) {
    wallOffsetMillis += millis;
  }
}

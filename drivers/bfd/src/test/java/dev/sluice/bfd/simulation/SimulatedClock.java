package dev.sluice.bfd.simulation;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;

/** A made-up clock with the events planned on it, and the random numbers of a run. */
final class SimulatedClock {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1_000 * MILLI;

  private record Planned(long at, long number, Runnable what) {}

  final Random random;
  private final PriorityQueue<Planned> plan =
      new PriorityQueue<>(Comparator.comparingLong(Planned::at).thenComparingLong(Planned::number));
  private long now;
  private long planned;

  SimulatedClock(long seed) {
    random = new Random(seed);
  }

  long now() {
    return now;
  }

  void after(long nanos, Runnable what) {
    at(now + nanos, what);
  }

  void at(long time, Runnable what) {
    plan.add(new Planned(Math.max(now, time), planned++, what));
  }

  /** Lets so much time pass. */
  void pass(long nanos) {
    long end = now + nanos;
    for (Planned next = plan.peek(); next != null && next.at() <= end; next = plan.peek()) {
      plan.remove(next);
      now = next.at();
      next.what().run();
    }
    now = end;
  }

  long between(long least, long most) {
    return least + (long) (random.nextDouble() * (most - least));
  }

  boolean chance(double probability) {
    return random.nextDouble() < probability;
  }
}

package dev.sluice.cli.simulate.fabric;

import java.util.PriorityQueue;

/** A made-up clock, in nanoseconds, and what is due by it. Ties go in the order of their entry. */
final class Agenda {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1000 * MILLI;

  /** A time that never comes. */
  static final long NEVER = Long.MAX_VALUE;

  private record Entry(long at, long number, Runnable task) implements Comparable<Entry> {
    @Override
    public int compareTo(Entry other) {
      return at == other.at ? Long.compare(number, other.number) : Long.compare(at, other.at);
    }
  }

  private final PriorityQueue<Entry> entries = new PriorityQueue<>();
  private long now;
  private long entered;

  long now() {
    return now;
  }

  void at(long nanos, Runnable task) {
    entries.add(new Entry(Math.max(now, nanos), entered++, task));
  }

  void after(long nanos, Runnable task) {
    at(now + nanos, task);
  }

  /** Does all that is due at the next moment; false: there is none before the end. */
  boolean nextMoment(long end) {
    if (entries.isEmpty() || entries.element().at >= end) {
      return false;
    }
    now = entries.element().at;
    while (!entries.isEmpty() && entries.element().at == now) {
      entries.remove().task.run();
    }
    return true;
  }
}

package dev.sluice.plane.xdp;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The simulated time, the chance and the log of one {@link History}. */
final class EventQueue {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1_000 * MILLI;

  final SplittableRandom random;
  final StringBuilder log = new StringBuilder();

  private record Event(long at, long order, Runnable action) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
  private final boolean logs;
  private long now;
  private long order;

  EventQueue(long seed, boolean logs) {
    random = new SplittableRandom(seed);
    this.logs = logs;
  }

  long now() {
    return now;
  }

  void after(long nanos, Runnable action) {
    events.add(new Event(now + nanos, order++, action));
  }

  /** Runs the action as soon as the condition holds. */
  void when(BooleanSupplier condition, Runnable action) {
    after(20 * MILLI, condition.getAsBoolean() ? action : () -> when(condition, action));
  }

  void runUntil(BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      Event next = events.remove();
      now = next.at;
      next.action.run();
    }
  }

  @SafeVarargs
  final <T> T pick(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  /** Returns a time below the limit. Each order of magnitude from 0.1 ms on is equally likely. */
  long upTo(long nanos) {
    return (long) Math.exp(random.nextDouble(Math.log(MILLI / 10.0), Math.log((double) nanos)));
  }

  void note(Supplier<String> line) {
    if (logs) {
      log.append("%9.4f %s%n".formatted((double) now / SECOND, line.get()));
    }
  }
}

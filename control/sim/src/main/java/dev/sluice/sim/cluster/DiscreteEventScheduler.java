package dev.sluice.sim.cluster;

import java.util.PriorityQueue;

/**
 * The discrete-event scheduler of a simulation, and its only source of time. It keeps tasks in a
 * priority queue, and {@link #runUntil} jumps from one task's time to the next on the calling
 * thread. Tasks with the same time run in the order in which they were scheduled, which makes runs
 * deterministic.
 */
final class DiscreteEventScheduler {
  static final long NEVER = Long.MAX_VALUE;
  static final long MILLI = 1_000_000;
  static final long SECOND = 1_000 * MILLI;

  /** If more tasks than this run at one instant, the code under test is assumed to loop forever. */
  private static final int MAX_TASKS_PER_INSTANT = 1_000_000;

  private final PriorityQueue<Entry> queue = new PriorityQueue<>(64);
  private long now;
  private long nextSequence;

  private record Entry(long at, long order, Runnable task) implements Comparable<Entry> {
    @Override
    public int compareTo(Entry other) {
      return at != other.at ? Long.compare(at, other.at) : Long.compare(order, other.order);
    }
  }

  long now() {
    return now;
  }

  void at(long nanos, Runnable task) {
    queue.add(new Entry(Math.max(now, nanos), nextSequence++, task));
  }

  void after(long nanos, Runnable task) {
    at(now + nanos, task);
  }

  void runUntil(long end, Runnable afterEachMoment) {
    int atOnce = 0;
    for (Entry next = queue.peek(); next != null && next.at <= end; next = queue.peek()) {
      queue.remove();
      now = next.at;
      next.task.run();
      Entry following = queue.peek();
      if (following == null || following.at > now) {
        atOnce = 0;
        afterEachMoment.run();
      } else if (++atOnce > MAX_TASKS_PER_INSTANT) {
        throw new IllegalStateException("time stands still: a deadline does not move");
      }
    }
    now = Math.max(now, end);
  }

  /**
   * A task with one adjustable deadline. Postponing it is cheap, because the queued entry stays and
   * reschedules itself when it fires too early.
   */
  final class Timer implements Runnable {
    private final Runnable task;
    private long deadline = NEVER;

    /**
     * The time of the scheduler's queue entry that is valid for this timer. Entries with another
     * time are stale and do nothing.
     */
    private long queuedFor = NEVER;

    Timer(Runnable task) {
      this.task = task;
    }

    void set(long nanos) {
      deadline = Math.max(now, nanos);
      if (deadline < queuedFor) {
        queuedFor = deadline;
        at(deadline, this);
      }
    }

    /** Moves the deadline to the given time, unless it is earlier already. */
    void advance(long nanos) {
      set(Math.min(deadline, nanos));
    }

    void cancel() {
      deadline = NEVER;
    }

    @Override
    public void run() {
      if (queuedFor != now) {
        return;
      }
      queuedFor = NEVER;
      if (deadline > now) {
        set(deadline);
      } else {
        deadline = NEVER;
        task.run();
      }
    }
  }
}

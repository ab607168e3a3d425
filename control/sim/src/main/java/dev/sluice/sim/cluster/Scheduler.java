package dev.sluice.sim.cluster;

import java.util.PriorityQueue;

/** The one clock of a run. Tasks of the same moment run in the order of their entry. */
final class Scheduler {
  static final long NEVER = Long.MAX_VALUE;
  static final long MILLI = 1_000_000;
  static final long SECOND = 1_000 * MILLI;

  /** More tasks in one moment than this mean that the code under test spins. */
  private static final int MOST_AT_ONCE = 1_000_000;

  private final PriorityQueue<Entry> queue = new PriorityQueue<>(64);
  private long now;
  private long entries;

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
    queue.add(new Entry(Math.max(now, nanos), entries++, task));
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
      } else if (++atOnce > MOST_AT_ONCE) {
        throw new IllegalStateException("time stands still: a deadline does not move");
      }
    }
    now = Math.max(now, end);
  }

  /** A task with one deadline, which is cheap to postpone. */
  final class Timer implements Runnable {
    private final Runnable task;
    private long deadline = NEVER;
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

    /** Sets it unless it is due earlier. */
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

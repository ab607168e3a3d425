package dev.sluice.sim.cluster;

import java.util.ArrayDeque;
import java.util.SplittableRandom;

/**
 * Models one thread of a daemon as a task queue on the {@link DiscreteEventScheduler}; no real
 * thread is involved. Posted tasks run in order after a seeded random delay, so different seeds
 * explore different interleavings. Faults can stall the thread for a time, freeze it, or end it.
 */
final class SimulatedThread {
  private final DiscreteEventScheduler scheduler;
  private final SplittableRandom random;
  private final long maxDelayNanos;
  private final Runnable afterIteration;
  private final DiscreteEventScheduler.Timer next;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private long stalledUntil;
  private boolean frozen;
  private boolean ended;

  /**
   * Creates a thread that calls {@code afterIteration} each time that it has run all waiting tasks.
   */
  SimulatedThread(SimulatedCluster cluster, SplittableRandom random, Runnable afterIteration) {
    this.scheduler = cluster.scheduler;
    this.random = random;
    this.maxDelayNanos = cluster.physics.queueNanos();
    this.afterIteration = afterIteration;
    this.next = scheduler.new Timer(this::runIteration);
  }

  /** Queues a task from another simulated thread. */
  void post(Runnable task) {
    if (!ended) {
      tasks.add(task);
      if (tasks.size() == 1) {
        next.set(Math.max(stalledUntil, scheduler.now() + delay()));
      }
    }
  }

  /**
   * Runs a task that originates on this thread, such as a timer's. The task runs at once, or is
   * queued if the thread is stalled.
   */
  void run(Runnable task) {
    if (isStalled()) {
      post(task);
    } else {
      task.run();
      afterIteration.run();
    }
  }

  DiscreteEventScheduler.Timer timer(Runnable task) {
    return scheduler.new Timer(() -> run(task));
  }

  boolean isStalled() {
    return ended || frozen || scheduler.now() < stalledUntil;
  }

  /** Returns whether the thread is able to run and has no queued task. */
  boolean isIdle() {
    return !isStalled() && tasks.isEmpty();
  }

  /** Returns a random scheduling delay, which is usually short and occasionally long. */
  long delay() {
    return maxDelayNanos == 0
        ? 0
        : random.nextLong(random.nextInt(4) == 0 ? maxDelayNanos : maxDelayNanos / 64 + 1);
  }

  private void runIteration() {
    if (isStalled()) {
      next.set(ended || frozen ? DiscreteEventScheduler.NEVER : stalledUntil);
      return;
    }
    for (int waiting = tasks.size(); waiting > 0 && !ended; waiting--) {
      tasks.remove().run();
    }
    if (!tasks.isEmpty()) {
      next.set(scheduler.now() + delay());
    }
    if (!ended) {
      afterIteration.run();
    }
  }

  void stall(long nanos) {
    stalledUntil = Math.max(stalledUntil, scheduler.now() + nanos);
  }

  void freeze() {
    frozen = true;
  }

  /** Resumes after a random delay, so that the threads of a daemon wake up in any order. */
  void thaw() {
    frozen = false;
    stall(delay());
    next.set(stalledUntil);
  }

  void end() {
    ended = true;
    tasks.clear();
  }
}

package dev.sluice.sim.cluster;

import java.util.ArrayDeque;
import java.util.SplittableRandom;

/** A thread of a daemon: tasks in their order, after a seeded delay, unless it stands still. */
final class SimulatedThread {
  private final Scheduler scheduler;
  private final SplittableRandom random;
  private final long mostNanos;
  private final Runnable afterTurn;
  private final Scheduler.Timer next;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private long heldUntil;
  private boolean frozen;
  private boolean ended;

  /** {@code afterTurn} runs when it has done all tasks that were waiting. */
  SimulatedThread(Cluster cluster, SplittableRandom random, Runnable afterTurn) {
    this.scheduler = cluster.scheduler;
    this.random = random;
    this.mostNanos = cluster.physics.queueNanos();
    this.afterTurn = afterTurn;
    this.next = scheduler.new Timer(this::turn);
  }

  /** Takes a task from another thread. */
  void post(Runnable task) {
    if (!ended) {
      tasks.add(task);
      if (tasks.size() == 1) {
        next.set(Math.max(heldUntil, scheduler.now() + delay()));
      }
    }
  }

  /** Does a task of its own, such as a timer's: at once, unless it stands still. */
  void run(Runnable task) {
    if (standsStill()) {
      post(task);
    } else {
      task.run();
      afterTurn.run();
    }
  }

  Scheduler.Timer timer(Runnable task) {
    return scheduler.new Timer(() -> run(task));
  }

  boolean standsStill() {
    return ended || frozen || scheduler.now() < heldUntil;
  }

  /** Whether it has done all that it was given. */
  boolean isIdle() {
    return !standsStill() && tasks.isEmpty();
  }

  /** Mostly short, now and then long. */
  long delay() {
    return mostNanos == 0
        ? 0
        : random.nextLong(random.nextInt(4) == 0 ? mostNanos : mostNanos / 64 + 1);
  }

  private void turn() {
    if (standsStill()) {
      next.set(ended || frozen ? Scheduler.NEVER : heldUntil);
      return;
    }
    for (int waiting = tasks.size(); waiting > 0 && !ended; waiting--) {
      tasks.remove().run();
    }
    if (!tasks.isEmpty()) {
      next.set(scheduler.now() + delay());
    }
    if (!ended) {
      afterTurn.run();
    }
  }

  void hold(long nanos) {
    heldUntil = Math.max(heldUntil, scheduler.now() + nanos);
  }

  void freeze() {
    frozen = true;
  }

  /** Threads go on in any order. */
  void thaw() {
    frozen = false;
    hold(delay());
    next.set(heldUntil);
  }

  void end() {
    ended = true;
    tasks.clear();
  }
}

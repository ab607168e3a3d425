package dev.sluice.snmp.agentx;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Notifications that wait for the agent: the urgent ones first, and none for ever. */
final class Backlog {
  /** Of each kind; then the oldest gives way. */
  static final int MOST = 100_000;

  /** An older notification is no news. */
  static final long NEWS_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Deque<Waiting> urgent = new ArrayDeque<>();
  private final Deque<Waiting> others = new ArrayDeque<>();
  private int dropped;

  private record Waiting(Supplier<List<List<VarBind>>> values, long nanos) {}

  synchronized void add(Supplier<List<List<VarBind>>> values, boolean first, long nowNanos) {
    Deque<Waiting> queue = first ? urgent : others;
    dropOld(queue, nowNanos);
    if (queue.size() == MOST) {
      queue.removeFirst();
      dropped++;
    }
    queue.add(new Waiting(values, nowNanos));
  }

  /** The next to be sent; null: none waits. */
  synchronized @Nullable Supplier<List<List<VarBind>>> next(long nowNanos) {
    dropOld(urgent, nowNanos);
    dropOld(others, nowNanos);
    Waiting next = urgent.isEmpty() ? others.poll() : urgent.poll();
    return next == null ? null : next.values;
  }

  private void dropOld(Deque<Waiting> queue, long nowNanos) {
    while (!queue.isEmpty() && nowNanos - queue.getFirst().nanos >= NEWS_NANOS) {
      queue.removeFirst();
      dropped++;
    }
  }

  synchronized boolean hasUrgent() {
    return !urgent.isEmpty();
  }

  synchronized boolean isEmpty() {
    return urgent.isEmpty() && others.isEmpty();
  }

  /** How many were dropped since this was asked last. */
  synchronized int takeDropped() {
    int count = dropped;
    dropped = 0;
    return count;
  }
}

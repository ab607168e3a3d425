package dev.sluice.snmp.agentx;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread-safe queue of the SNMP notifications that {@link AgentConnection} has yet to send.
 * Urgent notifications are sent first. A notification is dropped after a minute, or when it is the
 * oldest in a full queue.
 */
final class SnmpNotificationQueue {
  /** The capacity for urgent notifications, and separately for the others. */
  static final int CAPACITY = 100_000;

  /** The age at which a notification is dropped as outdated. */
  static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Deque<Waiting> urgent = new ArrayDeque<>();
  private final Deque<Waiting> others = new ArrayDeque<>();
  private int dropped;

  private record Waiting(Supplier<List<List<VarBind>>> values, long nanos) {}

  synchronized void add(Supplier<List<List<VarBind>>> values, boolean first, long nowNanos) {
    Deque<Waiting> queue = first ? urgent : others;
    dropOld(queue, nowNanos);
    if (queue.size() == CAPACITY) {
      queue.removeFirst();
      dropped++;
    }
    queue.add(new Waiting(values, nowNanos));
  }

  /** Removes and returns the next notification to send, or returns null if none is queued. */
  synchronized @Nullable Supplier<List<List<VarBind>>> next(long nowNanos) {
    dropOld(urgent, nowNanos);
    dropOld(others, nowNanos);
    Waiting next = urgent.isEmpty() ? others.poll() : urgent.poll();
    return next == null ? null : next.values;
  }

  private void dropOld(Deque<Waiting> queue, long nowNanos) {
    while (!queue.isEmpty() && nowNanos - queue.getFirst().nanos >= MAX_AGE_NANOS) {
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

  /** Returns the number of notifications dropped since the previous call. */
  synchronized int takeDropped() {
    int count = dropped;
    dropped = 0;
    return count;
  }
}

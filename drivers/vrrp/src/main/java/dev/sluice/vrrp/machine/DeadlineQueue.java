package dev.sluice.vrrp.machine;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A binary min-heap that orders the VRRP instances by their next deadline.
 *
 * <p>Every advert moves a deadline, so each entry stores its own index in the heap. Changing a
 * deadline therefore takes O(log n) and allocates nothing. An entry without a deadline stays in the
 * heap with {@link VrrpTimers#NONE}, which sorts last. {@link VrrpRouter} owns the queue, which is
 * not thread-safe.
 */
final class DeadlineQueue {
  /** An element of the heap. Its index is -1 while it is not in the heap. */
  abstract static class Entry {
    private long deadlineNanos = VrrpTimers.NONE;
    private int index = -1;

    /** Returns the name under which the entry is reported when it expires. */
    abstract String name();
  }

  private @Nullable Entry[] heap = new Entry[16];
  private int size;

  /** Returns the earliest deadline, or {@link VrrpTimers#NONE} if there is none. */
  long earliestDeadlineNanos() {
    return size == 0 ? VrrpTimers.NONE : entryAt(0).deadlineNanos;
  }

  /**
   * Adds the names of all expired entries to the list, in no particular order. The entries stay in
   * the heap.
   */
  void collectExpired(long nowNanos, List<String> names) {
    collectExpired(0, nowNanos, names);
  }

  private void collectExpired(int index, long nowNanos, List<String> names) {
    if (index < size && entryAt(index).deadlineNanos <= nowNanos) {
      names.add(entryAt(index).name());
      collectExpired(2 * index + 1, nowNanos, names);
      collectExpired(2 * index + 2, nowNanos, names);
    }
  }

  /** Adds an entry, or changes the deadline of an entry that is already in the heap. */
  void set(Entry entry, long deadlineNanos) {
    if (entry.index >= 0 && entry.deadlineNanos == deadlineNanos) {
      return;
    }
    entry.deadlineNanos = deadlineNanos;
    if (entry.index < 0) {
      if (size == heap.length) {
        heap = Arrays.copyOf(heap, size * 2);
      }
      entry.index = size++;
    }
    sift(entry);
  }

  /** Removes an entry, if it is in the heap. */
  void remove(Entry entry) {
    int hole = entry.index;
    if (hole < 0) {
      return;
    }
    entry.index = -1;
    Entry last = entryAt(--size);
    heap[size] = null;
    if (hole != size) {
      last.index = hole;
      sift(last);
    }
  }

  private Entry entryAt(int index) {
    Entry entry = heap[index];
    if (entry == null) {
      throw new IllegalStateException("beyond the end of the heap");
    }
    return entry;
  }

  /** Moves an entry up or down until the heap order holds. */
  private void sift(Entry entry) {
    int index = entry.index;
    while (index > 0 && entry.deadlineNanos < entryAt((index - 1) / 2).deadlineNanos) {
      index = move(entryAt((index - 1) / 2), index);
    }
    while (true) {
      int child = 2 * index + 1;
      if (child + 1 < size && entryAt(child + 1).deadlineNanos < entryAt(child).deadlineNanos) {
        child++;
      }
      if (child >= size || entryAt(child).deadlineNanos >= entry.deadlineNanos) {
        break;
      }
      index = move(entryAt(child), index);
    }
    heap[index] = entry;
    entry.index = index;
  }

  /** Moves an entry to an index, and returns its previous index. */
  private int move(Entry moved, int to) {
    int from = moved.index;
    heap[to] = moved;
    moved.index = to;
    return from;
  }
}

package dev.sluice.linux.loop;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The timer queue of an {@link EventLoop}: a binary min-heap of deadlines. Each entry stores its
 * own index, so arming, moving and canceling take O(log n) and allocate nothing. Entries with equal
 * deadlines expire in the order in which they were armed. Deadlines are compared by their
 * difference, as {@link System#nanoTime} requires. Only the loop's thread uses it.
 */
final class TimerHeap {
  /** An entry of the heap. */
  abstract static class Entry {
    private long deadlineNanos;
    private long sequence;
    private int heapIndex = -1;

    final boolean queued() {
      return heapIndex >= 0;
    }

    final long dueNanos() {
      return deadlineNanos;
    }

    private boolean before(Entry other) {
      long difference = deadlineNanos - other.deadlineNanos;
      return difference < 0 || (difference == 0 && sequence < other.sequence);
    }
  }

  private Entry[] heap = new Entry[16];
  private int size;
  private long nextSequence;

  /** Returns the entry that expires first, or null if the heap is empty. */
  @Nullable Entry first() {
    return size == 0 ? null : heap[0];
  }

  int size() {
    return size;
  }

  /**
   * Returns a marker for the current moment. {@link #armedSince} is true for every entry that is
   * armed after it.
   */
  long mark() {
    return nextSequence;
  }

  /** Whether it was armed after the mark was taken. */
  boolean armedSince(Entry entry, long mark) {
    return entry.sequence >= mark;
  }

  /** Inserts an entry, or changes its deadline if it is already in the heap. */
  void arm(Entry entry, long deadlineNanos) {
    entry.deadlineNanos = deadlineNanos;
    entry.sequence = nextSequence++;
    if (entry.heapIndex < 0) {
      if (size == heap.length) {
        heap = Arrays.copyOf(heap, size * 2);
      }
      entry.heapIndex = size++;
    }
    sift(entry);
  }

  /** Removes an entry. Does nothing if the entry is not in the heap. */
  void cancel(Entry entry) {
    int hole = entry.heapIndex;
    if (hole < 0) {
      return;
    }
    entry.heapIndex = -1;
    Entry last = heap[--size];
    clear(size);
    if (hole != size) {
      last.heapIndex = hole;
      sift(last);
    }
  }

  @SuppressWarnings("NullAway") // beyond size the array holds nothing
  private void clear(int index) {
    heap[index] = null;
  }

  /** Sifts an entry up or down until the heap is ordered again. */
  private void sift(Entry entry) {
    int at = entry.heapIndex;
    while (at > 0 && entry.before(heap[(at - 1) >>> 1])) {
      at = put(heap[(at - 1) >>> 1], at, (at - 1) >>> 1);
    }
    for (int child = smallerChild(at);
        child < size && heap[child].before(entry);
        child = smallerChild(at)) {
      at = put(heap[child], at, child);
    }
    heap[at] = entry;
    entry.heapIndex = at;
  }

  private int put(Entry moved, int to, int from) {
    heap[to] = moved;
    moved.heapIndex = to;
    return from;
  }

  /** The index of the child that expires first; at or beyond {@code size} when there is none. */
  private int smallerChild(int of) {
    int left = 2 * of + 1;
    int right = left + 1;
    return right < size && heap[right].before(heap[left]) ? right : left;
  }
}

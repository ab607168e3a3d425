package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.plane.xdp.layout.KernelTables;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** A set of positive keys, each of which can be marked. It lies outside the heap. */
final class KeySet implements AutoCloseable {
  /** Keys that take 16 MB. Callers work on more in several passes. */
  static final int BATCH = 1 << 20;

  private static final long MARK = Long.MIN_VALUE;

  private final Arena arena = Arena.ofConfined();
  private final MemorySegment slots;
  private final int mask;

  /** The caller must not add more keys than {@code capacity}. */
  KeySet(int capacity) {
    mask = KernelTables.power(2 * capacity) - 1;
    slots = arena.allocate(JAVA_LONG, mask + 1L);
  }

  /** False: it was there already. */
  boolean add(long key) {
    int slot = find(key);
    if (slots.getAtIndex(JAVA_LONG, slot) != 0) {
      return false;
    }
    slots.setAtIndex(JAVA_LONG, slot, key);
    return true;
  }

  /** Marks the key if it is in the set. */
  void mark(long key) {
    int slot = find(key);
    if (slots.getAtIndex(JAVA_LONG, slot) > 0) {
      slots.setAtIndex(JAVA_LONG, slot, key | MARK);
    }
  }

  boolean isMarked(long key) {
    return slots.getAtIndex(JAVA_LONG, find(key)) < 0;
  }

  private int find(long key) {
    int slot = (int) (ConnectionFilter.mixed(key) >>> 32) & mask;
    while (true) {
      long there = slots.getAtIndex(JAVA_LONG, slot) & ~MARK;
      if (there == 0 || there == key) {
        return slot;
      }
      slot = (slot + 1) & mask;
    }
  }

  @Override
  public void close() {
    arena.close();
  }
}

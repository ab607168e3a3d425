package dev.sluice.plane.xdp.connection;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.plane.xdp.layout.BpfTableFactory;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * An off-heap hash set of positive {@code long} keys, each of which can be marked. It has a fixed
 * capacity, uses linear probing, and stores the mark in the sign bit.
 *
 * <p>{@link ConnectionTable} uses it to find duplicate keys, and to find out which persistence
 * templates (the entries that bind a client to a server) still have connections, without filling
 * the Java heap. Only the thread that creates a set may use it.
 */
final class OffHeapLongSet implements AutoCloseable {
  /**
   * The number of keys for which a set takes 16 MB. Callers process more keys in several passes.
   */
  static final int MAX_BATCH_KEYS = 1 << 20;

  private static final long MARK_BIT = Long.MIN_VALUE;

  private final Arena arena = Arena.ofConfined();
  private final MemorySegment slots;
  private final int mask;

  /** Creates an empty set. The caller must not add more than {@code capacity} keys. */
  OffHeapLongSet(int capacity) {
    mask = BpfTableFactory.roundUpToPowerOfTwo(2 * capacity) - 1;
    slots = arena.allocate(JAVA_LONG, mask + 1L);
  }

  /** Adds a key. Returns false if the key was already in the set. */
  boolean add(long key) {
    int slot = findSlot(key);
    if (slots.getAtIndex(JAVA_LONG, slot) != 0) {
      return false;
    }
    slots.setAtIndex(JAVA_LONG, slot, key);
    return true;
  }

  /** Marks the key if it is in the set. */
  void mark(long key) {
    int slot = findSlot(key);
    if (slots.getAtIndex(JAVA_LONG, slot) > 0) {
      slots.setAtIndex(JAVA_LONG, slot, key | MARK_BIT);
    }
  }

  boolean isMarked(long key) {
    return slots.getAtIndex(JAVA_LONG, findSlot(key)) < 0;
  }

  private int findSlot(long key) {
    int slot = (int) (ConnectionBloomFilter.mix(key) >>> 32) & mask;
    while (true) {
      long storedKey = slots.getAtIndex(JAVA_LONG, slot) & ~MARK_BIT;
      if (storedKey == 0 || storedKey == key) {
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

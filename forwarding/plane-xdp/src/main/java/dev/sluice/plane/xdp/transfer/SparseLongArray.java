package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.MemoryMapping;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * A fixed-size array of longs outside the Java heap, which is initially all zeros and takes
 * physical memory only for the pages that have been written. The memory is freed when the arena is
 * closed. The class is not thread-safe.
 */
final class SparseLongArray {
  private final MemorySegment values;

  SparseLongArray(int length, Arena arena) {
    values = MemoryMapping.zeros((long) length * Long.BYTES, arena, "connection sync");
  }

  long get(int index) {
    return values.get(JAVA_LONG, (long) index * Long.BYTES);
  }

  void set(int index, long value) {
    values.set(JAVA_LONG, (long) index * Long.BYTES, value);
  }
}

package dev.sluice.plane.xdp.transfer;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.MemoryMapping;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** An array of zeros outside the heap, which takes memory only where it has been written. */
final class SparseLongs {
  private final MemorySegment values;

  SparseLongs(int length, Arena arena) {
    values = MemoryMapping.zeros((long) length * Long.BYTES, arena, "connection sync");
  }

  long get(int index) {
    return values.get(JAVA_LONG, (long) index * Long.BYTES);
  }

  void set(int index, long value) {
    values.set(JAVA_LONG, (long) index * Long.BYTES, value);
  }
}

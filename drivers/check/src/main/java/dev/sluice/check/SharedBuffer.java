package dev.sluice.check;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * Memory that the tries of one loop share: they read into it and write from it, and nothing in it
 * lasts longer than a call. Also the path through virtual addresses.
 */
final class SharedBuffer {
  private static final int BYTES = 64 * 1024;

  // Released by the collector, not closed: an engine is closed from another thread than the loop's.
  private final MemorySegment memory = Arena.ofAuto().allocate(BYTES);
  private final ByteBuffer view = memory.asByteBuffer();

  private final ForwardingPath path = new ForwardingPath();

  ForwardingPath path() {
    return path;
  }

  MemorySegment memory() {
    return memory;
  }

  /** The first {@code length} bytes. */
  ByteBuffer filled(int length) {
    return view.clear().limit(length);
  }

  /**
   * Copies as much of the buffer as fits, without moving its position; returns the number of bytes.
   */
  int fill(ByteBuffer from) {
    int n = Math.min(from.remaining(), BYTES);
    view.clear().put(0, from, from.position(), n);
    return n;
  }
}

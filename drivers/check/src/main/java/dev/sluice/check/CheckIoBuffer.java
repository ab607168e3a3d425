package dev.sluice.check;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * The native I/O buffer that all attempts of one event loop share for socket reads and writes. Its
 * contents are valid only within one callback. The object also carries the loop's {@link
 * ThroughVipRewriter}. Confined to the loop's thread.
 */
final class CheckIoBuffer {
  private static final int BYTES = 64 * 1024;

  // The garbage collector frees this memory, because an engine is closed from a thread other than
  // the loop's.
  private final MemorySegment memory = Arena.ofAuto().allocate(BYTES);
  private final ByteBuffer view = memory.asByteBuffer();

  private final ThroughVipRewriter path = new ThroughVipRewriter();

  ThroughVipRewriter path() {
    return path;
  }

  MemorySegment memory() {
    return memory;
  }

  /** Returns a view of the first {@code length} bytes. */
  ByteBuffer filled(int length) {
    return view.clear().limit(length);
  }

  /**
   * Copies as many bytes of {@code from} as fit, without moving its position, and returns their
   * number.
   */
  int fill(ByteBuffer from) {
    int n = Math.min(from.remaining(), BYTES);
    view.clear().put(0, from, from.position(), n);
    return n;
  }
}

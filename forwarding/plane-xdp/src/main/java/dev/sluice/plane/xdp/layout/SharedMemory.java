package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;

/** Access to memory that programs on other processors read and write at the same time. */
public final class SharedMemory {
  private static final VarHandle INT = JAVA_INT.varHandle();
  private static final VarHandle LONG = JAVA_LONG.varHandle();

  /** Longer than a program needs for two buckets, or from a server's record to the packet. */
  private static final long LOOK_NANOS = 20_000;

  private SharedMemory() {}

  /**
   * Waits until programs that may have read the old value are done with their packet. Those that
   * come later see everything that was written before.
   */
  public static void letProgramsPass() {
    VarHandle.fullFence();
    long end = System.nanoTime() + LOOK_NANOS;
    while (System.nanoTime() - end < 0) {
      Thread.onSpinWait();
    }
  }

  /** What is read from here on is not older than what was read before. */
  public static void keepReadsInOrder() {
    VarHandle.loadLoadFence();
  }

  public static int getInt(MemorySegment at, long offset) {
    return (int) INT.getAcquire(at, offset);
  }

  public static long getLong(MemorySegment at, long offset) {
    return (long) LONG.getAcquire(at, offset);
  }

  public static void putInt(MemorySegment at, long offset, int value) {
    INT.setRelease(at, offset, value);
  }

  public static void putLong(MemorySegment at, long offset, long value) {
    LONG.setRelease(at, offset, value);
  }

  public static boolean swapLong(MemorySegment at, long offset, long expected, long value) {
    return LONG.compareAndSet(at, offset, expected, value);
  }

  public static boolean swapInt(MemorySegment at, long offset, int expected, int value) {
    return INT.compareAndSet(at, offset, expected, value);
  }

  /** Clears some bits and then sets some, in one step; other writers lose nothing by it. */
  public static void changeBits(MemorySegment at, long offset, int clear, int set) {
    int before;
    do {
      before = getInt(at, offset);
    } while (!swapInt(at, offset, before, (before & ~clear) | set));
  }

  public static void orLong(MemorySegment at, long offset, long bits) {
    long _ = (long) LONG.getAndBitwiseOr(at, offset, bits);
  }

  public static int exchangeInt(MemorySegment at, long offset, int value) {
    return (int) INT.getAndSet(at, offset, value);
  }

  public static long exchangeLong(MemorySegment at, long offset, long value) {
    return (long) LONG.getAndSet(at, offset, value);
  }

  public static void addInt(MemorySegment at, long offset, int delta) {
    int _ = (int) INT.getAndAdd(at, offset, delta);
  }

  public static void addLong(MemorySegment at, long offset, long delta) {
    long _ = (long) LONG.getAndAdd(at, offset, delta);
  }
}

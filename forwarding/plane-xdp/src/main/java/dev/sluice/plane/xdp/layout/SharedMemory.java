package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;

/**
 * Atomic and ordered access to mapped BPF memory, which the BPF programs on other CPUs read and
 * write at the same time. Reads have acquire semantics, writes have release semantics, and
 * read-modify-write operations are atomic. Any thread may call these methods.
 */
public final class SharedMemory {
  private static final VarHandle INT = JAVA_INT.varHandle();
  private static final VarHandle LONG = JAVA_LONG.varHandle();

  /**
   * Longer than a BPF program needs to read two hash buckets, or to copy a server's record into a
   * packet.
   */
  private static final long GRACE_PERIOD_NANOS = 20_000;

  private SharedMemory() {}

  /**
   * Spins for a short grace period, so that BPF programs that may have read an old value finish
   * their packet. Programs that start later see everything that was written before this call.
   */
  public static void awaitInFlightPackets() {
    VarHandle.fullFence();
    long end = System.nanoTime() + GRACE_PERIOD_NANOS;
    while (System.nanoTime() - end < 0) {
      Thread.onSpinWait();
    }
  }

  /** Keeps the reads after this call from being reordered with the reads before it. */
  public static void loadLoadFence() {
    VarHandle.loadLoadFence();
  }

  public static int getInt(MemorySegment segment, long offset) {
    return (int) INT.getAcquire(segment, offset);
  }

  public static long getLong(MemorySegment segment, long offset) {
    return (long) LONG.getAcquire(segment, offset);
  }

  public static void putInt(MemorySegment segment, long offset, int value) {
    INT.setRelease(segment, offset, value);
  }

  public static void putLong(MemorySegment segment, long offset, long value) {
    LONG.setRelease(segment, offset, value);
  }

  public static boolean compareAndSetLong(
      MemorySegment segment, long offset, long expected, long value) {
    return LONG.compareAndSet(segment, offset, expected, value);
  }

  public static boolean compareAndSetInt(
      MemorySegment segment, long offset, int expected, int value) {
    return INT.compareAndSet(segment, offset, expected, value);
  }

  /**
   * Clears some bits and then sets some in one atomic step, so that concurrent changes of other
   * bits are not lost.
   */
  public static void updateBits(
      MemorySegment segment, long offset, int bitsToClear, int bitsToSet) {
    int before;
    do {
      before = getInt(segment, offset);
    } while (!compareAndSetInt(segment, offset, before, (before & ~bitsToClear) | bitsToSet));
  }

  public static void orLong(MemorySegment segment, long offset, long bits) {
    long _ = (long) LONG.getAndBitwiseOr(segment, offset, bits);
  }

  public static int exchangeInt(MemorySegment segment, long offset, int value) {
    return (int) INT.getAndSet(segment, offset, value);
  }

  public static long exchangeLong(MemorySegment segment, long offset, long value) {
    return (long) LONG.getAndSet(segment, offset, value);
  }

  public static void addInt(MemorySegment segment, long offset, int delta) {
    int _ = (int) INT.getAndAdd(segment, offset, delta);
  }

  public static void addLong(MemorySegment segment, long offset, long delta) {
    long _ = (long) LONG.getAndAdd(segment, offset, delta);
  }
}

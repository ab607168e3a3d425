package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

/**
 * Reads the kernel's real-time, boot-time and thread CPU clocks in nanoseconds. It calls
 * clock_gettime(2) directly and allocates no object per call, so code that runs for every packet
 * can use it. Thread-safe.
 */
public final class KernelClocks {
  private static final int CLOCK_REALTIME = 0;
  private static final int CLOCK_THREAD_CPUTIME_ID = 3;
  private static final int CLOCK_BOOTTIME = 7;
  private static final CFunction CLOCK_GETTIME = Sys.bind("clock_gettime");

  private KernelClocks() {}

  /**
   * Returns the nanoseconds since 1970 (UTC). The kernel timestamps packets with the same clock.
   */
  public static long realTimeNanos() {
    return nanos(CLOCK_REALTIME);
  }

  /**
   * Returns the nanoseconds since the host booted, including time spent in suspend. The call does
   * not enter the kernel.
   */
  public static long bootNanos() {
    return nanos(CLOCK_BOOTTIME);
  }

  /** The CPU time that the calling thread has used. */
  static long threadCpuNanos() {
    return nanos(CLOCK_THREAD_CPUTIME_ID);
  }

  private static long nanos(int clock) {
    ThreadBuffers scratch = ThreadBuffers.current();
    int _ = CLOCK_GETTIME.call(scratch.errno, clock, address(scratch.option));
    return scratch.option.get(JAVA_LONG, 0) * 1_000_000_000L + scratch.option.get(JAVA_LONG, 8);
  }
}

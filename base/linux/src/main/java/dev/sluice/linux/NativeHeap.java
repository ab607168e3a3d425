package dev.sluice.linux;

import org.jspecify.annotations.Nullable;

/**
 * Returns free memory of the C library's heap (malloc), which the JVM's garbage collector does not
 * manage, to the kernel. The daemon calls it after loading the data plane.
 */
public final class NativeHeap {
  private static final @Nullable CFunction TRIM = Sys.bindIfPresent("malloc_trim");

  private NativeHeap() {}

  /** Gives free memory back to the kernel: malloc_trim(3), where the C library has it. */
  public static void trim() {
    if (TRIM != null) {
      int _ = TRIM.call(ThreadBuffers.current().errno, 0);
    }
  }
}

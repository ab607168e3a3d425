package dev.sluice.linux;

import org.jspecify.annotations.Nullable;

/** The C library's heap, which is not the JVM's. */
public final class NativeHeap {
  private static final @Nullable CFunction TRIM = Sys.bindIfPresent("malloc_trim");

  private NativeHeap() {}

  /** Gives free memory back to the kernel: malloc_trim(3), where the C library has it. */
  public static void trim() {
    if (TRIM != null) {
      int _ = TRIM.call(ThreadBuffers.mine().errno, 0);
    }
  }
}

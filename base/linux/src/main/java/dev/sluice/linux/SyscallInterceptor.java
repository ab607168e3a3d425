package dev.sluice.linux;

import org.jspecify.annotations.Nullable;

/**
 * Lets tests make system calls fail (docs/development/kernel.md#failing-system-calls). Only code in
 * the same JVM can install an interceptor, and the daemon never does.
 */
public abstract class SyscallInterceptor {
  static volatile @Nullable SyscallInterceptor installed;

  protected SyscallInterceptor() {}

  /** Makes this object the interceptor for all threads. */
  protected final void install() {
    installed = this;
  }

  /**
   * Runs on the calling thread before each call of a C function, and before each access to a
   * sysctl.
   *
   * @return the errno with which the call fails without being made, or 0 to make the call
   */
  protected abstract int before(String function, long first, long second);

  /** Runs on the calling thread after each call of a C function that was made. */
  protected abstract void after(String function, long first, long second, long result);
}

package dev.sluice.linux;

import java.util.concurrent.locks.LockSupport;

/**
 * Repeats the steps of a stop that fail for a shortage, for three seconds in all. A running daemon
 * repairs such a failure later, but after a stop the leftover would stay in the kernel.
 */
public final class StopRetry {
  private static final long TIMEOUT_NANOS = 3_000_000_000L;
  private static final long PAUSE_NANOS = 50_000_000L;

  private long deadlineNanos;
  private boolean failed;

  /** Creates an object whose time starts with the first failure. */
  public StopRetry() {}

  /**
   * Runs a step, which must be safe to repeat.
   *
   * @throws SyscallException if the error is not transient, or the time is up
   */
  public void run(Runnable step) {
    while (true) {
      try {
        step.run();
        return;
      } catch (SyscallException e) {
        if (!e.isTransient() || !pause()) {
          throw e;
        }
      }
    }
  }

  /** Waits a moment after a failed attempt. Returns false at once if the time is up. */
  public boolean pause() {
    long now = System.nanoTime();
    if (!failed) {
      failed = true;
      deadlineNanos = now + TIMEOUT_NANOS;
    }
    if (now - deadlineNanos >= 0) {
      return false;
    }
    LockSupport.parkNanos(PAUSE_NANOS);
    return true;
  }
}

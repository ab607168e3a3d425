package dev.sluice.check;

/**
 * Receives the results of health checks from a {@link CheckEngine}. It is called on the check
 * thread, so it must not block.
 */
@FunctionalInterface
public interface CheckListener {
  /**
   * Receives a check's state after an attempt, or after a configuration has added or changed the
   * check.
   */
  void result(CheckResult result);

  /**
   * Receives a passed attempt that changes nothing but the measured duration. Nearly all attempts
   * are like this, so a listener with ten thousand servers can skip them here.
   */
  default void routine(CheckResult result) {
    result(result);
  }

  /** Receives the progress of an attempt that {@link CheckScheduler#probe} has requested. */
  default void probed(ProbeReport report) {}
}

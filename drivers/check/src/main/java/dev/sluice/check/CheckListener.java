package dev.sluice.check;

/** Gets the result of every try. Called in the check loop's thread: it must not block. */
@FunctionalInterface
public interface CheckListener {
  /** A try ended, or a configuration was applied that has a new check: this is its state. */
  void result(CheckResult result);

  /**
   * A try passed like the one before it: only its duration is new. At ten thousand servers nearly
   * every try is like that.
   */
  default void routine(CheckResult result) {
    result(result);
  }

  /** News after {@link CheckCycle#probe}. */
  default void probed(ProbeReport report) {}
}

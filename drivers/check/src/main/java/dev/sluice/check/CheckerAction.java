package dev.sluice.check;

/**
 * An output of the state machine {@link CheckerState}. {@link CheckScheduler} performs the actions
 * in order.
 */
public sealed interface CheckerAction {

  /**
   * Requests one attempt now.
   *
   * @param url the index of the URL to check, or 0 for a checker without URLs
   */
  record Run(int url) implements CheckerAction {}

  /** Requests a {@link CheckerEvent.Due} at the given time. */
  record Wake(long atNanos) implements CheckerAction {}

  /** The check has decided between up and down for the first time, or has reversed its decision. */
  record HealthChanged(boolean up) implements CheckerAction {}
}

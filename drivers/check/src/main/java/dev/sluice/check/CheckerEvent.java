package dev.sluice.check;

import org.jspecify.annotations.Nullable;

/**
 * An input of the state machine {@link CheckerState}: the start of a check, its timer, or the
 * result of an attempt.
 */
public sealed interface CheckerEvent {

  /**
   * The check starts.
   *
   * @param warmupNanos the delay before the first attempt, which is a random part of the configured
   *     warmup
   */
  record Start(long warmupNanos) implements CheckerEvent {}

  /** The timer that {@link CheckerAction.Wake} requested has expired. */
  record Due() implements CheckerEvent {}

  /**
   * The attempt has passed.
   *
   * @param dynamicWeight the weight that a {@code misc_dynamic} script requests, or null if there
   *     is none
   */
  record Passed(@Nullable Integer dynamicWeight) implements CheckerEvent {}

  /** The attempt has failed. */
  record Failed() implements CheckerEvent {}
}

package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChangesAnswer;

/**
 * An input of {@link TopViewModel}, the model of {@code sluice top}: a key press, a new window
 * size, a timer tick, or the result of a {@link TopEffect}. {@link TopEventLoop} creates the events
 * and passes them to the model one at a time.
 */
sealed interface TopEvent {
  /** The user pressed a key. */
  record Pressed(KeyPress key) implements TopEvent {}

  /** The current size of the terminal window, in characters. */
  record Resized(int columns, int rows) implements TopEvent {}

  /** No other event has arrived for a short time. */
  record Tick() implements TopEvent {}

  /**
   * The result of {@link TopEffect.Poll}.
   *
   * @param tookNanos how long the daemon took to respond
   */
  record Polled(DaemonStatusSample reading, long tookNanos) implements TopEvent {}

  /** The result of a {@link TopEffect.Poll} that has failed. */
  record PollFailed(String why) implements TopEvent {}

  /** The result of {@link TopEffect.Explain}. */
  record Explained(String title, String text) implements TopEvent {}

  /** The result of {@link TopEffect.DryRun}, which lists what would change. */
  record DryRunCompleted(ServiceChange change, ServiceChangesAnswer response) implements TopEvent {}

  /** The result of {@link TopEffect.Apply}. */
  record Applied(ServiceChangesAnswer response) implements TopEvent {}

  /** A request other than a poll has failed. */
  record Failed(String why) implements TopEvent {}
}

package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChangesAnswer;

/** Something happened to {@link Top}. */
sealed interface Event {
  /** The user pressed a key. */
  record Pressed(Key key) implements Event {}

  /** The window has this size. */
  record Resized(int columns, int rows) implements Event {}

  /** Nothing did, for a moment. */
  record Passed() implements Event {}

  /**
   * The answer to {@link Order.Look}.
   *
   * @param tookNanos how long the daemon needed for it
   */
  record Seen(Reading reading, long tookNanos) implements Event {}

  /** {@link Order.Look} has no answer. */
  record Silent(String why) implements Event {}

  /** The answer to {@link Order.Explain}. */
  record Explained(String title, String text) implements Event {}

  /** The answer to {@link Order.Propose}: what would change. */
  record Proposed(ServiceChange change, ServiceChangesAnswer answer) implements Event {}

  /** The answer to {@link Order.Make}. */
  record Made(ServiceChangesAnswer answer) implements Event {}

  /** An order other than a look failed; the sentence says why. */
  record Failed(String why) implements Event {}
}

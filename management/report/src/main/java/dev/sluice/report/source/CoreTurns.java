package dev.sluice.report.source;

import java.util.function.Supplier;

/**
 * Turns of the core thread, for callers with many questions: checks, VRRP's trackers and reloads go
 * on between two of them.
 */
@FunctionalInterface
public interface CoreTurns {
  /**
   * Has the core thread answer a question; to be called on any other thread.
   *
   * @throws IllegalStateException when it does not run the question in time
   */
  <T> T take(Supplier<T> question);

  /** The same without waiting yet: the answer does that. */
  default <T> Supplier<T> begin(Supplier<T> question) {
    return () -> take(question);
  }
}

package dev.sluice.report.source;

import java.util.function.Supplier;

/**
 * Runs queries on the core thread, which owns the director and the data plane, on behalf of other
 * threads. A large report is split into many short queries, so that check results, VRRP trackers
 * and reloads are processed in between. The daemon's {@code CoreThread} implements it.
 */
@FunctionalInterface
public interface CoreExecutor {
  /**
   * Runs a query on the core thread, and waits for its result. It must be called on another thread.
   *
   * @throws IllegalStateException if the core thread does not run the query in time
   */
  <T> T call(Supplier<T> query);

  /** Submits a query without waiting. The returned supplier waits for the result. */
  default <T> Supplier<T> submit(Supplier<T> query) {
    return () -> call(query);
  }
}

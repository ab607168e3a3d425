package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Waits for a cloud provider's asynchronous action, such as an address move, by polling its state
 * on the calling thread. The interval grows with the time already waited, and respects the
 * account's rate limit and {@code Retry-After}. Polling gives up after two minutes.
 */
final class CloudActionPoller {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final long MAX_INTERVAL_NANOS = 2_000_000_000;

  private CloudActionPoller() {}

  /** A request to the provider that returns a result. */
  interface Query<T> {
    T execute() throws CloudApiException;
  }

  /**
   * Polls until the action has finished, and returns its final state. A temporary failure of the
   * query does not end the wait.
   */
  static <T> T await(CloudAccountState account, String action, Query<T> query, Predicate<T> isOver)
      throws CloudApiException {
    long begun = System.nanoTime();
    Duration retryAfter = Duration.ZERO;
    String lastError = "";
    for (long waited = 0; waited < TIMEOUT.toNanos(); waited = System.nanoTime() - begun) {
      long minIntervalNanos = Math.max(account.minPollInterval().toNanos(), retryAfter.toNanos());
      LockSupport.parkNanos(Math.max(Math.min(waited / 8, MAX_INTERVAL_NANOS), minIntervalNanos));
      try {
        T state = query.execute();
        if (isOver.test(state)) {
          return state;
        }
        retryAfter = Duration.ZERO;
        lastError = "";
      } catch (CloudApiException e) {
        if (e.reason == Reason.DENIED || e.retryAfter().compareTo(TIMEOUT) > 0) {
          throw e;
        }
        retryAfter = e.retryAfter();
        lastError = " (" + e.getMessage() + ")";
      }
    }
    throw new CloudApiException(
        Reason.UNAVAILABLE,
        action + " has not ended within " + TIMEOUT.toSeconds() + " s" + lastError);
  }
}

package dev.sluice.director.floating;

import dev.sluice.director.port.ClockReading;
import org.jspecify.annotations.Nullable;

/**
 * Counts how often a floating IP was taken from this director while it was MASTER, and computes the
 * backoff before it takes the address back.
 *
 * <p>In a split brain, both masters can reach the cloud provider, and would take the address from
 * each other endlessly. Each move breaks connections, so the backoff grows with each loss. {@link
 * FloatingAddressReconciler} owns the tracker and uses it on the core thread.
 */
final class FloatingIpLossTracker {
  /**
   * The time without a loss after which the count is reset. Losses this far apart are an operator's
   * moves and not a split brain.
   */
  private static final long RESET_AFTER_NANOS = 600 * ClockReading.SECOND;

  private int count;

  /** Whether the next loss is not counted, because it follows an election. */
  private boolean lossExpected;

  private long lastEventNanos;
  private @Nullable String lastTaker;

  /**
   * Resets the count after VRRP has decided who is MASTER. One loss within the next minute is not
   * counted, because the last API call of the director that lost the election may still take
   * effect.
   */
  void resetAfterElection(long now) {
    count = 0;
    lossExpected = true;
    lastEventNanos = now;
  }

  /**
   * Records a loss, and returns the time at which the address may be taken back.
   *
   * @param taker the provider's ID of the new holder, or null if the address is unassigned
   */
  long recordLoss(@Nullable String taker, long intervalNanos, long now) {
    expire(now);
    count += lossExpected ? 0 : 1;
    lossExpected = false;
    lastEventNanos = now;
    lastTaker = taker;
    // After the first counted loss, the address is taken back at once. The backoff then starts at
    // half a polling interval and doubles. It is capped at four intervals, because the other master
    // may die unnoticed and leave the address with a host that does not serve it.
    return count < 2 ? now : now + ((intervalNanos / 2) << Math.min(count - 2, 3));
  }

  /**
   * Stops expecting a loss after one minute without an event, and resets the count after ten
   * minutes.
   */
  void expire(long now) {
    lossExpected &= now - lastEventNanos < RESET_AFTER_NANOS / 10;
    if (now - lastEventNanos >= RESET_AFTER_NANOS) {
      count = 0;
    }
  }

  int count() {
    return count;
  }

  @Nullable String lastTaker() {
    return lastTaker;
  }
}

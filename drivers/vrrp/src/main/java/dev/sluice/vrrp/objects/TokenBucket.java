package dev.sluice.vrrp.objects;

/**
 * A token bucket rate limiter that allows a burst of operations, and then one operation per period.
 *
 * <p>The driver keeps one bucket per kernel object, to limit how often it restores an object that
 * another program keeps removing. The caller supplies the time. This class is not thread-safe; only
 * the VRRP thread uses it.
 */
public final class TokenBucket {
  private final int burst;
  private final long periodNanos;
  private double tokens;
  private long lastRefillNanos;

  /** Creates a full bucket. */
  public TokenBucket(int burst, long periodNanos, long nowNanos) {
    this.burst = burst;
    this.periodNanos = periodNanos;
    this.tokens = burst;
    this.lastRefillNanos = nowNanos;
  }

  /**
   * Takes a token if one is available.
   *
   * @return {@code nowNanos} if a token was taken, and otherwise the later time at which the next
   *     token is available
   */
  public long take(long nowNanos) {
    tokens = Math.min(burst, tokens + (double) (nowNanos - lastRefillNanos) / periodNanos);
    lastRefillNanos = nowNanos;
    // The tolerance ensures that an empty bucket yields a whole token after one period, despite
    // floating-point rounding.
    if (tokens >= 1 - 1e-9) {
      tokens -= 1;
      return nowNanos;
    }
    return nowNanos + Math.max(1, (long) Math.ceil((1 - tokens) * periodNanos));
  }
}

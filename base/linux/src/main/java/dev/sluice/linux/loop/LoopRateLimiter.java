package dev.sluice.linux.loop;

/**
 * Limits how often an {@link EventLoop} iterates, much like interrupt coalescing in a network card.
 * After a quiet period the loop runs immediately. Under a flood it runs once per interval and
 * handles everything that has arrived in one iteration, at the cost of up to one interval of
 * latency. Only the loop's thread uses it.
 *
 * <p>It implements the generic cell rate algorithm (ITU-T I.371): the next iteration is scheduled
 * for {@code next}, and may start earlier by as much as the burst allows.
 */
final class LoopRateLimiter {
  private final long intervalNanos;
  private final long burstNanos;
  private long next;

  /**
   * Creates a limiter whose whole burst is available.
   *
   * @param burst the number of consecutive iterations that need not wait
   * @param intervalNanos the time between further iterations
   * @param now the current time, on the clock that {@link #delayNanos} uses
   */
  LoopRateLimiter(int burst, long intervalNanos, long now) {
    this.intervalNanos = intervalNanos;
    this.burstNanos = burst * intervalNanos;
    this.next = now;
  }

  /**
   * Records an iteration that began at {@code now}, and returns how long to sleep before the next
   * one, which may be 0.
   */
  long delayNanos(long now) {
    next = (next - now > 0 ? next : now) + intervalNanos;
    return Math.max(0, next - burstNanos - now);
  }
}

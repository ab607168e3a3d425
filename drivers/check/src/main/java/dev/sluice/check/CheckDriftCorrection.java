package dev.sluice.check;

/**
 * Computes when a check runs next, so that checks stay evenly spread over their interval. {@link
 * CheckScheduler} calls it after a successful attempt.
 *
 * <p>If each wait were counted from the end of the last attempt, checks that started together after
 * a stall of this host would stay together forever, and the last of them would always be late. The
 * wait is therefore shortened by the time that the attempt started late, and by its response time
 * if that was short. The wait after a failure is never shortened, because a local stall must not
 * make a server's retry come sooner.
 */
final class CheckDriftCorrection {
  /**
   * A response that takes more than the wait divided by this number is from a slow server. Its
   * response time is not deducted from the wait.
   */
  private static final int FAST_RESPONSE_DIVISOR = 8;

  private CheckDriftCorrection() {}

  /**
   * Returns when the next attempt is due. All times are on the scale of {@link System#nanoTime}.
   *
   * @param dueNanos when the last attempt should have started
   * @param startedNanos when it did start
   * @param nowNanos when its response arrived
   * @param wakeNanos when the next attempt would be due, counted from the response
   */
  static long next(long dueNanos, long startedNanos, long nowNanos, long wakeNanos) {
    long wait = wakeNanos - nowNanos;
    if (wait <= 0) {
      return wakeNanos;
    }
    long took = nowNanos - startedNanos;
    long late = startedNanos - dueNanos;
    long off = took < wait / FAST_RESPONSE_DIVISOR ? late + took : late;
    return wakeNanos - Math.floorMod(off, wait);
  }
}

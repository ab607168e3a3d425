package dev.sluice.check;

/**
 * Keeps a check at its slot in the interval. If every wait began at the end of the last try, checks
 * that began together after a stall of this machine would do so for ever, and the last of them
 * would always be late. So the wait after a success is shortened by the delay of the try, and by
 * the time of its answer if that was short. After a failure it is not shortened: a stall here must
 * not make a server's next try come sooner.
 */
final class Cadence {
  /**
   * An answer that took more than this fraction of the wait comes from a slow server, which gets
   * the whole pause.
   */
  private static final int LITTLE = 8;

  private Cadence() {}

  /**
   * When the next try is due; all on the scale of {@link System#nanoTime}.
   *
   * @param dueNanos when the last one should have begun
   * @param startedNanos when it began
   * @param nowNanos when its answer was there
   * @param wakeNanos when the next one would be due, counted from the answer
   */
  static long next(long dueNanos, long startedNanos, long nowNanos, long wakeNanos) {
    long wait = wakeNanos - nowNanos;
    if (wait <= 0) {
      return wakeNanos;
    }
    long took = nowNanos - startedNanos;
    long late = startedNanos - dueNanos;
    long off = took < wait / LITTLE ? late + took : late;
    return wakeNanos - Math.floorMod(off, wait);
  }
}

package dev.sluice.plane.xdp.sweep;

/**
 * Limits how often a large main connection table is swept. A <em>sweep</em> reads the whole table,
 * deletes the expired entries, and prolongs the <em>templates</em> (the entries that bind a client
 * to a server) of clients that have connections. It normally runs once per tick (second).
 *
 * <p>One tick is skipped for every 8,192 entries, up to 15 ticks, unless the table grows quickly.
 * Waiting is safe, because the BPF programs ignore expired entries. {@link ConnectionTableSweep}
 * uses the throttle on the sweep thread.
 */
final class SweepThrottle {
  private static final int ENTRIES_PER_SKIPPED_TICK = 1 << 13;
  private static final int MAX_SKIPPED_TICKS = 15;

  /**
   * The table is swept at once when it has grown by its number of entries divided by this value.
   */
  private static final int GROWTH_DIVISOR = 8;

  /**
   * The number of sweeps that it takes to clear the Bloom filter and fill it again, whichever of
   * the two steps comes next.
   */
  private static final int FORCED_SWEEPS = 3;

  private int forcedSweepsLeft;
  private int skipsLeft;
  private long dueAtConnections;

  /**
   * Returns the number of ticks that may pass without a sweep. It is at most a third of the
   * shortest persistence timeout, because sweeps have to prolong templates before they expire.
   */
  static int ticksToSkip(long entries, int shortestPersistenceSeconds) {
    return Math.clamp(
        Math.min(entries / ENTRIES_PER_SKIPPED_TICK, shortestPersistenceSeconds / 3),
        0,
        MAX_SKIPPED_TICKS);
  }

  /**
   * Returns whether the table should be swept in this tick. Call it exactly once per tick.
   *
   * @param connections the total of all servers' connections
   */
  boolean isDue(long connections) {
    if (forcedSweepsLeft > 0 || skipsLeft == 0 || connections >= dueAtConnections) {
      return true;
    }
    skipsLeft--;
    return false;
  }

  /** Makes the next few sweeps due without skipping a tick. */
  void forceSweeps() {
    forcedSweepsLeft = FORCED_SWEEPS;
  }

  void onSwept(int skipTicks, long entries, long connections) {
    forcedSweepsLeft = Math.max(0, forcedSweepsLeft - 1);
    skipsLeft = skipTicks;
    dueAtConnections = connections + entries / GROWTH_DIVISOR;
  }
}

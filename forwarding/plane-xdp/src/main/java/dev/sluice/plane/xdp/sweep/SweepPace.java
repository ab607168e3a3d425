package dev.sluice.plane.xdp.sweep;

/**
 * Decides in which ticks the main table is swept. The programs ignore expired entries by
 * themselves, so a large table can wait, unless it grows.
 */
final class SweepPace {
  private static final int ENTRIES_PER_TICK = 1 << 15;
  private static final int MOST_SKIPPED = 15;

  /** A table is swept at once when it has grown by this part. */
  private static final int GROWTH = 8;

  /** Enough to clear a filter and fill it, whichever of the two comes next. */
  private static final int HURRIED = 3;

  private int hurried;
  private int skipsLeft;
  private long dueAtConnections;

  /** How many ticks may pass without a sweep. Templates have to be prolonged in time. */
  static int skips(long entries, int shortestPersistenceSeconds) {
    return Math.clamp(
        Math.min(entries / ENTRIES_PER_TICK, shortestPersistenceSeconds / 3), 0, MOST_SKIPPED);
  }

  /** Called in each tick, with the servers' connections together. */
  boolean isDue(long connections) {
    if (hurried > 0 || skipsLeft == 0 || connections >= dueAtConnections) {
      return true;
    }
    skipsLeft--;
    return false;
  }

  /** The next sweeps skip no tick. */
  void hurry() {
    hurried = HURRIED;
  }

  void swept(int skips, long entries, long connections) {
    hurried = Math.max(0, hurried - 1);
    skipsLeft = skips;
    dueAtConnections = connections + entries / GROWTH;
  }
}

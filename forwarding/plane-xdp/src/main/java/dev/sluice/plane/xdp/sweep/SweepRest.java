package dev.sluice.plane.xdp.sweep;

/** Decides whether a sweep can find anything: only after a change, or when an entry may expire. */
final class SweepRest {
  /** Sweeps after a change: they renew both filters, and free the ways that stayed locked. */
  private static final int AFTER_CHANGE = 4;

  /** For changes that no count shows, such as a peer's template. */
  private static final int LONGEST_SECONDS = 60;

  private int owed = AFTER_CHANGE;
  private int sweptAt;
  private int jiffies;

  /**
   * The longest rest, in jiffies. A template that no sweep has seen has to be prolonged in time.
   */
  static int longest(int shortestPersistence, int second) {
    return Math.min(LONGEST_SECONDS * second, shortestPersistence / 3);
  }

  void changed() {
    owed = AFTER_CHANGE;
  }

  boolean lasts(int now) {
    return owed == 0 && now - sweptAt >= 0 && now - sweptAt < jiffies;
  }

  /** A sweep has found that nothing is due for so many jiffies. */
  void swept(int now, int quietJiffies) {
    owed = Math.max(0, owed - 1);
    sweptAt = now;
    jiffies = quietJiffies;
  }
}

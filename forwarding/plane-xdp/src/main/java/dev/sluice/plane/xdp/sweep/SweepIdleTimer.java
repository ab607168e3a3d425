package dev.sluice.plane.xdp.sweep;

/**
 * Lets {@link ConnectionTableSweep} skip the main connection table while a <em>sweep</em>, the pass
 * that deletes expired entries, cannot find anything to do. Sweeps are needed only for a few ticks
 * (seconds) after a change, such as a new connection, and when the earliest entry may expire.
 *
 * <p>A sweep also prolongs <em>persistence templates</em>, the entries that bind a client to a
 * server, while the client has connections. Times are in jiffies (kernel clock ticks). The timer is
 * used on the sweep thread.
 */
final class SweepIdleTimer {
  /**
   * The number of sweeps that follow a change. They rebuild both Bloom filters, and free the table
   * slots that have stayed locked.
   */
  private static final int SWEEPS_AFTER_CHANGE = 4;

  /**
   * The maximum time without a sweep. It covers changes that no counter shows, such as a
   * persistence template from a peer.
   */
  private static final int MAX_IDLE_SECONDS = 60;

  private int requiredSweeps = SWEEPS_AFTER_CHANGE;
  private int sweptAt;
  private int idleJiffies;

  /**
   * Returns the maximum time without a sweep, in jiffies. It is at most a third of the shortest
   * persistence timeout, so that a template that no sweep has seen yet is prolonged in time.
   */
  static int maxIdleJiffies(int shortestPersistence, int jiffiesPerSecond) {
    return Math.min(MAX_IDLE_SECONDS * jiffiesPerSecond, shortestPersistence / 3);
  }

  void onChange() {
    requiredSweeps = SWEEPS_AFTER_CHANGE;
  }

  /** Returns whether the sweep can be skipped at the given time in jiffies. */
  boolean isIdle(int now) {
    return requiredSweeps == 0 && now - sweptAt >= 0 && now - sweptAt < idleJiffies;
  }

  /** Records a sweep which has found that no entry becomes due within {@code quietJiffies}. */
  void onSwept(int now, int quietJiffies) {
    requiredSweeps = Math.max(0, requiredSweeps - 1);
    sweptAt = now;
    idleJiffies = quietJiffies;
  }
}

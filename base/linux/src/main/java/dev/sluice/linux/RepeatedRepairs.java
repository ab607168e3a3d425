package dev.sluice.linux;

/**
 * Detects that another program keeps undoing the repairs of one kernel object. The owner polls the
 * object, which limits the repairs to one a second, and uses this class to report the conflict once
 * instead of logging every repair. Not thread-safe.
 */
public final class RepeatedRepairs {
  /** How to report a repair. */
  public enum Report {
    /** The repair is one of the first few. */
    REPAIR,
    /** The repair shows that another program keeps undoing the repairs. */
    CONFLICT,
    /** The conflict has been reported, and goes on. */
    NOTHING
  }

  private static final int CONFLICT_REPAIRS = 5;

  /** A repair after this long a pause counts as the first one again. */
  private static final long QUIET_NANOS = 60_000_000_000L;

  private int count;
  private long lastNanos;

  /** Creates the record of an object that has not been repaired yet. */
  public RepeatedRepairs() {}

  /** Records a repair, and returns how to report it. */
  public Report onRepair(long nowNanos) {
    count = nowNanos - lastNanos > QUIET_NANOS ? 1 : Math.min(count, CONFLICT_REPAIRS) + 1;
    lastNanos = nowNanos;
    if (count == CONFLICT_REPAIRS) {
      return Report.CONFLICT;
    }
    return count < CONFLICT_REPAIRS ? Report.REPAIR : Report.NOTHING;
  }
}

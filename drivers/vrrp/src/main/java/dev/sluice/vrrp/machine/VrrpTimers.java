package dev.sluice.vrrp.machine;

/**
 * Computes VRRP's Skew_Time and Master_Down_Interval (RFC 3768 6.1, RFC 5798 6.1). The results are
 * in nanoseconds, and are not rounded to centiseconds.
 */
public final class VrrpTimers {
  /**
   * The deadline of a timer that is off. The monotonic clock counts from boot, so no real deadline
   * comes close to this value.
   */
  public static final long NONE = Long.MAX_VALUE;

  /** One centisecond in nanoseconds. Version 3 sends the advert interval in this unit. */
  public static final long CENTISECOND = 10_000_000L;

  private static final long SECOND = 1_000_000_000L;

  private VrrpTimers() {}

  /**
   * Returns the Skew_Time, the delay by which a backup lets backups with higher priorities take
   * over first. It is (256 − priority) / 256 of one second in version 2, and of the master's advert
   * interval in version 3.
   */
  public static long skewNanos(int version, int priority, long masterIntervalNanos) {
    long maxSkewNanos = version == 2 ? SECOND : masterIntervalNanos;
    return (256 - priority) * maxSkewNanos / 256;
  }

  /**
   * Returns the Master_Down_Interval, the time without adverts after which the master counts as
   * dead.
   */
  public static long masterDownNanos(
      int version, int priority, long masterIntervalNanos, int missedAdverts) {
    return missedAdverts * masterIntervalNanos + skewNanos(version, priority, masterIntervalNanos);
  }
}

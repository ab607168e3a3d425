package dev.sluice.sync.machine;

/**
 * The intervals, timeouts and backoffs of connection sync, all in nanoseconds. The sync driver, the
 * simulator and some rules of the director share them.
 *
 * <p>In connection sync, a <em>scanner</em> thread periodically scans the connection table for
 * changes, and a <em>sender</em> sends these changes to each peer, the <em>receiver</em>.
 */
public final class SyncTiming {
  private static final long NANOS_PER_MILLI = 1_000_000;

  /** The timeout for establishing a TCP connection to a peer. */
  public static final long CONNECT_TIMEOUT_NANOS = 3_000 * NANOS_PER_MILLI;

  /**
   * The time without any data after which a peer counts as lost. A sender sends something at least
   * every second.
   */
  public static final long SILENCE_TIMEOUT_NANOS = 3_000 * NANOS_PER_MILLI;

  /** The interval between heartbeats while there is nothing else to send. */
  public static final long HEARTBEAT_INTERVAL_NANOS = 1_000 * NANOS_PER_MILLI;

  /** The maximum time that a receiver may take to process what it was sent. */
  public static final long ACK_TIMEOUT_NANOS = 10_000 * NANOS_PER_MILLI;

  /**
   * The time without a change after which the scanner becomes idle. An idle scanner stops its
   * periodic scans, and scans only when a sender needs a scan for its next heartbeat.
   */
  public static final long IDLE_DELAY_NANOS = 5_000 * NANOS_PER_MILLI;

  /** The interval at which an idle scanner asks the data plane whether anything has changed. */
  public static final long IDLE_POLL_INTERVAL_NANOS = 250 * NANOS_PER_MILLI;

  private static final long MIN_SCAN_INTERVAL_NANOS = 100 * NANOS_PER_MILLI;
  private static final long MAX_SCAN_INTERVAL_NANOS = 250 * NANOS_PER_MILLI;

  /**
   * The scan interval is this many times the duration of a scan, within its limits, so that scans
   * use about a tenth of a CPU at most.
   */
  private static final int SCAN_INTERVAL_FACTOR = 10;

  private static final long INITIAL_BACKOFF_NANOS = 200 * NANOS_PER_MILLI;
  private static final long MAX_BACKOFF_NANOS = 2_000 * NANOS_PER_MILLI;

  /**
   * The delay before connecting again to an address that turned out to be local. The address may
   * have moved to another host by then.
   */
  public static final long SELF_RETRY_DELAY_NANOS = 60_000 * NANOS_PER_MILLI;

  private SyncTiming() {}

  /** Converts nanoseconds to whole seconds, for messages. */
  public static long toSeconds(long nanos) {
    return nanos / (1_000 * NANOS_PER_MILLI);
  }

  /**
   * Returns whether a link lasted long enough to count as a success, in which case the next attempt
   * is made immediately.
   */
  public static boolean wasStable(long lifetimeNanos) {
    return lifetimeNanos > MAX_BACKOFF_NANOS;
  }

  /**
   * Returns the time from the start of one scan to the start of the next.
   *
   * @param scanDurationNanos how long the last scan took
   * @param slowly whether to scan as seldom as is allowed, for example because every peer learns of
   *     every new connection by its sync record
   */
  public static long scanInterval(long scanDurationNanos, boolean slowly) {
    return slowly
        ? MAX_SCAN_INTERVAL_NANOS
        : Math.clamp(
            scanDurationNanos * SCAN_INTERVAL_FACTOR,
            MIN_SCAN_INTERVAL_NANOS,
            MAX_SCAN_INTERVAL_NANOS);
  }

  /**
   * Returns the delay before the next attempt to connect to a peer. It doubles with each failure,
   * up to a limit.
   *
   * @param failures the number of consecutive failed attempts; 0 if a working link has just ended
   * @param jitter a random number from 0 to 1, so that directors do not retry in lockstep
   */
  public static long reconnectBackoff(int failures, double jitter) {
    if (failures == 0) {
      return 0;
    }
    // The shift is limited so that it cannot overflow. The jitter takes off up to a quarter.
    long backoff = Math.min(MAX_BACKOFF_NANOS, INITIAL_BACKOFF_NANOS << Math.min(failures - 1, 10));
    return (long) (backoff * (1 - jitter / 4));
  }
}

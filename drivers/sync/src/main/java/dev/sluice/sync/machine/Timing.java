package dev.sluice.sync.machine;

/** Intervals and timeouts of synchronisation, all in nanoseconds. */
public final class Timing {
  private static final long MILLI = 1_000_000;

  /** Longest wait for a TCP connection. */
  public static final long CONNECT = 3_000 * MILLI;

  /** A peer that is silent for so long is lost. A sender speaks at least every second. */
  public static final long SILENCE = 3_000 * MILLI;

  /** Interval of signs of life while there is nothing else to say. */
  public static final long SIGN_OF_LIFE = 1_000 * MILLI;

  /** Longest time that a receiver may take to process what it got. */
  public static final long PATIENCE = 10_000 * MILLI;

  /** After so long without a change, scans are made only for signs of life. */
  public static final long BEFORE_IDLING = 5_000 * MILLI;

  /** How often an idle scanner asks the plane whether anything has changed. */
  public static final long IDLE_POLL = 250 * MILLI;

  private static final long LOOK = 100 * MILLI;
  private static final long MOST_BETWEEN_LOOKS = 250 * MILLI;

  /** Scans take at most this part of a processor. */
  private static final int SHARE = 10;

  private static final long FIRST_PAUSE = 200 * MILLI;
  private static final long LONGEST_PAUSE = 2_000 * MILLI;

  /** Pause before connecting to an own address again: it may have moved to another machine. */
  public static final long BEFORE_ASKING_ITSELF = 60_000 * MILLI;

  private Timing() {}

  /** Converts to seconds, for messages. */
  public static long seconds(long nanos) {
    return nanos / (1_000 * MILLI);
  }

  /** Whether a connection was of use: then the next attempt is made at once. */
  public static boolean lasted(long nanos) {
    return nanos > LONGEST_PAUSE;
  }

  /**
   * The time from the beginning of a scan to that of the next.
   *
   * @param took how long the last one took
   */
  public static long betweenScans(long took) {
    return Math.clamp(took * SHARE, LOOK, MOST_BETWEEN_LOOKS);
  }

  /**
   * The pause before the next attempt to reach a peer.
   *
   * @param failures attempts in a row that led to nothing; 0: there was a connection, and it broke
   * @param chance 0 to 1, so that directors do not go on in step
   */
  public static long beforeAttempt(int failures, double chance) {
    if (failures == 0) {
      return 0;
    }
    long pause = Math.min(LONGEST_PAUSE, FIRST_PAUSE << Math.min(failures - 1, 10));
    return (long) (pause * (1 - chance / 4));
  }
}

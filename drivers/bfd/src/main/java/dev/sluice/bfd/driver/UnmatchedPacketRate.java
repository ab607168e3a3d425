package dev.sluice.bfd.driver;

/** Counts packets that belong to no session, so that a flood of them is noticed. */
final class UnmatchedPacketRate {
  /**
   * The most in a second that are still read. A neighbour that is set up wrongly sends fewer, and
   * has to be reported.
   */
  static final int MOST = 200;

  private static final long SECOND = 1_000_000_000L;

  private int count;
  private long beganNanos;

  /** Another one came; answers whether they are too many. */
  boolean another(long now) {
    if (now - beganNanos >= SECOND) {
      beganNanos = now;
      count = 0;
    }
    return ++count > MOST;
  }
}
